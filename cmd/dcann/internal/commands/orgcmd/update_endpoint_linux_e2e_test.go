//go:build e2e && linux

package orgcmd

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node/peer"
)

// Go reads SSL_CERT_FILE only once, so no earlier test in this package may verify a certificate against the system CAs.
func TestGateProbeUsesSystemRootsEvenWithCustomCA(t *testing.T) {
	gate := httptest.NewTLSServer(http.NotFoundHandler())
	defer gate.Close()
	registryCA, err := peer.NewCertificateAuthority("registry", time.Now())
	if err != nil {
		t.Fatal(err)
	}

	system := filepath.Join(t.TempDir(), "system.pem")
	ca := filepath.Join(t.TempDir(), "ca.pem")
	os.WriteFile(system, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: gate.Certificate().Raw}), 0o600)
	caPEM, _, _ := registryCA.PEM()
	os.WriteFile(ca, caPEM, 0o600)
	t.Setenv("SSL_CERT_FILE", system)

	s := new(program.Session)
	s.CA = ca
	if err := probe(t.Context(), s, gate.URL); err != nil {
		t.Errorf("got %v, want the gate's public certificate to be accepted", err)
	}
}
