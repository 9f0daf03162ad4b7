//go:build e2e && linux

package runbook

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// signer is an operator's existing CA. It signs node certificates and intermediate CAs.
type signer struct {
	t    *testing.T
	cert *x509.Certificate
	key  crypto.Signer
}

// newRoot creates the root CA that the nodes trust.
func newRoot(t *testing.T) *signer {
	t.Helper()
	s := &signer{t: t, key: generateKey(t, "ECDSA")}
	s.cert = s.sign(authorityFor("Example root"), s.key)
	return s
}

// newIntermediate creates an intermediate CA signed by s.
func (s *signer) newIntermediate(name string) *signer {
	s.t.Helper()
	key := generateKey(s.t, "ECDSA")
	return &signer{t: s.t, cert: s.sign(authorityFor(name), key), key: key}
}

func authorityFor(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(24 * time.Hour),
		KeyUsage:              x509.KeyUsageCertSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
}

// The method sign creates a certificate for the given key. A root signs its own certificate.
func (s *signer) sign(template *x509.Certificate, key crypto.Signer) *x509.Certificate {
	s.t.Helper()
	parent := s.cert
	if parent == nil {
		parent = template
	}

	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), s.key)
	if err != nil {
		s.t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		s.t.Fatal(err)
	}
	return cert
}

// issueNodeCertificate writes a new key to key.pem. It also writes cert.pem, which holds the node's certificate followed by the
// CA's certificate.
func (s *signer) issueNodeCertificate(dir, name, algorithm string) {
	s.t.Helper()
	key := generateKey(s.t, algorithm)
	cert := s.sign(&x509.Certificate{
		Subject:     pkix.Name{CommonName: "A machine of the ministry"},
		DNSNames:    []string{name, name + ".registry.example"},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().Add(12 * time.Hour),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, key)

	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		s.t.Fatal(err)
	}
	write(s.t, filepath.Join(dir, "key.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
	write(s.t, filepath.Join(dir, "cert.pem"), certificates(cert, s.cert))
}

func certificates(certs ...*x509.Certificate) string {
	var text strings.Builder
	for _, c := range certs {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return text.String()
}

func generateKey(t *testing.T, algorithm string) (key crypto.Signer) {
	t.Helper()
	var err error
	switch algorithm {
	case "ECDSA":
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case "RSA":
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	case "Ed25519":
		_, key, err = ed25519.GenerateKey(rand.Reader)
	default:
		err = fmt.Errorf("key of %s", algorithm)
	}

	if err != nil {
		t.Fatal(err)
	}
	return key
}

// write writes a file with mode 0600, which key files require.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// nodeSettings is a node's config file as an operator would write it by hand, without "dcann cluster init". The values are not
// quoted, most paths are relative, and settings that have a default are left out.
const nodeSettings = `name: %[1]s
country: xa
data: /var/lib/dcann
policy: policy.jwt
node-listen: %[1]s.fr.example:7500
node: [n1=n1.fr.example:7500, n2=n2.fr.example:7500, n3=n3.fr.example:7500]
node-cert: cert.pem
node-key: key.pem
node-ca: root.pem
`

// An operator with an existing CA does not use "dcann cluster init", and writes that command's files by hand. The nodes trust
// only the root CA. Their certificates come from intermediate CAs, and their keys use different algorithms.
func TestClusterRunsWithOperatorsOwnCA(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newWorkspace(t)
	root := newRoot(t)
	issuing := root.newIntermediate("Example issuing 1")
	write(t, filepath.Join(d.dir, "D", "root.pem"), certificates(root.cert))
	d.mustRun("dcann key new --out accreditation.pem")
	d.mustRun("dcann policy new --country xa --key accreditation.pem --out D/policy.jwt")

	for i, algorithm := range []string{"ECDSA", "RSA", "Ed25519"} {
		name := fmt.Sprintf("n%d", i+1)
		dir := filepath.Join(d.dir, "D", name)
		issuing.issueNodeCertificate(dir, name, algorithm)
		write(t, filepath.Join(dir, "node.yaml"), fmt.Sprintf(nodeSettings, name))
		d.mustRun("cp D/root.pem D/policy.jwt " + dir)

		d.boot(name)
		d.installSettings(name)
		d.start(name)
	}

	d.awaitHealthy("n1", 3)
	if out := d.statusWithLeader(dcannOn("n2", "cluster status")); strings.Count(out, " voter ") != 2 || strings.Count(out, " leader ") != 1 {
		t.Errorf("got this status, want a leader and two other voters:\n%s", out)
	}
	if out := d.mustRun(dcannOn("n3", "cluster check")); !strings.Contains(out, "equal: hashes of 3 nodes") {
		t.Errorf("the nodes are not equal:\n%s", out)
	}

	w := d.startWriter("n1", "n2", "n3")
	// The next certificate comes from another intermediate CA. The node reloads it without a restart.
	root.newIntermediate("Example issuing 2").issueNodeCertificate(filepath.Join(d.dir, "D", "n1"), "n1", "RSA")
	d.mustRun("scp D/n1/{cert,key}.pem root@n1.fr.example:/etc/dcann/")
	d.await("n1 takes up its files", func() bool {
		return strings.Contains(d.log("n1"), "node certificate reloaded")
	})

	d.stop("n2")
	d.start("n2")
	d.awaitHealthy("n2", 3)
	d.expectRecords(w.end(), "n1", "n2", "n3")
}
