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
	"strings"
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

const purchases = "PurchasesAndSpendingHabit"

// market is a registry with an accredited shop. The shop and the gates run in this process.
type market struct {
	t                      *testing.T
	address, accreditation string
	office                 *person // keeps the keys of all organisations
	shop                   grant.Signer
	vaults                 map[registry.ID]*testVault
	asked                  int
}

func newMarket(t *testing.T) *market {
	address, accreditation := devNode(t, func(c *node.Config) { c.CreationsPerHour = -1 })
	return marketAt(t, address, accreditation)
}

// marketAt is newMarket for a registry that runs already. accreditation is the file of its key.
func marketAt(t *testing.T, address, accreditation string) *market {
	m := &market{t: t, address: address, accreditation: accreditation, vaults: map[registry.ID]*testVault{}}
	m.office = newPerson(t, m.address)
	m.shop = m.organisation("Corner Shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
	return m
}

func (m *market) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *market) organisation(name string, flags ...string) grant.Signer {
	owner, sign := m.office.file(name), m.office.file(name+" sign")
	m.office.must("key", "new", "--out", owner)
	m.office.must("key", "new", "--out", sign)
	id := m.office.must(append([]string{"org", "create", "--rotation", owner, "--sign-key", sign, "--name", name}, flags...)...)
	m.setStatus(registry.ID(id), "active")
	key, err := wallet.ReadKey(sign)
	m.check(err)
	return grant.Signer{ID: registry.ID(id), KeyID: "sign-1", Key: key}
}

// setStatus returns when the status is published.
func (m *market) setStatus(id registry.ID, status string) {
	m.office.must("org", "status", "--accreditation-key", m.accreditation, "--status", status, string(id))
	m.office.must("org", "check", string(id))
}

// testVault is a real gate behind a line that a test can disturb.
type testVault struct {
	id, url string
	config  gate.Config
	gate    atomic.Pointer[gate.Gate]
	earlier atomic.Bool // it answers as the gate of a release that lists no features
	line    atomic.Pointer[func(w http.ResponseWriter, r *http.Request, pass http.Handler)]
}

func (v *testVault) disturb(does func(w http.ResponseWriter, r *http.Request, pass http.Handler)) {
	v.line.Store(nil)
	if does != nil {
		v.line.Store(&does)
	}
}

func (m *market) vault(name string) *testVault {
	return m.vaultAt(name, "http://localhost:%d/", newServer)
}

// vaultAt starts a vault whose endpoint is address, with the port filled in.
func (m *market) vaultAt(name, address string, serve func(http.Handler) *httptest.Server) *testVault {
	v := new(testVault)
	server := serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var pass http.Handler = v.gate.Load()
		if v.earlier.Load() {
			pass = asEarlierGate(pass)
		}
		if does := v.line.Load(); does != nil {
			(*does)(w, r, pass)
			return
		}
		pass.ServeHTTP(w, r)
	}))
	m.t.Cleanup(server.Close)
	v.url = fmt.Sprintf(address, server.Listener.Addr().(*net.TCPAddr).Port)
	by := m.organisation(name, "--role", "provider", "--endpoint", v.url)
	trust, err := resolver.Pinned([]byte(m.office.must("trust")+"\n"), m.address)
	m.check(err)
	v.id, m.vaults[by.ID] = string(by.ID), v
	v.config = gate.Config{Provider: by.ID, Key: by.Key, Trust: trust, Resolver: resolver.Options{Timeout: patience},
		Limits: gate.Limits{LookupsPerSecond: -1}}
	m.newStores(v)
	m.start(v)
	return v
}

func (m *market) newStores(v *testVault) {
	rows, err := boltdb.Open(filepath.Join(m.t.TempDir(), "rows"))
	m.check(err)
	blobs, err := dir.Open(m.t.TempDir())
	m.check(err)
	m.t.Cleanup(func() { rows.Close(); blobs.Close() })
	v.config.Rows, v.config.Blobs = rows, blobs
}

func (m *market) start(v *testVault) {
	g, err := gate.New(m.t.Context(), v.config)
	m.check(err)
	m.t.Cleanup(func() { g.Close() })
	v.gate.Store(g)
}

// alice returns a holder who keeps purchases/2026.json at v. Her sheet is in the file "sheet".
func (m *market) alice(v *testVault) (p *person, id string) {
	p = newPerson(m.t, m.address)
	id = p.must("wallet", "init", "--sheet", p.file("sheet"))
	p.must("vault", "add", "purchases", "--class", purchases, "--provider", v.id)
	p.put("purchases/2026.json", "shoes")
	return p, id
}

func (p *person) put(name, content string) {
	p.t.Helper()
	if err := os.WriteFile(p.file("upload"), []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.must("vault", "put", name, p.file("upload"))
}

// fails runs a command, and expects an exit code and a text in its messages.
func (p *person) fails(code int, text string, args ...string) {
	p.t.Helper()
	if got, _, stderr := p.types(p.t.Context(), args...); got != code || !strings.Contains(stderr, text) {
		p.t.Errorf("dcann %.80s: exit code %d, %s: expected %d and %q", args, got, stderr, code, text)
	}
}

// prints runs a command, and expects its output.
func (p *person) prints(want string, args ...string) {
	p.t.Helper()
	if got := p.must(args...); got != want {
		p.t.Errorf("dcann %v printed %q: expected %q", args, got, want)
	}
}

// hasGrants expects the statuses of all her grants, in the order of the alphabet.
func (p *person) hasGrants(want ...string) {
	p.t.Helper()
	_, stdout, stderr := p.types(p.t.Context(), "grant", "list", "--all", "-o", "json")
	var list []holder.Grant
	if err := json.Unmarshal([]byte(stdout), &list); err != nil {
		p.t.Fatal(err, stderr)
	}
	var got []string
	for _, g := range list {
		got = append(got, g.Status)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		p.t.Errorf("her grants are %v: expected %v. %s", got, want, stderr)
	}
}

// request returns a link of the shop. change may edit what it asks, and who signs.
func (m *market) request(change ...func(*grant.Ask, *grant.Signer)) string {
	m.asked++
	by, ask := m.shop, grant.Ask{Life: 90, RedirectURI: "https://shop.example/back", State: "s", Nonce: fmt.Sprint(m.asked),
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

// given is where the shop has a grant.
type given struct {
	provider registry.ID
	name     grant.Name
}

func (m *market) approve(p *person, flags ...string) given {
	m.t.Helper()
	back, err := url.Parse(p.must(append([]string{"grant", "approve", "--yes", m.request()}, flags...)...))
	m.check(err)
	return given{registry.ID(back.Query().Get("provider")), grant.Name(back.Query().Get("grant"))}
}

// reads expects what the shop gets for 2026.json: its content, or the reason of a refusal. It follows successors.
func (m *market) reads(g given, want string) {
	m.t.Helper()
	ctx := m.t.Context()
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: m.vaults[g.provider].url}}}
	at, err := vault.Discover(ctx, g.provider, record, http.DefaultTransport)
	m.check(err)
	s := at.As(m.shop, vault.ScopeOf(g.name))
	token, err := s.Token(ctx)
	if e, ok := err.(*grant.Error); ok && e.Reason == grant.Replaced {
		m.reads(given{e.Provider, e.Successor}, want)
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
