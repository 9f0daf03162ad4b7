//go:build e2e

package gate_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/vault"
)

// nginxOfTheManual returns the manual's nginx configuration with the test's addresses, and the TLS configuration for its clients.
func nginxOfTheManual(t *testing.T, address, gate string) (string, *tls.Config) {
	// Borrow the certificate of a test server.
	source := httptest.NewTLSServer(nil)
	defer source.Close()
	dir := t.TempDir()
	cert := source.TLS.Certificates[0]

	for name, block := range map[string]*pem.Block{
		"cert.pem": {Type: "CERTIFICATE", Bytes: cert.Certificate[0]},
		"key.pem":  {Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(cert.PrivateKey))},
	} {
		storagetest.Must(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600))
	}

	text := string(must(os.ReadFile("../../docs/deploy/gate/nginx.conf")))
	for _, old := range []string{"listen 443", "127.0.0.1:7430", "127.0.0.1:7440"} {
		if !strings.Contains(text, old) {
			t.Fatalf("nginx.conf lacks %q, which the test must replace", old)
		}
	}
	return strings.NewReplacer("listen 443", "listen "+address, "127.0.0.1:7430", gate, "127.0.0.1:7440", gate,
		"/etc/dcann/tls", dir).Replace(text), source.Client().Transport.(*http.Transport).TLSClientConfig
}

// A quota error in the middle of an upload must reach the client through nginx, and not turn into a 502.
func TestUploadsAndQuotaErrorsPassThroughNginx(t *testing.T) {
	for _, manual := range []bool{false, true} {
		t.Run(fmt.Sprint("as in the manual: ", manual), func(t *testing.T) {
			s := sceneIn(gatetest.New(t), func(c *gate.Config) { c.Limits.Bytes = 3 << 20 })
			address := "127.0.0.1:" + testkit.FreePort(t)
			gate := "127.0.0.1:" + must(url.Parse(s.vault.URL)).Port()

			// Start nginx with a minimal configuration, or with that of the manual.
			directives := fmt.Sprintf(`upstream gates { server %s; server %[1]s; }
				server { listen %s; client_max_body_size 0; location / { proxy_pass http://gates; } }`, gate, address)
			dial := new(net.Dialer).DialContext
			if manual {
				var client *tls.Config
				directives, client = nginxOfTheManual(t, address, gate)
				dial = (&tls.Dialer{Config: client}).DialContext
			}

			log := storagetest.StartNginxProxy(t, address, directives)
			// Disable connection reuse: nginx closes a connection whose request body it has not read, even after promising
			// keep-alive.
			s.Transport = &http.Transport{
				ExpectContinueTimeout: time.Minute,
				MaxIdleConnsPerHost:   -1,
				DialContext:           func(ctx context.Context, network, _ string) (net.Conn, error) { return dial(ctx, network, address) },
			}

			// Uploads over the quota, with a known and an unknown size.
			holder := s.holder()
			large := strings.Repeat("x", 12<<20)
			for i := range 4 {
				upload := textUpload(large)
				if i%2 == 1 {
					upload.Size = -1
				}
				if err := holder.Put(t.Context(), s.path, "large", upload); !errors.Is(err, vault.Quota) {
					t.Errorf("upload of size %d: got %v, want %v", upload.Size, err, vault.Quota)
				}
			}

			// A file name that needs percent-encoding passes through nginx unchanged.
			const name = "a folder/über 100%?.txt"
			s.noError(s.put(name, large[:2<<20]))
			s.equal("content is intact", must(s.get(s.shopSession(s.giveGrant(nil)), name)) == large[:2<<20], true)
			if failures := must(os.ReadFile(log)); len(failures) > 0 {
				t.Errorf("nginx has logged:\n%s", failures)
			}
		})
	}
}
