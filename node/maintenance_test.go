package node

import (
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/internal/testkit/pemtest"
)

// Reload checks the files at once, and does not wait for the next regular check.
func TestReloadRereadsCertificateImmediately(t *testing.T) {
	t.Parallel()
	certFile := filepath.Join(t.TempDir(), "c.pem")
	keyFile := filepath.Join(t.TempDir(), "k.pem")

	// The last argument is the certificate's serial number.
	pemtest.WriteCertificate(t, certFile, keyFile, 1)
	c, err := service.OpenCertificate(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}

	pemtest.WriteCertificate(t, certFile, keyFile, 2)
	synctest.Test(t, func(t *testing.T) { // in which no time passes by itself
		n := &Node{log: slog.New(slog.DiscardHandler), cert: c, reload: make(chan struct{}, 1)}
		go n.maintain(t.Context())
		n.Reload()
		synctest.Wait()
		if got := c.Leaf().SerialNumber.Int64(); got != 2 {
			t.Errorf("certificate %d is in use, want 2", got)
		}
	})
}
