package httpservice

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"
	"time"
)

// issueCertificate returns a certificate with a lifetime of two hours. The argument "left" is the time until it expires. Warnings
// start 30 minutes before expiry.
func issueCertificate(t *testing.T, subject, issuer string, left time.Duration) *x509.Certificate {
	t.Helper()
	keyOf := func(name string) ed25519.PrivateKey {
		seed := sha256.Sum256([]byte(name))
		return ed25519.NewKeyFromSeed(seed[:])
	}

	end := time.Now().Add(left)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: subject}, NotBefore: end.Add(-2 * time.Hour), NotAfter: end,
		IsCA: true, BasicConstraintsValid: true}
	parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, keyOf(subject).Public(), keyOf(issuer))
	if err != nil {
		t.Fatal(err)
	}

	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

func TestCertificateExpiresNoLaterThanItsIssuer(t *testing.T) {
	leaf := issueCertificate(t, "leaf", "ca", time.Hour)
	replaced := issueCertificate(t, "ca", "root", -time.Hour)
	unrelated := issueCertificate(t, "other", "root", -time.Hour)

	for left, warns := range map[time.Duration]bool{40 * time.Minute: false, 20 * time.Minute: true, -time.Minute: true} {
		ca := issueCertificate(t, "ca", "root", left)
		var c ReloadingCertificate
		c.current.Store(newKeyPair(tls.Certificate{Leaf: leaf, Certificate: [][]byte{leaf.Raw, replaced.Raw, ca.Raw, unrelated.Raw}}))

		if warning := c.ValidityWarning(); !c.ExpiryTime().Equal(ca.NotAfter) || strings.Contains(warning, `"CN=ca"`) != warns {
			t.Errorf("with %v left: got %v and %q, want %v, and a warning: %t", left, c.ExpiryTime(), warning, ca.NotAfter, warns)
		}
	}
}

func TestCertificateChainOmitsCrossSignedTrustedRoot(t *testing.T) {
	leaf := issueCertificate(t, "leaf", "root", time.Hour)
	crossSigned := []*x509.Certificate{issueCertificate(t, "root", "old root", -time.Hour)}

	roots := x509.NewCertPool()
	if got := len(usedChain(leaf, crossSigned, roots)); got != 2 {
		t.Errorf("with an unknown root: got %d certificates, want 2", got)
	}
	roots.AddCert(issueCertificate(t, "root", "root", time.Hour))
	if got := len(usedChain(leaf, crossSigned, roots)); got != 1 {
		t.Errorf("with a trusted root: got %d certificates, want 1", got)
	}
}
