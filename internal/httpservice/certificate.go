package httpservice

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/pemfile"
)

// CertificateCheckInterval is how often a certificate's files are checked for changes.
const CertificateCheckInterval = 2 * time.Second

// ReloadingCertificate is a TLS key pair that is reloaded when its files change. It is safe for concurrent use, but
// only one goroutine may call Reload.
type ReloadingCertificate struct {
	certFile, keyFile string
	current           atomic.Pointer[keyPair]
	seen              pemfile.ChangeDetector // the state of the files at the last attempt to load them
	refused           atomic.Bool            // the last attempt has failed
}

type keyPair struct {
	tls.Certificate
	chain []*x509.Certificate // see usedChain
}

func newKeyPair(pair tls.Certificate) *keyPair {
	var others []*x509.Certificate
	for _, der := range pair.Certificate[1:] {
		// Skip a certificate that Go cannot parse, but do not fail. Other TLS clients may still accept that certificate.
		if cert, err := x509.ParseCertificate(der); err == nil {
			others = append(others, cert)
		}
	}
	return &keyPair{pair, usedChain(pair.Leaf, others, nil)}
}

// OpenCertificate loads the key pair for the first time, and waits briefly if a renewal is under way. The error's kind is
// Invalid, or Unavailable if the certificate and the key still do not match.
func OpenCertificate(certFile, keyFile string) (*ReloadingCertificate, error) {
	c := &ReloadingCertificate{certFile: certFile, keyFile: keyFile}
	load := func() error {
		_, err := c.Reload()
		return err
	}

	if err := pemfile.RetryLoadDuringRenewal(load, certFile, keyFile); err != nil {
		return nil, ClassifyOpenError("tls-cert", err)
	}
	return c, nil
}

// Reload loads the key pair if a file has changed, or if the last attempt has failed. After an error, the previously loaded pair
// stays in use.
func (c *ReloadingCertificate) Reload() (changed bool, err error) {
	defer func() { c.refused.Store(err != nil) }()

	changed, err = c.seen.Changed(c.certFile, c.keyFile)
	if err != nil {
		return false, fmt.Errorf("tls-cert or tls-key: %w", err)
	}
	if !changed && !c.refused.Load() {
		return false, nil
	}

	pair, err := pemfile.LoadKeyPair(c.certFile, c.keyFile)
	if err != nil {
		return false, fmt.Errorf("tls-%w", err)
	}
	c.current.Store(newKeyPair(pair))
	return true, nil
}

// ReloadWarning returns a warning if the last reload failed, and otherwise "". The warning contains no file path. c may be nil.
func (c *ReloadingCertificate) ReloadWarning() string {
	if c == nil || !c.refused.Load() {
		return ""
	}
	return "the files of tls-cert and tls-key cannot be loaded, so the old certificate stays: the server log says why"
}

// ValidityWarning returns a warning if a certificate in the chain is not valid or expires soon, and otherwise "". c may be nil.
//
// Even an expired certificate causes only a warning, and does not make the server unready. A reverse proxy may still accept the
// certificate. Also, the servers behind the proxy may share one certificate, and would all become unready at once.
func (c *ReloadingCertificate) ValidityWarning() string {
	if c == nil {
		return ""
	}
	for i, cert := range c.current.Load().chain {
		warning, _ := pemfile.ValidityAt(cert, time.Now())
		if warning == "" {
			continue
		}

		subject := "this server's HTTPS certificate "
		if i > 0 {
			subject = fmt.Sprintf("the CA certificate %q in this server's HTTPS chain ", cert.Subject.String())
		}
		return subject + warning + ": replace the files of tls-cert and tls-key"
	}
	return ""
}

// ExpiryTime returns the earliest expiry time in the certificate chain.
func (c *ReloadingCertificate) ExpiryTime() time.Time { return chainExpiry(c.current.Load().chain) }

// CertReloadLogger logs the results of one certificate's reload attempts. It logs a repeated error only once, since an unreadable
// file fails every attempt in the same way.
type CertReloadLogger struct{ last, lastWarning string }

// LogResult logs the result of a reload attempt. attrs are log attributes that describe the loaded certificate.
func (l *CertReloadLogger) LogResult(log *slog.Logger, nameInLog string, changed bool, err error, attrs ...any) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != l.last {
		log.Error(nameInLog+" not reloaded, the old one stays", "error", err)
	}
	if changed {
		log.Info(nameInLog+" reloaded", attrs...)
	}
	l.last = text
}

// ReloadAndLog calls Reload, and logs the result and any new validity warning.
func (c *ReloadingCertificate) ReloadAndLog(log *slog.Logger, reloadLogger *CertReloadLogger) {
	changed, err := c.Reload()
	reloadLogger.LogResult(log, "certificate", changed, err, "file", c.certFile, "expires", c.Leaf().NotAfter)

	warning := c.ValidityWarning()
	if warning != "" && warning != reloadLogger.lastWarning {
		log.Warn("certificate needs renewal", "why", warning, "file", c.certFile)
	}
	reloadLogger.lastWarning = warning
}

// Leaf returns the certificate in use.
func (c *ReloadingCertificate) Leaf() *x509.Certificate { return c.current.Load().Leaf }

// TLSConfig returns a server configuration that always presents the current certificate.
func (c *ReloadingCertificate) TLSConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &c.current.Load().Certificate, nil
		},
	}
}
