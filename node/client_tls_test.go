package node

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/pemtest"
)

func TestOutgoingConnectionsPickUpChangedCAFile(t *testing.T) {
	t.Parallel()
	witness := httptest.NewTLSServer(http.NotFoundHandler())
	defer witness.Close()

	// At first, the file has an unrelated certificate. openSigners sets up n.transport.
	file := filepath.Join(t.TempDir(), "ca.pem")
	pemtest.WriteCertificate(t, file, file+".key", 1)
	n := &Node{config: Config{CA: file}}
	if err := n.openSigners(t.Context()); err != nil {
		t.Fatal(err)
	}

	ask := func() error {
		answer, err := (&http.Client{Transport: n.transport}).Get(witness.URL)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	if ask() == nil {
		t.Fatal("the request succeeded, although the CA file has another authority")
	}

	// Once the file has the server's certificate, requests must begin to succeed.
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: witness.Certificate().Raw})
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	testkit.RetryUntilOK(t, ask)
}
