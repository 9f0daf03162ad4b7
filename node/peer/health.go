package peer

import (
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/dcann/dcann/internal/pemfile"
)

// This file detects local problems that keep the other nodes from connecting to this one. Its messages contain no paths or host
// names.

// remoteDialMemory is how long a failed dial to a remote address counts as evidence that this node has peers on other machines.
const remoteDialMemory = 10 * time.Second

var errLoopback = errors.New("this node listens for its peers only on a loopback address, which other machines cannot reach " +
	"(/etc/hosts may map its host name to one): set node-listen to :PORT, and restart it")

// CertificateExpiry returns the expiry time of the node certificate in use, or that of its CA certificate, whichever is earlier.
// If ReloadCertificates has rejected a changed file, the previous certificate is still in use.
func (m *Mesh) CertificateExpiry() time.Time { return m.identity.Load().firstToExpire.NotAfter }

// Fault returns why the other nodes cannot connect to this one, if the cause is its certificate or its listener. It does no I/O.
func (m *Mesh) Fault() error {
	if warning, valid := m.identity.Load().validity(); !valid {
		return errors.New(warning)
	}
	if m.unreachableOnLoopback() {
		return errLoopback
	}
	return nil
}

// CertificateWarning returns a warning if a certificate in use is invalid or expires soon, and "" otherwise.
func (m *Mesh) CertificateWarning() string {
	warning, _ := m.identity.Load().validity()
	return warning
}

// HealthWarnings returns any problems with the listener and the certificate files. It does no I/O.
func (m *Mesh) HealthWarnings() (all []string) {
	if m.unreachableOnLoopback() {
		all = append(all, errLoopback.Error())
	}
	if m.reloadFails.Load() {
		all = append(all, "the files of node-cert, node-key and node-ca cannot be loaded, so the old ones stay: the server log says why")
	}
	return all
}

// validity calls pemfile.ValidityAt for the node's certificate chain, and turns the warning into a full sentence with advice.
func (id *identity) validity() (warning string, valid bool) {
	warning, valid = pemfile.ValidityAt(id.firstToExpire, time.Now())
	switch {
	case warning == "":
		return "", true
	case id.firstToExpire.Equal(id.pair.Leaf):
		return "this node's certificate for its peers (node-cert) " + warning + ": renew it with dcann cluster renew", valid
	}
	return "the certificate of this node's authority (node-ca) " + warning + ": replace it, see dcann cluster renew --help", valid
}

// firstToExpire picks the verified chain that stays valid longest. From that chain, it returns the certificate that expires
// first. If a leaf and its CA expire together, it returns the CA certificate, because renewing the leaf would not help.
func firstToExpire(chains [][]*x509.Certificate) *x509.Certificate {
	var latest *x509.Certificate
	for _, chain := range chains {
		first := chain[0]
		for _, cert := range chain {
			if !cert.NotAfter.After(first.NotAfter) {
				first = cert
			}
		}

		if latest == nil || first.NotAfter.After(latest.NotAfter) {
			latest = first
		}
	}
	return latest
}

// unreachableOnLoopback reports whether this node listens on loopback although it has a peer on another machine. It returns false
// once a peer has connected anyway, for example through a tunnel or a sidecar proxy.
func (m *Mesh) unreachableOnLoopback() bool {
	if m.reached.Load() || !IPOf(m.listener.Addr()).IsLoopback() {
		return false
	}
	if at := m.remoteDialFailed.Load(); at != nil && time.Since(*at) < remoteDialMemory {
		return true
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	for l := range m.links {
		if l.kind == kindOut && isRemote(l.RemoteAddr()) {
			return true
		}
	}
	return false
}

// noteFailedDial records a failed attempt to connect, for unreachableOnLoopback.
func (m *Mesh) noteFailedDial(err error) {
	if dial, ok := errors.AsType[*net.OpError](err); ok && isRemote(dial.Addr) {
		m.remoteDialFailed.Store(new(time.Now()))
	}
}

func isRemote(address net.Addr) bool {
	ip := IPOf(address)
	return ip.IsValid() && !ip.IsLoopback() && !ip.IsUnspecified()
}
