package service

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/pemtest"
)

// Each certificate lives for two hours, so it gets a warning for its last 30 minutes.
func TestCertificateExpiryCoversWholeChain(t *testing.T) {
	for left, warns := range map[time.Duration]bool{40 * time.Minute: false, 20 * time.Minute: true, -time.Minute: true} {
		certFile := filepath.Join(t.TempDir(), "cert.pem")
		keyFile := certFile + ".key"
		end := time.Now().Add(left).Truncate(time.Second)

		pemtest.WriteCertificateUntil(t, certFile, keyFile, 1, end)
		intermediate, err := os.ReadFile(certFile)
		pemtest.WriteCertificateUntil(t, certFile, keyFile, 2, time.Now().Add(time.Hour))
		leaf, leafErr := os.ReadFile(certFile)
		if err := errors.Join(err, leafErr, os.WriteFile(certFile, append(leaf, intermediate...), 0o600)); err != nil {
			t.Fatal(err)
		}

		c, err := OpenCertificate(certFile, keyFile)
		if err != nil {
			t.Fatal(err)
		}
		if warning := c.ValidityWarning(); !c.Expires().Equal(end) || strings.Contains(warning, "a CA certificate") != warns {
			t.Errorf("with %v left: got %v and %q, want %v, and a warning: %t", left, c.Expires(), warning, end, warns)
		}
	}
}
