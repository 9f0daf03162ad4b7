package node

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/peer"
)

// certificateEvery is how often the files of a certificate are checked for changes.
const certificateEvery = 2 * time.Second

// certificate is a TLS key pair that is reloaded when its files change. It is safe for concurrent use, but
// only one goroutine may call reload.
type certificate struct {
	certFile, keyFile string
	current           atomic.Pointer[tls.Certificate]
	seen              peer.Stamps // files of the last attempt, successful or not
}

// openCertificate loads the key pair for the first time. The error's kind is Invalid, or Unavailable if
// certificate and key do not belong together.
func openCertificate(certFile, keyFile string) (*certificate, error) {
	c := &certificate{certFile: certFile, keyFile: keyFile}
	if _, err := c.reload(); err != nil {
		return nil, unopened("tls-cert", err)
	}
	return c, nil
}

// reload loads the key pair if a file has changed since the last attempt. After an error the present pair
// stays in use.
func (c *certificate) reload() (changed bool, err error) {
	changed, err = c.seen.Changed(c.certFile, c.keyFile)
	if err != nil {
		return false, fmt.Errorf("tls-cert or tls-key: %w", err)
	}
	if !changed {
		return false, nil
	}
	pair, err := peer.LoadPair(c.certFile, c.keyFile)
	if err != nil {
		return false, fmt.Errorf("tls-%w", err)
	}
	c.current.Store(&pair)
	return true, nil
}

// reloadLog logs the results of looking at the files of one certificate. While a file cannot be read, every look
// ends in the same error, which is logged once.
type reloadLog struct{ last string }

// add logs a result. about describes what was loaded.
func (l *reloadLog) add(log *slog.Logger, what string, changed bool, err error, about ...any) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != l.last {
		log.Error(what+" not reloaded, the old one stays", "error", err)
	}
	if changed {
		log.Info(what+" reloaded", about...)
	}
	l.last = text
}

func (c *certificate) config() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.current.Load(), nil
		},
	}
}
