package node

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry"
)

// writeCertificate writes a self-signed certificate for localhost, and its key. The modification time of both
// files depends on the serial number. So two pairs never have the same time, even if they are written at the
// same moment.
func writeCertificate(t *testing.T, certFile, keyFile string, serial int64) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: "localhost"}, DNSNames: []string{"localhost"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for path, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: der}, keyFile: {Type: "PRIVATE KEY", Bytes: keyDER}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
		at := time.Unix(1_700_000_000+serial, 0)
		if err := os.Chtimes(path, at, at); err != nil {
			t.Fatal(err)
		}
	}
}

// selfSigned writes a certificate with the serial number 1 and its key, and opens them.
func selfSigned(t *testing.T) (c *certificate, certFile, keyFile string) {
	t.Helper()
	dir := t.TempDir()
	certFile, keyFile = filepath.Join(dir, "c.pem"), filepath.Join(dir, "k.pem")
	writeCertificate(t, certFile, keyFile, 1)
	c, err := openCertificate(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	return c, certFile, keyFile
}

func TestCertificateFollowsItsFiles(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := selfSigned(t)
	serial := func() int64 {
		pair, err := c.config().GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf.SerialNumber.Int64()
	}
	if changed, err := c.reload(); changed || err != nil {
		t.Errorf("nothing changed, but: %v, %v", changed, err)
	}
	writeCertificate(t, certFile, keyFile, 2)
	if changed, err := c.reload(); !changed || err != nil || serial() != 2 {
		t.Errorf("after a change: %v, %v, serial %d", changed, err, serial())
	}
	// The certificate is new already, and the key is not. The old pair stays in use until the two belong
	// together.
	otherKey := filepath.Join(t.TempDir(), "k.pem")
	writeCertificate(t, certFile, otherKey, 3)
	if _, err := c.reload(); err == nil || serial() != 2 {
		t.Errorf("a pair that does not fit: %v, serial %d: expected an error and the old pair", err, serial())
	}
	if err := os.Rename(otherKey, keyFile); err != nil {
		t.Fatal(err)
	}
	if changed, err := c.reload(); !changed || err != nil || serial() != 3 {
		t.Errorf("the other half: %v, %v, serial %d", changed, err, serial())
	}
}

func TestCertificateThatIsNotThere(t *testing.T) {
	t.Parallel()
	if _, err := openCertificate("none.pem", "none.key"); err == nil {
		t.Error("expected an error")
	}
}

// TestKeyThatAllCanRead checks that a key which every user can read is refused, since somebody may have
// copied it. If there is no key, the error's kind is Invalid.
func TestKeyThatAllCanRead(t *testing.T) {
	t.Parallel()
	_, certFile, keyFile := selfSigned(t)
	for mode, want := range map[os.FileMode]bool{0o600: true, 0o640: true, 0o644: false, 0o604: false} {
		if err := os.Chmod(keyFile, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := openCertificate(certFile, keyFile); (err == nil) != want || err != nil && !errors.Is(err, registry.Invalid) {
			t.Errorf("mode %04o: %v", mode, err)
		}
	}
	if _, err := openCertificate(certFile, filepath.Join(t.TempDir(), "none.pem")); !errors.Is(err, registry.Invalid) {
		t.Errorf("a key that is not there: %v: expected invalid", err)
	}
}

// Reload checks the files at once, and does not wait for the next regular check.
func TestReloadLooksAtOnce(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := selfSigned(t)
	writeCertificate(t, certFile, keyFile, 2)
	synctest.Test(t, func(t *testing.T) { // in which no time passes by itself
		n := &Node{config: Config{ScrubEvery: time.Hour}, log: slog.New(slog.DiscardHandler), cert: c, reload: make(chan struct{}, 1)}
		go n.maintain(t.Context())
		n.Reload()
		synctest.Wait()
		if got := c.current.Load().Leaf.SerialNumber.Int64(); got != 2 {
			t.Errorf("certificate %d is in use: expected 2", got)
		}
	})
}

// TestAFileThatCannotBeReadIsLoggedOnce checks that the log does not repeat an error every 2 s.
func TestAFileThatCannotBeReadIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var text bytes.Buffer
	log := slog.New(slog.NewTextHandler(&text, nil))
	var l reloadLog
	gone, other := errors.New("no such file"), errors.New("permission denied")
	for _, err := range []error{gone, gone, other, other, nil, gone} {
		l.add(log, "certificate", false, err)
	}
	l.add(log, "certificate", true, nil, "file", "c.pem")
	if got := strings.Count(text.String(), "not reloaded"); got != 3 || strings.Count(text.String(), "file=c.pem") != 1 {
		t.Errorf("%d errors are logged: expected 3\n%s", got, &text)
	}
}
