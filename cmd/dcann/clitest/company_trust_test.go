package clitest

import (
	"bytes"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// If the server's certificate is for another host name, the error must advise using a different address, not a different CA.
func TestCertificateNameMismatchSuggestsAnotherAddress(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		server := newTLSServer(http.NotFoundHandler())
		t.Cleanup(server.Close)
		ca := filepath.Join(t.TempDir(), "ca.pem")
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
		if err := os.WriteFile(ca, text, 0o600); err != nil {
			t.Fatal(err)
		}

		var out, log bytes.Buffer
		url := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
		args := []string{"--ca", ca, "--registry", url, "watch"}
		code := run(t.Context(), args, strings.NewReader(""), &out, &log, nil)
		want := "not localhost: give --registry a name or address that the certificate is for"
		if code != program.ExitRefused || !strings.Contains(log.String(), want) {
			t.Errorf("exit code %d, %q: expected %d, and %q", code, log.String(), program.ExitRefused, want)
		}
	})
}
