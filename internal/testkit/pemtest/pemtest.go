// Package pemtest writes certificates for tests.
package pemtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"testing"
	"time"
)

// WriteCertificate writes a self-signed certificate for localhost, and its key. The files' modification time is derived from the
// serial number, so two pairs have different times even if they are written at the same moment.
func WriteCertificate(t *testing.T, certFile, keyFile string, serialNumber int64) {
	t.Helper()
	WriteCertificateExpiringAt(t, certFile, keyFile, serialNumber, time.Now().Add(time.Hour))
}

// WriteCertificateExpiringAt is like WriteCertificate, but the certificate is valid for the two hours before expiry.
func WriteCertificateExpiringAt(t *testing.T, certFile, keyFile string, serialNumber int64, expiry time.Time) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{
		SerialNumber: big.NewInt(serialNumber), Subject: pkix.Name{CommonName: "localhost"}, DNSNames: []string{"localhost"},
		NotBefore: expiry.Add(-2 * time.Hour), NotAfter: expiry, IsCA: true, BasicConstraintsValid: true,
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
		at := time.Unix(1_700_000_000+serialNumber, 0)
		if err := os.Chtimes(path, at, at); err != nil {
			t.Fatal(err)
		}
	}
}
