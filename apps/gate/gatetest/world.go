// Package gatetest sets the scene for tests of gates and their clients: a registry with real proofs, passports,
// companies, and real gates, on loopback or in memory. Its clock can be put forward, and its registry can fail or
// lie, which no node can be made to do. The tests of cmd/dcann/clitest use real nodes instead.
package gatetest

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// Terms of the vocabulary. A Company is accredited for Purpose with Purchases and Interest.
const (
	Purchases = dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"
	Interest  = dpv.PersonalDataPrefix + "Interest"
	Health    = dpv.PersonalDataPrefix + "Health"
	Purpose   = dpv.PurposePrefix + "ServicePersonalisation"
)

// World is one country with its clock. Only Now and Lookups are safe for concurrent use.
type World struct {
	T         testing.TB
	Trust     resolver.Trust
	Transport *http.Transport // for clients of gates

	public bool // see Public

	TrustFile, Node string // the content and the URL from which another process makes the same Trust

	ahead    atomic.Int64
	underWay underWay
	inBubble bool
	readings atomic.Int64 // of the clock
	vaults   sync.Map     // from localhost:PORT to the address of the listener

	mu       sync.Mutex
	registry *rogue.Registry
	sealed   time.Time // when view was made
	view     rogue.View
	faults   map[registry.ID]http.HandlerFunc
	lookups  map[registry.ID]int
}

// New returns a world on loopback that ends with the test.
func New(t testing.TB) *World {
	return newWorld(t, false)
}

// InBubble is New for a test in a synctest bubble. Its servers are in memory, so only Transport reaches them. No timeout
// and no background work of a gate then depends on the machine's speed or on the date.
func InBubble(t testing.TB) *World {
	w := newWorld(t, true)
	w.Transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if found, ok := w.vaults.Load(address); ok {
			address = found.(string)
		}
		return memnet.Dial(ctx, network, address)
	}
	return w
}

func newWorld(t testing.TB, inBubble bool) *World {
	w := &World{T: t, inBubble: inBubble, registry: rogue.New(),
		Transport: &http.Transport{MaxIdleConnsPerHost: 128, ExpectContinueTimeout: time.Minute},
		faults:    map[registry.ID]http.HandlerFunc{}, lookups: map[registry.ID]int{}}
	node := w.Server(http.HandlerFunc(w.answer))
	t.Cleanup(w.Transport.CloseIdleConnections)
	w.TrustFile = "log " + w.registry.Key() + "\nquorum none\n"
	w.Node = node.URL
	w.Trust = rogue.Must(resolver.Pinned([]byte(w.TrustFile), w.Node))
	w.seal()
	return w
}

// AddNode starts another node of the registry, and returns its URL. Trust does not list it.
func (w *World) AddNode() string { return w.Server(http.HandlerFunc(w.answer)).URL }

// Server lets h answer in this world for the rest of the test.
func (w *World) Server(h http.Handler) *httptest.Server {
	if w.inBubble {
		return memnet.Serve(w.T, h)
	}
	server := httptest.NewServer(h)
	w.T.Cleanup(server.Close)
	return server
}

// settle waits, in a bubble, until the gates' background work has nothing to do.
func (w *World) settle() {
	if w.inBubble {
		synctest.Wait()
	}
}

// resolving returns the options for a resolver in this world.
func (w *World) resolving() resolver.Options {
	o := resolver.Options{Now: w.Now, Timeout: time.Minute}
	if w.inBubble {
		o.Transport = memnet.Transport()
	}
	return o
}

func (w *World) answer(to http.ResponseWriter, r *http.Request) {
	id, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/records/"), "/")
	if r.URL.Path == wire.PathEvents {
		id = string(Events)
	}

	w.mu.Lock()
	w.lookups[registry.ID(id)]++
	if !w.inBubble && time.Since(w.sealed) > time.Minute { // as a real registry does, or a slow test gets stale proofs
		w.seal()
	}
	view := w.view
	fault := w.faults[registry.ID(id)]
	w.mu.Unlock()

	if fault != nil {
		fault(to, r)
		return
	}
	view.ServeHTTP(to, r)
}

// publish changes the registry, and seals it.
func (w *World) publish(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	w.seal()
}

func (w *World) seal() {
	w.view = w.registry.Seal()
	w.sealed = time.Now()
}

// Now is the clock of the registry and of all gates.
func (w *World) Now() time.Time {
	now := time.Now().Add(time.Duration(w.ahead.Load()))
	if w.inBubble { // whose clock stands still during work, while a gate orders its rows by the microsecond
		now = now.Add(time.Duration(w.readings.Add(1)) * time.Microsecond)
	}
	return now
}

// Pass puts the clock forward, between two look-ups of the gates.
func (w *World) Pass(d time.Duration) {
	w.settle()
	w.check(w.underWay.between(func() {
		w.publish(func() { w.registry.Skew = time.Duration(w.ahead.Add(int64(d))) })
	}))
}

// Refresh lets so much time pass that gates ask the registry again.
func (w *World) Refresh() { w.Pass(resolver.DefaultRefresh + time.Second) }

// Resolver returns a new resolver for a client.
func (w *World) Resolver() *resolver.Resolver {
	o := w.resolving()
	o.Refresh = -1
	r := resolver.New(w.Trust, o)
	w.T.Cleanup(r.Close)
	return r
}

// Events stands for the registry's events in Fail. The registry serves none by itself.
const Events registry.ID = "events"

// Fail makes the registry answer for one record with a fault. nil ends that.
func (w *World) Fail(id registry.ID, fault http.HandlerFunc) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults[id] = fault
}

// Lagging returns the fault of a node that stays at the registry's present state. With catchesUp, it answers a linearizable
// read from the newest state.
func (w *World) Lagging(catchesUp bool) http.HandlerFunc {
	newest := func() http.Handler {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.view
	}

	old := newest()
	return func(to http.ResponseWriter, r *http.Request) {
		if catchesUp && r.FormValue(wire.ParamConsistency) == string(wire.Linearizable) {
			newest().ServeHTTP(to, r)
			return
		}
		old.ServeHTTP(to, r)
	}
}

// Down is the fault of a registry that cannot be reached.
func Down(w http.ResponseWriter, _ *http.Request) { rogue.Refuse(w, registry.Unavailable) }

// Lying is the fault of a registry that says without proof that a record does not exist.
func Lying(w http.ResponseWriter, _ *http.Request) { rogue.Refuse(w, registry.NotFound) }

// Lookups returns how often the registry was asked for a record.
func (w *World) Lookups(id registry.ID) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lookups[id]
}

// Record is a record in the registry. Edit it, and call Update.
type Record struct {
	registry.Record
	ID registry.ID
	w  *World
}

// create publishes a record with its first key, which also makes its identifier unique.
func (w *World) create(content registry.Record, keyID string, use registry.Use) (*Record, grant.Signer) {
	r := &Record{Record: content, w: w}
	key := testkit.Key()
	r.Keys = []registry.Key{{ID: keyID, Key: key.Public().Multikey(), Use: []registry.Use{use}}}
	w.publish(func() { r.ID = w.registry.Create(&r.Record) })
	return r, grant.Signer{ID: r.ID, KeyID: keyID, Key: key}
}

// Update publishes the record as it is now.
func (r *Record) Update() {
	r.w.publish(func() { r.w.registry.Change(r.ID, &r.Record) })
}

// Deactivate deactivates the record.
func (r *Record) Deactivate() {
	r.w.publish(func() { r.w.registry.Change(r.ID, nil) })
}

// Accredit gives an organisation a status.
func (r *Record) Accredit(status registry.OrgStatus, epoch uint64) {
	r.w.publish(func() { r.w.registry.Accredit(r.ID, status, epoch) })
}

// AddKey lists a new key, and publishes that.
func (r *Record) AddKey(id string, use registry.Use, alg jws.Algorithm) grant.Signer {
	key := testkit.KeyOf(alg)
	r.Keys = append(r.Keys, registry.Key{ID: id, Key: key.Public().Multikey(), Use: []registry.Use{use}})
	r.Update()
	return grant.Signer{ID: r.ID, KeyID: id, Key: key}
}

// Organisation is an accredited company or provider with a sign key.
type Organisation struct {
	*Record
	Signer grant.Signer
}

func (w *World) organisation(content registry.Record) Organisation {
	content.Kind = registry.Organisation
	content.Jurisdiction = rogue.Country
	var o Organisation
	o.Record, o.Signer = w.create(content, "sign-1", registry.UseSign)
	o.Accredit(registry.OrgActive, 1)
	return o
}

// Company returns a recipient with the domain shop.example. Its use has these bounds, which may be nil.
func (w *World) Company(most *registry.Bounds) Organisation { return w.CompanyAt("shop.example", most) }

// CompanyAt is Company with another domain. Gates send their notices to localhost:PORT.
func (w *World) CompanyAt(domain string, most *registry.Bounds) Organisation {
	return w.organisation(registry.Record{Name: "Shop", Domain: domain, Roles: []registry.Role{registry.RoleRecipient},
		Uses: []registry.Purpose{{Purpose: []string{Purpose}, Class: []string{Purchases, Interest}, Max: most}}})
}

// CompanyNamed returns a recipient like Company's, with another name. This registry cannot rename an organisation.
func (w *World) CompanyNamed(name string) Organisation {
	return w.organisation(registry.Record{Name: name, Domain: "shop.example", Roles: []registry.Role{registry.RoleRecipient},
		Uses: []registry.Purpose{{Purpose: []string{Purpose}, Class: []string{Purchases}}}})
}

// Provider returns a provider with this endpoint, and no gate.
func (w *World) Provider(endpoint string) Organisation {
	if w.public {
		endpoint = strings.Replace(endpoint, "http://", "https://", 1)
	}
	return w.organisation(registry.Record{Name: "Vault", Roles: []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: endpoint}}})
}

// Attestor returns an attestor with this domain, and no server.
func (w *World) Attestor(domain string) Organisation {
	return w.organisation(registry.Record{Name: "Telecom", Domain: domain, Roles: []registry.Role{registry.RoleAttestor}})
}

// Attest returns an attestation of the mobile number +33612345678, for 30 days from now.
func (o Organisation) Attest(p Passport) *grant.Attestation {
	now := o.w.Now().Unix()
	return rogue.Must(grant.Attested{Sub: p.ID, Kind: grant.LinkMobile, Assurance: grant.AssuranceSubstantial, Iat: now,
		Exp: now + 30*86400, Claims: map[string]any{"phone_number": "+33612345678"}}.Sign(o.Signer))
}

// Passport is a passport with the keys grant-1 and auth-1.
type Passport struct {
	*Record
	Grant, Auth grant.Signer
}

// Passport returns a new one.
func (w *World) Passport() Passport {
	var p Passport
	p.Record, p.Grant = w.create(registry.Record{Kind: registry.Passport}, "grant-1", registry.UseGrant)
	p.Auth = p.AddKey("auth-1", registry.UseAuth, jws.Ed25519)
	return p
}

// check ends the test after an error.
func (w *World) check(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}
