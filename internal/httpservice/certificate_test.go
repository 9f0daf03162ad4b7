package httpservice

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/pemtest"
	"github.com/dcann/dcann/registry"
)

// selfSigned writes a key and a certificate, and opens the pair. The certificate's serial number is 1.
func selfSigned(t *testing.T) (c *ReloadingCertificate, certFile, keyFile string) {
	t.Helper()
	dir := t.TempDir()
	certFile = filepath.Join(dir, "c.pem")
	keyFile = filepath.Join(dir, "k.pem")
	pemtest.WriteCertificate(t, certFile, keyFile, 1)
	c, err := OpenCertificate(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	return c, certFile, keyFile
}

func TestCertificateIsReloadedWhenFilesChange(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := selfSigned(t)
	serial := func() int64 {
		pair, err := c.TLSConfig().GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf.SerialNumber.Int64()
	}

	if changed, err := c.Reload(); changed || err != nil {
		t.Errorf("unchanged files: Reload = %v, %v, want false, nil", changed, err)
	}
	pemtest.WriteCertificate(t, certFile, keyFile, 2)
	if changed, err := c.Reload(); !changed || err != nil || serial() != 2 {
		t.Errorf("new pair: Reload = %v, %v with serial %d, want true, nil and 2", changed, err, serial())
	}

	// The certificate has been renewed, but the key not yet. The old pair stays in use until the two files match.
	otherKey := filepath.Join(t.TempDir(), "k.pem")
	pemtest.WriteCertificate(t, certFile, otherKey, 3)
	if _, err := c.Reload(); err == nil || serial() != 2 {
		t.Errorf("a pair that does not fit: %v, serial %d, want an error and the old pair", err, serial())
	}
	if err := os.Rename(otherKey, keyFile); err != nil {
		t.Fatal(err)
	}
	if changed, err := c.Reload(); !changed || err != nil || serial() != 3 {
		t.Errorf("once the key matches: Reload = %v, %v with serial %d, want true, nil and 3", changed, err, serial())
	}
}

func TestOpenCertificateWaitsForRenewalToEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, certFile, keyFile := selfSigned(t)
		newCert := certFile + ".new"
		pemtest.WriteCertificate(t, newCert, keyFile, 2)

		renewal := time.AfterFunc(time.Second, func() {
			if err := os.Rename(newCert, certFile); err != nil {
				t.Error(err)
			}
		})
		defer renewal.Stop()

		c, err := OpenCertificate(certFile, keyFile)
		if err != nil {
			t.Fatalf("the certificate comes a second after its key: got %v, want no error", err)
		}
		if got := c.Leaf().SerialNumber.Int64(); got != 2 {
			t.Errorf("serial number: got %d, want 2", got)
		}
		if got := c.ValidityWarning() + c.ReloadWarning(); strings.Contains(got, "cannot be loaded") {
			t.Errorf("warnings: got %q, want none about loading", got)
		}
	})
}

func TestOpenCertificateFailsForMissingFiles(t *testing.T) {
	t.Parallel()
	if _, err := OpenCertificate("none.pem", "none.key"); err == nil {
		t.Error("OpenCertificate of missing files succeeded, want an error")
	}
}

// A world-readable key is rejected, since somebody may have copied it. A missing key is also an error of kind Invalid.
func TestOpenCertificateRejectsWorldReadableKey(t *testing.T) {
	t.Parallel()
	_, certFile, keyFile := selfSigned(t)
	for mode, want := range map[os.FileMode]bool{0o600: true, 0o640: true, 0o644: false, 0o604: false} {
		if err := os.Chmod(keyFile, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := OpenCertificate(certFile, keyFile); (err == nil) != want || err != nil && !errors.Is(err, registry.Invalid) {
			t.Errorf("key with mode %04o: got %v, want success: %t, and otherwise Invalid", mode, err, want)
		}
	}

	if _, err := OpenCertificate(certFile, filepath.Join(t.TempDir(), "none.pem")); !errors.Is(err, registry.Invalid) {
		t.Errorf("a key that is not there: got %v, want invalid", err)
	}
}

// The files are checked every 2 s, and the log must not repeat the same error each time.
func TestRepeatedReloadErrorIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var text bytes.Buffer
	log := slog.New(slog.NewTextHandler(&text, nil))
	var l CertReloadLogger
	gone := errors.New("no such file")
	other := errors.New("permission denied")

	// Three errors are logged: the first occurrence of each error, and the error that follows the success.
	for _, err := range []error{gone, gone, other, other, nil, gone} {
		l.LogResult(log, "certificate", false, err)
	}

	l.LogResult(log, "certificate", true, nil, "file", "c.pem")
	if got := strings.Count(text.String(), "not reloaded"); got != 3 || strings.Count(text.String(), "file=c.pem") != 1 {
		t.Errorf("%d errors are logged, want 3\n%s", got, &text)
	}
}

// A server warns of a certificate that expires soon, is not currently valid, or does not match its key. The field "left" is the
// time until expiry. Each certificate is valid for two hours, so one with three hours left is not valid yet.
func TestExpiringOrInvalidCertificateCausesWarning(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := selfSigned(t)
	steps := []struct {
		left          time.Duration
		keyFile, want string
	}{
		{25 * time.Minute, keyFile, "certificate expires on"},
		{-time.Minute, keyFile, "certificate expired on"},
		{3 * time.Hour, keyFile, "certificate is valid only from"},
		{time.Hour, keyFile + ".elsewhere", "cannot be loaded"},
		{time.Hour, keyFile, ""},
	}

	for _, step := range steps {
		pemtest.WriteCertificateExpiringAt(t, certFile, step.keyFile, 2, time.Now().Add(step.left))
		for range 2 { // a warning must survive a second reload
			_, _ = c.Reload()
		}

		got := c.ValidityWarning() + c.ReloadWarning()
		if (got == "") != (step.want == "") || !strings.Contains(got, step.want) || strings.Contains(got, certFile) {
			t.Errorf("with %s left: got %q, want %q, and no path", step.left, got, step.want)
		}
	}
}

func TestTriggerCertificateReloadTakesEffectImmediately(t *testing.T) {
	t.Parallel()
	certFile := filepath.Join(t.TempDir(), "c.pem")
	keyFile := filepath.Join(t.TempDir(), "k.pem")

	// The last argument is the certificate's serial number.
	pemtest.WriteCertificate(t, certFile, keyFile, 1)
	c, err := OpenCertificate(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}

	pemtest.WriteCertificate(t, certFile, keyFile, 2)
	synctest.Test(t, func(t *testing.T) { // the fake clock keeps the periodic check from firing
		s := &Service{log: slog.New(slog.DiscardHandler), cert: c, reload: make(chan struct{}, 1)}
		go s.followCertificate(t.Context())
		s.TriggerCertificateReload()
		synctest.Wait()
		if got := c.Leaf().SerialNumber.Int64(); got != 2 {
			t.Errorf("certificate %d is in use, want 2", got)
		}
	})
}
