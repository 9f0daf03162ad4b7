package peer

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry/wire"
)

// An identity holds a node's certificate and the certificate authorities that the node trusts. It is immutable, so
// ReloadCertificates replaces it as a whole.
type identity struct {
	pair tls.Certificate
	ca   *x509.CertPool

	firstToExpire *x509.Certificate // the certificate that expires first, in the chain from the node's certificate to its CA
	summary       wire.NodeCertificate
}

// CheckCertificateFiles returns the error that Open would return for the Cert, Key and CA files. It needs only those three fields
// and Name.
func (c Config) CheckCertificateFiles() error {
	_, err := c.load(time.Now())
	return err
}

// load reads the certificate, key and CA files, and rejects a certificate that the other nodes would reject. The operator thus
// gets one error that names the file, instead of handshake failures on all other nodes.
func (c *Config) load(now time.Time) (*identity, error) {
	pair, err := pemfile.LoadKeyPair(c.Cert, c.Key)
	if err != nil {
		return nil, fmt.Errorf("node-%w", err) // err begins with "cert" or "key", so the message begins with "node-cert" or "node-key"
	}

	caPEM, err := pemfile.Read(c.CA)
	if err != nil {
		return nil, fmt.Errorf("node-ca: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(caPEM) {
		return nil, fmt.Errorf("node-ca %s: expected at least one certificate in PEM", c.CA)
	}

	chains, err := c.checkCertificate(&pair, pool, now)
	if err != nil {
		return nil, err
	}
	return &identity{pair: pair, ca: pool, firstToExpire: firstToExpire(chains), summary: summarize(chains, caPEM)}, nil
}

// checkCertificate checks this node's own certificate: its name, its validity period, and its chain to a CA in pool. It returns
// the verified chains.
func (c *Config) checkCertificate(pair *tls.Certificate, pool *x509.CertPool, now time.Time) (chains [][]*x509.Certificate, err error) {
	leaf := pair.Leaf
	if !slices.Contains(leaf.DNSNames, c.Name) {
		return nil, fmt.Errorf("node-cert %s is for %s, expected %q, the name of this node", c.Cert, quoted(leaf.DNSNames), c.Name)
	}
	if leaf.DNSNames[0] != c.Name {
		return nil, fmt.Errorf("node-cert %s is for %s, but other nodes use only the first name, %q: expected %q as the first name, "+
			"since that is this node's name",
			c.Cert, quoted(leaf.DNSNames), leaf.DNSNames[0], c.Name)
	}

	if now.After(leaf.NotAfter) {
		return nil, fmt.Errorf("node-cert %s expired on %s", c.Cert, leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	if now.Before(leaf.NotBefore) {
		return nil, fmt.Errorf("node-cert %s is valid only from %s", c.Cert, leaf.NotBefore.UTC().Format(time.RFC3339))
	}

	chain := []*x509.Certificate{leaf}
	for _, der := range pair.Certificate[1:] {
		if cert, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, cert)
		}
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		chains, err = verify(chain, pool, usage, now)
		if err != nil {
			return nil, fmt.Errorf("node-cert %s is not valid: expected a certificate that is signed by the CA in %s, "+
				"and allows both server and client authentication: %w",
				c.Cert, c.CA, err)
		}
	}
	return chains, nil
}

// The function verify checks the chain's first certificate against the CAs in the pool. The other certificates serve as
// intermediates.
func verify(chain []*x509.Certificate, pool *x509.CertPool, usage x509.ExtKeyUsage, now time.Time) ([][]*x509.Certificate, error) {
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	usages := []x509.ExtKeyUsage{usage}
	return chain[0].Verify(x509.VerifyOptions{Roots: pool, Intermediates: intermediates, CurrentTime: now, KeyUsages: usages})
}

func quoted(names []string) string {
	if len(names) == 0 {
		return "no DNS name"
	}
	return `"` + strings.Join(names, `", "`) + `"`
}

// tlsConfig returns the configuration for one connection. Session resumption is off, so every connection is fully verified
// against the current certificates.
func (id *identity) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{id.pair},
		RootCAs:                id.ca,
		ClientCAs:              id.ca,
		ClientAuth:             tls.RequireAndVerifyClientCert,
		SessionTicketsDisabled: true,
	}
}

// loadFirstIdentity loads the certificate files at startup. It waits briefly if they are being renewed.
func (m *Mesh) loadFirstIdentity() error {
	load := func() error {
		m.seen = pemfile.ChangeDetector{} // otherwise a retry with unchanged, invalid files would return no error
		_, err := m.ReloadCertificates()
		return err
	}
	return pemfile.RetryLoadDuringRenewal(load, m.config.Cert, m.config.Key, m.config.CA)
}

// ReloadCertificates reads the certificate, key and CA files. If any has changed, it returns true, and new connections use the
// new files.
//
// If the new files are invalid, ReloadCertificates keeps using the old ones, and returns an error once for each change of the
// files. If a file cannot be read, every call returns an error. If rejected files become valid later, for example because a
// validity period begins, ReloadCertificates accepts them then.
//
// ReloadCertificates also closes a connection if the peer's certificate has expired, or if that certificate's CA was removed.
// Call it every few seconds, so that such connections are closed promptly. Safe for concurrent use.
func (m *Mesh) ReloadCertificates() (changed bool, err error) {
	m.reloading.Lock()
	defer m.reloading.Unlock()
	changed, err = m.reload()
	m.reloadFails.Store(err != nil || m.refused)
	m.closeUnverified(time.Now())
	return changed, err
}

// The method reload works like ReloadCertificates, but closes no connections. The caller holds m.reloading.
func (m *Mesh) reload() (changed bool, err error) {
	filesChanged, err := m.seen.Changed(m.config.Cert, m.config.Key, m.config.CA)
	if err != nil {
		return false, fmt.Errorf("cannot read the file given as node-cert, node-key or node-ca: %w", err)
	}

	// Retry rejected files even if they are unchanged: a certificate may have become valid in the meantime.
	if !filesChanged && !m.refused {
		return false, nil
	}

	id, err := m.config.load(time.Now())
	m.refused = err != nil
	switch {
	case err != nil && !filesChanged: // this error was already reported
		return false, nil
	case err != nil:
		return false, err
	}
	m.identity.Store(id)
	return true, nil
}
