package peer

import (
	"crypto/tls"
	"crypto/x509"
	"time"
)

// shown is the certificate chain that the other end of a connection presented, and the use that it is checked
// for: as server or as client.
type shown struct {
	chain []*x509.Certificate
	usage x509.ExtKeyUsage
}

// remember records the certificates that the other end of l has shown.
func (m *Mesh) remember(l *link, conn *tls.Conn, usage x509.ExtKeyUsage) {
	chain := conn.ConnectionState().PeerCertificates
	m.mu.Lock()
	defer m.mu.Unlock()
	l.shown = shown{chain, usage}
}

// closeUnverified closes the connections whose other end would fail a handshake now. Their users get an
// error. An honest node connects again, with its present certificate.
func (m *Mesh) closeUnverified(now time.Time) {
	id := m.identity.Load()
	if id == nil { // Open has refused the files: there are no connections
		return
	}
	type key struct {
		certificate string
		usage       x509.ExtKeyUsage
	}
	verified := map[key]error{} // caches the results, since many connections share a certificate
	for l, s := range m.allShown() {
		k := key{string(s.chain[0].Raw), s.usage}
		err, known := verified[k]
		if !known {
			err = verify(s.chain, id.ca, s.usage, now)
			verified[k] = err
		}
		if err == nil {
			continue
		}
		if !known { // log once for each certificate
			m.log.Warn("connections closed, the certificate of the other node is no longer valid",
				"peer", s.chain[0].DNSNames[0], "remote", l.RemoteAddr().String(), "reason", err)
		}
		l.Close()
	}
}

func (m *Mesh) allShown() map[*link]shown {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[*link]shown, len(m.links))
	for l := range m.links {
		if l.shown.chain != nil {
			all[l] = l.shown
		}
	}
	return all
}
