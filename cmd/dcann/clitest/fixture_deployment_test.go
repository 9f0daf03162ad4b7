package clitest

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

// The constant "purchases" is the data class of most strands in these tests.
const purchases = "PurchasesAndSpendingHabit"

// deployment is a registry with an accredited shop. The shop and the gates run in this process.
type deployment struct {
	t                      *testing.T
	address, accreditation string
	orgAdmin               *person // holds the keys of all organisations
	shop                   grant.Signer
	vaults                 map[registry.ID]*testVault
	requestCount           int
}

func newDeployment(t *testing.T) *deployment {
	address, accreditation := devNode(t, func(c *node.Config) { c.CreationsPerHour = -1 })
	return newDeploymentAt(t, address, accreditation)
}

// newDeploymentAt is like newDeployment, but uses a registry that is already running. The last argument is the path of that
// registry's accreditation key.
func newDeploymentAt(t *testing.T, address, accreditation string) *deployment {
	d := &deployment{t: t, address: address, accreditation: accreditation, vaults: map[registry.ID]*testVault{}}
	d.orgAdmin = newPerson(t, d.address)
	d.shop = d.addOrganisation("Corner Shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
	return d
}

func (d *deployment) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// addOrganisation registers and accredits an organisation, and returns its signer.
func (d *deployment) addOrganisation(name string, flags ...string) grant.Signer {
	owner := d.orgAdmin.file(name)
	sign := d.orgAdmin.file(name + " sign")
	d.orgAdmin.mustRun("key", "new", "--out", owner)
	d.orgAdmin.mustRun("key", "new", "--out", sign)
	id := d.orgAdmin.mustRun(append([]string{"org", "create", "--rotation", owner, "--sign-key", sign, "--name", name}, flags...)...)
	d.setStatus(registry.ID(id), "active")
	key, err := wallet.ReadKey(sign)
	d.check(err)
	return grant.Signer{ID: registry.ID(id), KeyID: "sign-1", Key: key}
}

// setStatus sets an organisation's accreditation status, and waits until the change is published.
func (d *deployment) setStatus(id registry.ID, status string) {
	d.orgAdmin.mustRun("org", "status", "--yes", "--accreditation-key", d.accreditation, "--status", status, string(id))
	d.orgAdmin.mustRun("org", "check", string(id))
}

// testVault is a real gate whose requests a test can intercept.
type testVault struct {
	id, url        string
	config         gate.Config
	gate           atomic.Pointer[gate.Gate]
	hiddenFeature  atomic.Pointer[vault.Feature]
	droppedMembers atomic.Pointer[[]string]
	interceptor    atomic.Pointer[interceptor]
}

// The intercept method routes all further requests through the given interceptor. Passing nil restores normal service.
func (v *testVault) intercept(handle interceptor) {
	v.interceptor.Store(nil)
	if handle != nil {
		v.interceptor.Store(&handle)
	}
}

// addVault registers a provider, and starts its gate.
func (d *deployment) addVault(name string) *testVault {
	return d.addVaultAt(name, "http://localhost:%d/", newServer)
}

// addVaultAt is like addVault, but starts the server with the given function. The address is the endpoint URL, with %d in place
// of the port.
func (d *deployment) addVaultAt(name, address string, serve func(http.Handler) *httptest.Server) *testVault {
	v := new(testVault)
	server := serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var backend http.Handler = http.HandlerFunc(v.serveGate)
		if handle := v.interceptor.Load(); handle != nil {
			(*handle)(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	}))
	d.t.Cleanup(server.Close)

	v.url = fmt.Sprintf(address, server.Listener.Addr().(*net.TCPAddr).Port)
	signer := d.addOrganisation(name, "--role", "provider", "--endpoint", v.url)

	trust, err := resolver.Pinned([]byte(d.orgAdmin.mustRun("trust")+"\n"), d.address)
	d.check(err)
	v.id = string(signer.ID)
	d.vaults[signer.ID] = v
	v.config = gate.Config{Provider: signer.ID, Key: signer.Key, Trust: trust, Resolver: resolver.Options{Timeout: waitTimeout},
		Limits: gate.Limits{LookupsPerSecond: -1}}
	d.newStores(v)
	d.start(v)
	return v
}

// newStores configures the vault with new, empty stores, which take effect at its next start.
func (d *deployment) newStores(v *testVault) {
	rows, err := boltdb.Open(filepath.Join(d.t.TempDir(), "rows"))
	d.check(err)
	blobs, err := dir.Open(d.t.TempDir())
	d.check(err)
	d.t.Cleanup(func() {
		rows.Close()
		blobs.Close()
	})
	v.config.Rows = rows
	v.config.Blobs = blobs
}

// start opens a gate with the vault's current settings, and sends all further requests to it.
func (d *deployment) start(v *testVault) {
	c := v.config
	if c.Revocations == "" {
		c.Revocations = filepath.Join(d.t.TempDir(), "journal")
	}
	g, err := gate.New(d.t.Context(), c)
	d.check(err)
	d.t.Cleanup(func() { g.Close() })
	v.gate.Store(g)
}

// addHolder creates a holder whose vault v has the file purchases/2026.json, with the content "shoes". The recovery sheet is in
// the file "sheet".
func (d *deployment) addHolder(v *testVault) (p *person, id string) {
	p = newPerson(d.t, d.address)
	id = p.mustRun("wallet", "init", "--sheet", p.file("sheet"))
	p.mustRun("vault", "add", "purchases", "--class", purchases, "--provider", v.id)
	p.upload("purchases/2026.json", "shoes")
	return p, id
}

// The upload method stores a file in the holder's vault.
func (p *person) upload(name, content string) {
	p.t.Helper()
	if err := os.WriteFile(p.file("upload"), []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.mustRun("vault", "put", "--yes", name, p.file("upload"))
}

// expectGrants checks that the sorted statuses of all the holder's grants equal want.
func (p *person) expectGrants(want ...string) {
	p.t.Helper()
	_, stdout, stderr := p.run(p.t.Context(), "grant", "list", "--all", "-o", "json")
	var list []holder.Grant
	if err := json.Unmarshal([]byte(stdout), &list); err != nil {
		p.t.Fatalf("dcann grant list printed no JSON: %v: %s", err, stderr)
	}
	var got []string
	for _, g := range list {
		got = append(got, g.Status)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		p.t.Errorf("the grants are %v: expected %v. %s", got, want, stderr)
	}
}

// requestLink returns the wallet link for a new grant request from the shop. Each change function may modify the request and its
// signer.
func (d *deployment) requestLink(change ...func(*grant.Ask, *grant.Signer)) string {
	d.requestCount++
	signer := d.shop
	ask := grant.Ask{Life: 90, RedirectURI: "https://shop.example/back", State: "s", Nonce: fmt.Sprint(d.requestCount),
		Permission: grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{dpv.PersonalDataPrefix + purchases},
			Purpose:       dpv.PurposePrefix + "Marketing",
			Consideration: &grant.Consideration{Kind: "money", Amount: "0.25", Currency: "EUR", Per: "access"}}}
	for _, c := range change {
		c(&ask, &signer)
	}
	r, err := ask.Sign(signer, time.Now(), time.Hour)
	d.check(err)
	return r.Link("https://wallet.example/")
}

// grantRef identifies a grant at a provider.
type grantRef struct {
	provider registry.ID
	name     grant.Name
}

// approve makes the holder approve a new grant request from the shop.
func (d *deployment) approve(p *person, flags ...string) grantRef {
	d.t.Helper()
	args := append([]string{"grant", "approve", "--yes", d.requestLink()}, flags...)
	back, err := url.Parse(p.mustRun(args...))
	d.check(err)
	return grantRef{registry.ID(back.Query().Get("provider")), grant.Name(back.Query().Get("grant"))}
}

// expectShopReads reads 2026.json as the shop, following successor grants. The "want" argument is the expected content, or the
// expected error reason.
func (d *deployment) expectShopReads(g grantRef, want string) {
	d.t.Helper()
	ctx := d.t.Context()
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: d.vaults[g.provider].url}}}
	at, err := vault.Discover(ctx, g.provider, record, http.DefaultTransport)
	d.check(err)
	s := at.As(d.shop, vault.ScopeOf(g.name))

	token, err := s.Token(ctx)
	if e, ok := err.(*grant.Error); ok && e.Reason == grant.Replaced {
		d.expectShopReads(grantRef{e.Provider, e.Successor}, want)
		return
	}

	var content []byte
	if err == nil {
		path, _ := at.PathOf(token.Details[0].Locations[0])
		var file *http.Response
		if file, err = s.Get(ctx, path, "2026.json"); err == nil {
			defer file.Body.Close()
			content, err = io.ReadAll(file.Body)
		}
	}
	if got := string(content) + string(grant.ReasonOf(err)); got != want {
		d.t.Errorf("the shop gets %q (%v): expected %q", got, err, want)
	}
}

// shopArgs prepends the shop's --trust and --key flags to args.
func (d *deployment) shopArgs(args ...string) []string {
	trust := d.orgAdmin.file("shop-trust.txt")
	if _, err := os.Stat(trust); err != nil {
		writeText(d.t, trust, d.orgAdmin.mustRun("trust")+"\n")
	}
	return slices.Concat([]string{"--trust", trust, "--key", d.orgAdmin.file("Corner Shop sign")}, args)
}

// requestArgs returns the "dcann request" command line with which the shop requests access to purchases.
func (d *deployment) requestArgs(flags ...string) []string {
	defaults := []string{"--purpose", "Marketing", "--class", purchases, "--life", "P90D",
		"--redirect-uri", "https://shop.example/back", string(d.shop.ID)}
	args := d.shopArgs(defaults...)
	for _, flag := range flags {
		if at := slices.Index(args, flag); at >= 0 && slices.Contains([]string{"--key", "--purpose", "--life", "--redirect-uri"}, flag) {
			args = slices.Delete(args, at, at+2) // drop the default, since the flag cannot be repeated
		}
	}
	return slices.Concat([]string{"request"}, args, flags)
}

// fetchArgs returns the shop's command line for a subcommand of "dcann fetch".
func (d *deployment) fetchArgs(what string, args ...string) []string {
	return append([]string{"fetch", what}, d.shopArgs(args...)...)
}
