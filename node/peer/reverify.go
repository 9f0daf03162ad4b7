package peer

import (
	"crypto/tls"
	"crypto/x509"
	"time"
)

// This file re-verifies the certificates of open connections. TLS checks a certificate only during the handshake, so a connection
// would otherwise outlive the expiry of its certificate, or the removal of its CA.

// peerCert holds the certificate chain that a peer presented, and the key usage that the chain must allow: server or client
// authentication.
type peerCert struct {
	chain []*x509.Certificate
	usage x509.ExtKeyUsage
}

// rememberPeerCert records the certificate chain that the peer of l has presented.
func (m *Mesh) rememberPeerCert(l *link, conn *tls.Conn, usage x509.ExtKeyUsage) {
	chain := conn.ConnectionState().PeerCertificates
	m.mu.Lock()
	defer m.mu.Unlock()
	l.peerCert = peerCert{chain, usage}
}

// closeUnverified closes a connection if the peer's certificate would now fail the handshake. A legitimate node then reconnects
// with its current certificate.
func (m *Mesh) closeUnverified(now time.Time) {
	id := m.identity.Load()
	if id == nil { // Open rejected the certificate files, so there are no connections
		return
	}

	type key struct {
		certificate string
		usage       x509.ExtKeyUsage
	}
	verified := map[key]error{} // caches the results, since many connections share a certificate
	for l, cert := range m.peerCerts() {
		k := key{string(cert.chain[0].Raw), cert.usage}
		err, cached := verified[k]
		if !cached {
			_, err = verify(cert.chain, id.ca, cert.usage, now)
			verified[k] = err
		}
		if err == nil {
			continue
		}

		if !cached { // log once for each certificate
			m.log.Warn("connections closed, the certificate of the other node is no longer valid",
				"peer", cert.chain[0].DNSNames[0], "remote", l.RemoteAddr().String(), "reason", err)
		}
		l.Close()
	}
}

// peerCerts returns the certificates of all connections that have completed their handshake.
func (m *Mesh) peerCerts() map[*link]peerCert {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[*link]peerCert, len(m.links))
	for l := range m.links {
		if l.peerCert.chain != nil {
			all[l] = l.peerCert
		}
	}
	return all
}
