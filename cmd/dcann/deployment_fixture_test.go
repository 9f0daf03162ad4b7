package main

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

	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
	"github.com/dcann/dcann/resolver/gate/storage/dir"
)

// purchases is the data class of most strands in these tests.
const purchases = "PurchasesAndSpendingHabit"

// deployment is a registry with an accredited shop. The shop and the gates run in this process.
type deployment struct {
	t                      *testing.T
	address, accreditation string
	orgAdmin               *person // keeps the keys of all organisations
	shop                   grant.Signer
	vaults                 map[registry.ID]*testVault
	requestCount           int
}

func newDeployment(t *testing.T) *deployment {
	address, accreditation := devNode(t, func(c *node.Config) { c.CreationsPerHour = -1 })
	return newDeploymentAt(t, address, accreditation)
}

// newDeploymentAt is newDeployment for a registry that runs already. accreditation is the file of its key.
func newDeploymentAt(t *testing.T, address, accreditation string) *deployment {
	m := &deployment{t: t, address: address, accreditation: accreditation, vaults: map[registry.ID]*testVault{}}
	m.orgAdmin = newPerson(t, m.address)
	m.shop = m.addOrganisation("Corner Shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
	return m
}

func (m *deployment) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// addOrganisation registers and accredits an organisation, and returns its signer.
func (m *deployment) addOrganisation(name string, flags ...string) grant.Signer {
	owner := m.orgAdmin.file(name)
	sign := m.orgAdmin.file(name + " sign")
	m.orgAdmin.mustRun("key", "new", "--out", owner)
	m.orgAdmin.mustRun("key", "new", "--out", sign)
	id := m.orgAdmin.mustRun(append([]string{"org", "create", "--rotation", owner, "--sign-key", sign, "--name", name}, flags...)...)
	m.setStatus(registry.ID(id), "active")
	key, err := wallet.ReadKey(sign)
	m.check(err)
	return grant.Signer{ID: registry.ID(id), KeyID: "sign-1", Key: key}
}

// setStatus returns when the status is published.
func (m *deployment) setStatus(id registry.ID, status string) {
	m.orgAdmin.mustRun("org", "status", "--accreditation-key", m.accreditation, "--status", status, string(id))
	m.orgAdmin.mustRun("org", "check", string(id))
}

// testVault is a real gate whose requests a test can intercept.
type testVault struct {
	id, url     string
	config      gate.Config
	gate        atomic.Pointer[gate.Gate]
	legacy      atomic.Bool // it answers as the gate of a release that lists no features
	interceptor atomic.Pointer[interceptor]
}

// intercept sends all further requests through handle. nil restores normal service.
func (v *testVault) intercept(handle interceptor) {
	v.interceptor.Store(nil)
	if handle != nil {
		v.interceptor.Store(&handle)
	}
}

// addVault registers a provider, and starts its gate.
func (m *deployment) addVault(name string) *testVault {
	return m.addVaultAt(name, "http://localhost:%d/", newServer)
}

// addVaultAt starts a vault whose endpoint is address, with the port filled in.
func (m *deployment) addVaultAt(name, address string, serve func(http.Handler) *httptest.Server) *testVault {
	v := new(testVault)
	server := serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var backend http.Handler = v.gate.Load()
		if v.legacy.Load() {
			backend = asLegacyGate(backend)
		}
		if handle := v.interceptor.Load(); handle != nil {
			(*handle)(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	}))
	m.t.Cleanup(server.Close)

	v.url = fmt.Sprintf(address, server.Listener.Addr().(*net.TCPAddr).Port)
	by := m.addOrganisation(name, "--role", "provider", "--endpoint", v.url)

	trust, err := resolver.Pinned([]byte(m.orgAdmin.mustRun("trust")+"\n"), m.address)
	m.check(err)
	v.id = string(by.ID)
	m.vaults[by.ID] = v
	v.config = gate.Config{Provider: by.ID, Key: by.Key, Trust: trust, Resolver: resolver.Options{Timeout: waitTimeout},
		Limits: gate.Limits{LookupsPerSecond: -1}}
	m.newStores(v)
	m.start(v)
	return v
}

// newStores gives the vault empty stores for its next start.
func (m *deployment) newStores(v *testVault) {
	rows, err := boltdb.Open(filepath.Join(m.t.TempDir(), "rows"))
	m.check(err)
	blobs, err := dir.Open(m.t.TempDir())
	m.check(err)
	m.t.Cleanup(func() {
		rows.Close()
		blobs.Close()
	})
	v.config.Rows = rows
	v.config.Blobs = blobs
}

func (m *deployment) start(v *testVault) {
	g, err := gate.New(m.t.Context(), v.config)
	m.check(err)
	m.t.Cleanup(func() { g.Close() })
	v.gate.Store(g)
}

// addHolder creates a holder who stores "shoes" in purchases/2026.json at v. The recovery sheet is in the file "sheet".
func (m *deployment) addHolder(v *testVault) (p *person, id string) {
	p = newPerson(m.t, m.address)
	id = p.mustRun("wallet", "init", "--sheet", p.file("sheet"))
	p.mustRun("vault", "add", "purchases", "--class", purchases, "--provider", v.id)
	p.upload("purchases/2026.json", "shoes")
	return p, id
}

// upload stores a file in the holder's vault.
func (p *person) upload(name, content string) {
	p.t.Helper()
	if err := os.WriteFile(p.file("upload"), []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.mustRun("vault", "put", name, p.file("upload"))
}

// expectGrants expects the statuses of all the holder's grants, in alphabetical order.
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

// requestLink returns a link of the shop. change may edit what it asks, and who signs.
func (m *deployment) requestLink(change ...func(*grant.Ask, *grant.Signer)) string {
	m.requestCount++
	by := m.shop
	ask := grant.Ask{Life: 90, RedirectURI: "https://shop.example/back", State: "s", Nonce: fmt.Sprint(m.requestCount),
		Permission: grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{dpv.PersonalDataPrefix + purchases},
			Purpose:       dpv.PurposePrefix + "Marketing",
			Consideration: &grant.Consideration{Kind: "money", Amount: "0.25", Currency: "EUR", Per: "access"}}}
	for _, c := range change {
		c(&ask, &by)
	}
	r, err := ask.Sign(by, time.Now(), time.Hour)
	m.check(err)
	return r.Link("https://wallet.example/")
}

// grantRef identifies a grant at a provider.
type grantRef struct {
	provider registry.ID
	name     grant.Name
}

// approve has the holder approve a new request of the shop.
func (m *deployment) approve(p *person, flags ...string) grantRef {
	m.t.Helper()
	args := append([]string{"grant", "approve", "--yes", m.requestLink()}, flags...)
	back, err := url.Parse(p.mustRun(args...))
	m.check(err)
	return grantRef{registry.ID(back.Query().Get("provider")), grant.Name(back.Query().Get("grant"))}
}

// expectShopReads expects what the shop gets for 2026.json: its content, or the reason of a refusal. It follows successors.
func (m *deployment) expectShopReads(g grantRef, want string) {
	m.t.Helper()
	ctx := m.t.Context()
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: m.vaults[g.provider].url}}}
	at, err := vault.Discover(ctx, g.provider, record, http.DefaultTransport)
	m.check(err)
	s := at.As(m.shop, vault.ScopeOf(g.name))

	token, err := s.Token(ctx)
	if e, ok := err.(*grant.Error); ok && e.Reason == grant.Replaced {
		m.expectShopReads(grantRef{e.Provider, e.Successor}, want)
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
		m.t.Errorf("the shop gets %q (%v): expected %q", got, err, want)
	}
}
