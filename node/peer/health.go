package peer

import (
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/dcann/dcann/internal/pemfile"
)

// This file finds the causes on this machine that cut a node off from the others. Its texts name no path and no host.

// remoteDialMemory is how long a failed dial counts as a sign that this node has peers on other machines.
const remoteDialMemory = 10 * time.Second

var errLoopback = errors.New("this node listens for its peers only on a loopback address, which other machines cannot reach " +
	"(/etc/hosts may map its host name to one): set node-listen to :PORT, and restart it")

// Expires returns when the certificate in use expires, or that of its authority if that is earlier. If Reload has refused a
// changed file, the earlier certificate is still in use.
func (m *Mesh) Expires() time.Time { return m.identity.Load().firstToExpire.NotAfter }

// Fault returns why the other nodes cannot connect to this one, if the cause is its certificate or its listener. It does no I/O.
func (m *Mesh) Fault() error {
	if warning, valid := m.identity.Load().validity(); !valid {
		return errors.New(warning)
	}
	if m.hiddenOnLoopback() {
		return errLoopback
	}
	return nil
}

// ValidityWarning says that a certificate in use is not valid or expires soon, or returns "".
func (m *Mesh) ValidityWarning() string {
	warning, _ := m.identity.Load().validity()
	return warning
}

// Warnings returns what is wrong with the listener and with the files of the certificate. It does no I/O.
func (m *Mesh) Warnings() (all []string) {
	if m.hiddenOnLoopback() {
		all = append(all, errLoopback.Error())
	}
	if m.reloadFails.Load() {
		all = append(all, "the files of node-cert, node-key and node-ca cannot be loaded, so the old ones stay: the server log says why")
	}
	return all
}

// validity is pemfile.Validity for the node's chain of certificates, as a whole sentence.
func (id *identity) validity() (warning string, valid bool) {
	warning, valid = pemfile.Validity(id.firstToExpire, time.Now())
	switch {
	case warning == "":
		return "", true
	case id.firstToExpire.Equal(id.pair.Leaf):
		return "this node's certificate for its peers (node-cert) " + warning + ": renew it with dcann cluster renew", valid
	}
	return "the certificate of this node's authority (node-ca) " + warning + ": replace it, see dcann cluster renew --help", valid
}

// firstToExpire returns the certificate whose expiry ends the longest-lived of the verified chains. If a leaf ends together with
// its authority, that is the authority's, because a new leaf would not last longer.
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

// hiddenOnLoopback reports whether this node listens on loopback although it has a peer on another machine. That is no fault once
// a peer has connected, as through a tunnel or a sidecar proxy.
func (m *Mesh) hiddenOnLoopback() bool {
	if m.reached.Load() || !IP(m.listener.Addr()).IsLoopback() {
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

// noteFailedDial records a failed attempt to connect, for hiddenOnLoopback.
func (m *Mesh) noteFailedDial(err error) {
	if dial, ok := errors.AsType[*net.OpError](err); ok && isRemote(dial.Addr) {
		m.remoteDialFailed.Store(new(time.Now()))
	}
}

func isRemote(address net.Addr) bool {
	ip := IP(address)
	return ip.IsValid() && !ip.IsLoopback() && !ip.IsUnspecified()
}
