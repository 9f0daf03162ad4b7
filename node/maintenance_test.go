package node

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/internal/testkit/pemtest"
	"github.com/dcann/dcann/node/peer"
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

func TestExpiredCertificateIsLoggedOnceAsError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := peer.Config{Name: "n1", Listen: "127.0.0.1:0"}
		c.Cert, c.Key, c.CA = newTestAuthority(t).issue("n1") // for an hour
		mesh, err := peer.Open(c)
		if err != nil {
			t.Fatal(err)
		}
		_ = mesh.Close() // a real listener would keep the clock from moving

		var log strings.Builder
		var logged []string
		n := &Node{log: slog.New(slog.NewTextHandler(&log, nil)), mesh: mesh}
		for _, wantErrors := range []int{0, 1, 1} {
			time.Sleep(55 * time.Minute)
			logged = n.logPeerWarnings(logged)
			if strings.Count(log.String(), `level=ERROR msg="certificate expired"`) != wantErrors {
				t.Errorf("got the log\n%s\nwant %d errors", &log, wantErrors)
			}
		}
	})
}
