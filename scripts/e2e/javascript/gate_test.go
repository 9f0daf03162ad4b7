//go:build e2e

package javascript

import (
	"bytes"
	"encoding/json/v2"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestJavaScriptClientWorksWithRealGate uses the JavaScript client both as a holder and as a company.
func TestJavaScriptClientWorksWithRealGate(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	w := gatetest.New(t)
	vault := w.NewVault(nil)

	// This server simulates a faulty gate: it never responds at /silent, and redirects all other requests.
	faulty := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/silent") {
			<-r.Context().Done()
		}
		http.Redirect(response, r, vault.URL+".well-known/oauth-authorization-server", http.StatusFound)
	}))
	defer faulty.Close()
	e2e.Run(t, "registry/client/js/test", nil, "node", "gate.mjs", gateFixtureJSON(t, w, vault, faulty.URL))
}

// TestJavaScriptClientResumesDownloads fetches files from a real gate over connections that break.
func TestJavaScriptClientResumesDownloads(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	w := gatetest.New(t)
	vault := w.NewVault(func(c *gate.Config) {
		c.Limits = gate.Limits{}
		c.Limits.RequestsPerSecond = -1 // no limit
	})
	e2e.Run(t, "registry/client/js/test", nil, "node", "transfers.mjs", gateFixtureJSON(t, w, vault, ""), t.TempDir())
}

// TestJavaScriptClientHandlesProxyFaults puts a faulty proxy in front of a real gate and a real node. It injects every kind of
// fault into every request that the client's methods send. The script controls the faults through the routes below /proxy/.
func TestJavaScriptClientHandlesProxyFaults(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.ToolPath(t, "node")
	w := gatetest.New(t)
	vault := w.NewVault(func(c *gate.Config) {
		c.Limits = gate.Limits{}
		c.Limits.RequestsPerSecond, c.Limits.LookupsPerSecond = -1, -1 // no limits
	})

	var proxy faultproxy.Proxy
	vault.SetHandler(proxy.WrapHandler(vault.Gate))
	node, _ := e2e.StartDevNode(t)
	front := http.NewServeMux()
	toNode := proxy.WrapHandler(httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(node))))
	front.HandleFunc("/", func(response http.ResponseWriter, r *http.Request) {
		// Buffer the request body, because the HTTP server closes the body when the response begins. If the reverse proxy were
		// still reading the body then, the proxy would drop its connection to the node.
		r.Body = io.NopCloser(bytes.NewReader(rogue.Must(io.ReadAll(r.Body))))
		toNode.ServeHTTP(response, r)
	})
	front.HandleFunc("/proxy/faults", func(response http.ResponseWriter, _ *http.Request) {
		_ = json.MarshalWrite(response, faultproxy.Faults)
	})
	front.HandleFunc("/proxy/set/{fault}/{skip}", func(response http.ResponseWriter, r *http.Request) {
		proxy.SetRule(faultproxy.Rule{Fault: faultproxy.FaultByName(r.PathValue("fault")), Skip: rogue.Must(strconv.Atoi(r.PathValue("skip")))})
		_ = json.MarshalWrite(response, true)
	})

	front.HandleFunc("/proxy/clear", func(response http.ResponseWriter, _ *http.Request) {
		_, hit := proxy.ClearRule()
		_ = json.MarshalWrite(response, hit)
	})

	server := httptest.NewServer(front)
	defer server.Close()
	t.Log(e2e.Run(t, "registry/client/js/test", nil, "node", "proxy.mjs", gateFixtureJSON(t, w, vault, server.URL)))
}

// gateFixtureJSON creates a holder with a folder at the vault, and a company's grant request. It returns both as JSON for a
// script. The parameter "faulty" is the URL of a misbehaving server, or "" if the script needs none.
func gateFixtureJSON(t *testing.T, w *gatetest.World, vault *gatetest.Vault, faulty string) string {
	shop := w.NewCompany(nil)
	alice := w.NewPassport()
	alice.AddStrand(vault, "purchases", registry.Granted, gatetest.Purchases)

	ask := grant.Ask{
		Life:        30,
		RedirectURI: "https://shop.example/",
		State:       "s",
		Nonce:       "n",
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Read, grant.Append},
			Class:   []string{gatetest.Purchases},
			Purpose: gatetest.Purpose,
		},
	}

	var signers []map[string]any
	for _, s := range []grant.Signer{alice.Auth, alice.Grant, shop.Signer} {
		signers = append(signers, map[string]any{
			"id":    s.ID,
			"keyId": s.KeyID,
			"key":   string(rogue.Must(s.Key.(jws.PrivateKey).PEM())),
		})
	}

	scene := rogue.Must(json.Marshal(map[string]any{
		"vault":   rogue.Must(w.NewResolver().Resolve(t.Context(), string(vault.ID))),
		"shop":    rogue.Must(w.NewResolver().Resolve(t.Context(), string(shop.ID))),
		"link":    rogue.Must(ask.Sign(shop.Signer, w.Now(), time.Hour)).Link("https://wallet.example/"),
		"signers": signers,
		"faulty":  faulty,
	}))
	return string(scene)
}
