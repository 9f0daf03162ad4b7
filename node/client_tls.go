package node

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/dcann/dcann/internal/pemfile"
)

// clientTLS returns the TLS configuration for connections to witnesses and to the hosts of the root zone. Witnesses are the
// servers that cosign this registry's log, and the root zone is the signed list of all registries. The configuration trusts the
// system's certificate authorities and the ones in Config.CA. The error's kind is Invalid.
func (c Config) clientTLS() (*tls.Config, error) {
	if c.CA == "" {
		return new(tls.Config), nil
	}

	text, err := pemfile.Read(c.CA)
	if err != nil {
		return nil, invalid("ca: %v", err)
	}

	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool() // the system may have no CA pool
	}
	if !pool.AppendCertsFromPEM(text) {
		return nil, invalid("the CA file %s holds no certificate: expected PEM, which begins with -----BEGIN CERTIFICATE-----", c.CA)
	}
	return &tls.Config{RootCAs: pool}, nil
}
