package clitest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

const exportSecret = "the-secret-of-the-shop-application"

// exportFixture is a connector with one customer, who has one purchase.
type exportFixture struct {
	t          *testing.T
	world      *gatetest.World
	vault      *gatetest.Vault
	alice      registry.ID
	api        *httptest.Server
	secretFile string
}

func newExportFixture(t *testing.T, record string) *exportFixture {
	w := gatetest.New(t)
	dir := t.TempDir()
	ctx := t.Context()
	v := w.NewVault(nil)
	shop := w.NewCompany(nil)
	alice := w.NewPassport()

	path := alice.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
	purchase, _ := shape.Find("purchase")
	name := "purchase/" + rogue.Must(purchase.Month([]byte(record))) + ".own.ndjson"

	// rogue.Must panics on an error. Put returns only an error, so 0 is passed as a dummy result.
	rogue.Must(0, alice.SessionAt(v).Put(ctx, path, name, vault.Upload{Body: strings.NewReader(record), Size: int64(len(record))}))

	rows := rogue.Must(boltdb.Open(filepath.Join(dir, "rows")))
	t.Cleanup(func() { rows.Close() })
	scope := login.Scope{Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}, Purpose: gatetest.Purpose}}
	c := rogue.Must(connector.Open(ctx, connector.Config{Signer: shop.Signer, Rows: rows, Resolver: w.NewResolver(), Trust: w.Trust,
		Settings: connector.Settings{URL: "https://shop.example", Scopes: login.Scopes{"purchases": scope},
			Applications: []customers.Application{{ID: "shop", Secret: exportSecret, Scopes: []string{"purchases"},
				RedirectURIs: []string{"https://shop.example/back"}}}}}))
	t.Cleanup(func() { c.Close() })

	// Make Alice a customer.
	rogue.Must(c.Store.AddCustomer(ctx, customers.AddCustomerParams{Application: "shop", Passport: alice.ID, Scopes: []string{"purchases"},
		Grant: alice.GiveGrant(v, w.DraftGrant(v, shop, path))}))
	api := httptest.NewServer(c.API)
	t.Cleanup(api.Close)

	secretFile := filepath.Join(dir, "secret")
	rogue.Must(0, os.WriteFile(secretFile, []byte("\ufeff"+exportSecret+"\r\n"), 0o600))
	return &exportFixture{t: t, world: w, vault: v, alice: alice.ID, api: api, secretFile: secretFile}
}

// expectExport runs "dcann connector export". It checks the exit code, and that the output contains the given substring.
func (f *exportFixture) expectExport(out string, code int, part string) {
	f.t.Helper()
	runAt(f.t, f.world.Node, "connector", "export", "--api", f.api.Listener.Addr().String(), "--secret-file", f.secretFile,
		"purchase", out).expect(code, part)
}

// outageFixture is a connector with one customer. While its "down" field is set, neither the connector nor the customer's gate
// can reach the registry.
type outageFixture struct {
	*runningConnector
	down     atomic.Bool
	customer *person
	id       string
}

// newOutageFixture configures the gate to tolerate a two-hour registry outage, so that a test reaches the connector's shorter
// limit first.
func newOutageFixture(t *testing.T) *outageFixture {
	f := new(outageFixture)
	node, accreditation := devNode(t)
	toNode := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(node)))
	front := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.down.Load() {
			rogue.WriteProblem(w, registry.Unavailable)
			return
		}
		toNode.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)

	d := newDeploymentAt(t, front.URL, accreditation)
	v := d.addVault("Vault")
	v.gate.Load().Close()
	v.config.Outage = 2 * time.Hour
	d.start(v)

	f.runningConnector = d.startConnector("--scope purchases")
	f.customer, f.id = d.addHolder(v)
	f.signIn(f.customer, "openid", "purchases")
	f.check(f.read())
	return f
}

func (f *outageFixture) read() error {
	return getWithToken("http://"+f.api+"/v1/customers/"+f.id+"/records/purchase", f.secret("app.secret"))
}
