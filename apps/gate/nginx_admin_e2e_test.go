//go:build e2e

package gate_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json/v2"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
)

// selfSigned writes a self-signed loopback certificate and its key to dir, and returns them.
func selfSigned(t *testing.T, dir, certFile, keyFile string) tls.Certificate {
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	template.Subject.CommonName = certFile
	signed := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))})
	storagetest.Must(t, os.WriteFile(filepath.Join(dir, certFile), cert, 0o600))
	storagetest.Must(t, os.WriteFile(filepath.Join(dir, keyFile), key, 0o600))
	return must(tls.X509KeyPair(cert, key))
}

// The nginx configuration from the manual must forward the five calls in docs/apps/gate-admin.md, and nothing else.
func TestNginxForwardsOnlySupportedAdminCalls(t *testing.T) {
	storage := httptest.NewServer(webDAV(foldersWithFile(t, "accounts/4711")))
	defer storage.Close()
	s := sceneIn(gatetest.New(t), func(c *gate.Config) { c.Upstream = must(upstream.New(storage.URL, upstream.Options{})) })

	dir := testkit.SocketDir(t)
	var arrived atomic.Int32
	calls := admin.Handler(s.vault.Gate, nil)
	socket := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		arrived.Add(1)
		calls.ServeHTTP(w, r)
	})}
	go socket.Serve(must(net.Listen("unix", filepath.Join(dir, "admin.sock"))))
	defer socket.Close()

	roots := x509.NewCertPool()
	roots.AddCert(selfSigned(t, dir, "cert.pem", "key.pem").Leaf)
	identity := []tls.Certificate{selfSigned(t, dir, "sign-up.pem", "sign-up.key")}
	address := "127.0.0.1:" + testkit.FreePort(t)
	local := strings.NewReplacer("listen 7432", "listen "+address, "/etc/dcann/tls", dir, "/var/lib/dcann-gate", dir)
	storagetest.StartNginxProxy(t, address, local.Replace(string(must(os.ReadFile("../../docs/deploy/gate/nginx-admin.conf")))))

	call := func(status int, path, body string, args ...any) string {
		t.Helper()
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: identity}, DisableKeepAlives: true}
		r := must(http.NewRequest(http.MethodPost, "https://"+address+path, strings.NewReader(fmt.Sprintf(body, args...))))
		answer := must(transport.RoundTrip(r))
		defer answer.Body.Close()
		text := string(must(io.ReadAll(answer.Body)))
		s.equal("the status of "+path+" with "+text, answer.StatusCode, status)
		return text
	}

	const invite = `{"validSeconds":3600, "secret":%q, "profile":{"label":"4711"},
		"folders":[{"path":"accounts/4711", "class":["PersonalDocuments"], "strand":"home"}]}`
	secret := strings.ToLower(rand.Text())
	first := call(200, "/v1/invite", invite, secret)
	s.equal("a repeated invitation", call(200, "/v1/invite", invite, secret), first)
	call(409, "/v1/invite", invite, strings.ToLower(rand.Text()))
	call(400, "/v1/invite", invite, "short")
	var invitation struct {
		Code string `json:"code"`
		ID   string `json:"id"`
	}
	s.noError(json.Unmarshal([]byte(first), &invitation))

	call(409, "/v1/customers/show", `{"id":%q}`, invitation.ID)
	bob := s.NewPassport()
	s.equal("strand", must(s.redeem(bob, invitation.Code))[0].ID, "home")
	s.contains(call(200, "/v1/customers/show", `{"id":%q}`, invitation.ID), string(bob.ID))
	s.contains(call(200, "/v1/customers/set", `{"passport":%q, "profile":{"plan":"plus"}}`, bob.ID), `"label":"4711","plan":"plus"`)
	call(200, "/v1/block", `{"passport":%q, "blocked":true}`, bob.ID)
	s.contains(call(200, "/v1/customers/show", `{"passport":%q}`, bob.ID), `"status":"blocked"`)
	s.contains(call(200, "/v1/customers/erase", `{"passport":%q}`, bob.ID), `"known":true`)
	call(404, "/v1/customers/show", `{"passport":%q}`, bob.ID)

	arrived.Store(0)
	for _, path := range []string{admin.PathBackup, admin.PathCustomers, admin.PathInviteList, admin.PathAddFolder, admin.PathPurge,
		"/v1/invite/", "/v1/invite/../backup", "/v1/invite%2F..%2Fbackup", "/v1/backup?/v1/invite"} {
		call(404, path, "{}")
	}
	identity = nil
	call(400, "/v1/invite", `{"validSeconds":3600}`)
	s.equal("other requests at the socket", arrived.Load(), int32(0))
}
