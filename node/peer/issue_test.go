package peer

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"
	"time"
)

func TestAuthorityIssuesAndRecognisesNodeCertificates(t *testing.T) {
	t.Parallel()
	now := time.Now()
	original, err := NewCertificateAuthority("Registry LT nodes", now)
	if err != nil {
		t.Fatal(err)
	}

	certPEM, keyPEM, err := original.PEM()
	if err != nil {
		t.Fatal(err)
	}

	a, err := LoadCertificateAuthority(certPEM, keyPEM)
	if err != nil {
		t.Fatal(err)
	}

	// A repeated host name is listed once, and the certificate expires no later than the CA.
	nodeCert, nodeKey, err := a.IssueCertificate("n1", []string{"n1.example", "10.0.0.1", "n1"}, now, 2*AuthorityValidity)
	if err != nil {
		t.Fatal(err)
	}

	pair, err := tls.X509KeyPair(nodeCert, nodeKey)
	if err != nil {
		t.Fatal(err)
	}
	if got := pair.Leaf.DNSNames; !slices.Equal(got, []string{"n1", "n1.example"}) || len(pair.Leaf.IPAddresses) != 1 {
		t.Errorf("got the names %q and addresses %v, want n1, n1.example and one address", got, pair.Leaf.IPAddresses)
	}
	if pair.Leaf.NotAfter.After(original.cert.NotAfter) {
		t.Error("a certificate outlives the authority")
	}

	pool := x509.NewCertPool()
	pool.AddCert(original.cert)
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}); err != nil {
		t.Errorf("verifying the issued certificate: %v", err)
	}

	// Loading needs a CA certificate and its matching key.
	if _, err := LoadCertificateAuthority(nodeCert, nodeKey); err == nil {
		t.Error("LoadAuthority accepted a node's certificate")
	}
	if _, err := LoadCertificateAuthority(certPEM, nodeKey); err == nil {
		t.Error("LoadAuthority accepted a key that does not match")
	}

	// HasIssued distinguishes the CA's own certificates from another CA's.
	if issued, err := a.HasIssued(nodeCert); !issued || err != nil {
		t.Errorf("Issued for its own certificate = %t, %v, want true", issued, err)
	}

	next, err := NewCertificateAuthority("next", now)
	if err != nil {
		t.Fatal(err)
	}
	if issued, err := next.HasIssued(nodeCert); issued || err != nil {
		t.Errorf("Issued for another authority's certificate = %t, %v, want false", issued, err)
	}
	if _, err := next.HasIssued(keyPEM); err == nil {
		t.Error("Issued accepted a key in place of a certificate")
	}

	nextCert, nextKey, err := next.PEM()
	if err != nil {
		t.Fatal(err)
	}

	// If a file holds two CA certificates, in either order, LoadCertificateAuthority picks the one that matches the key.
	for _, bundle := range []string{string(nextCert) + string(certPEM), string(certPEM) + string(nextCert)} {
		if loaded, err := LoadCertificateAuthority([]byte(bundle), nextKey); err != nil || !loaded.cert.Equal(next.cert) {
			t.Errorf("LoadAuthority from a bundle of two: got %v, want the authority that matches the key", err)
		}
	}

	// Nothing is issued for an invalid node name, or after the CA has expired.
	for _, name := range []string{"", "a b", "*.x", "10.0.0.1", "n1="} {
		if _, _, err := a.IssueCertificate(name, nil, now, time.Hour); err == nil {
			t.Errorf("a certificate was issued for %q", name)
		}
	}

	if _, _, err := a.IssueCertificate("n1", nil, now.Add(2*AuthorityValidity), time.Hour); err == nil {
		t.Error("a certificate was issued after the authority's end")
	}
}
