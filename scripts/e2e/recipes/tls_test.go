//go:build e2e

package recipes

import (
	"encoding/pem"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// testLibraryTLS puts a TLS proxy in front of the resolver, because the demo does not use TLS. The test also covers TLS to gates,
// since a library uses the same code for gates and resolvers.
func (s *fixture) testLibraryTLS(t *testing.T) {
	resolver, err := url.Parse(s.variables["RESOLVER"])
	check(t, err)
	proxy := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(resolver))
	defer proxy.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	check(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw}), 0o600))

	h := s.newHolder(t)
	s.shell(t, `printf hello | dcann --wallet "$1" vault put purchases/a.txt -`, h.wallet)
	busy := language{name: "JavaScript on a busy machine", download: "node --import ./busy.mjs download.mjs"}
	for _, l := range slices.Concat(languages, intercepted, []language{busy}) {
		h.approve(t)
		for _, c := range []struct{ name, url, ca, want string }{
			{"unknown CA", proxy.URL, "", "signed certificate"},
			{"another name", strings.Replace(proxy.URL, "127.0.0.1", "localhost", 1), ca, "Hostname"},
			{"valid certificate", proxy.URL, ca, "a.txt 5"},
		} {
			command := `RESOLVER=$1 NODE_EXTRA_CA_CERTS=$2 SSL_CERT_FILE=$2 ` + l.download + ` "$3" true 2>&1`
			if got := proc.Run(t, s.shellCommand(command, c.url, c.ca, h.grant.Text())); !strings.Contains(got.Stdout, c.want) {
				t.Errorf("%s, %s: got %s, want %q", l.name, c.name, got.Stdout, c.want)
			}
		}
	}
}
