// Package gatetest provides fixtures for tests of gates and their clients: a registry with real proofs, passports, companies, and
// real gates, on loopback or in memory. The registry is a fake, so a test can advance its clock, and make it fail or lie. The
// tests in cmd/dcann/clitest use real nodes instead.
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

// Data Privacy Vocabulary (DPV) terms for tests. World.NewCompany is accredited for Purpose, with the classes Purchases and
// Interest.
const (
	Purchases = dpv.PersonalDataPrefix + "PurchasesAndSpendingHabit"
	Interest  = dpv.PersonalDataPrefix + "Interest"
	Health    = dpv.PersonalDataPrefix + "Health"
	Purpose   = dpv.PurposePrefix + "ServicePersonalisation"
)

// World is a test environment with one country's registry and an adjustable clock. Only Now and LookupCount are safe for
// concurrent use.
type World struct {
	T         testing.TB
	Trust     resolver.Trust
	Transport *http.Transport // the transport that clients use to reach the gates

	public bool // see NewWithHTTPS

	// TrustFile is the trust file's text, and Node is the node's URL. Another process can rebuild Trust from them.
	TrustFile, Node string

	ahead    atomic.Int64
	underWay underWay
	inBubble bool
	readings atomic.Int64 // the number of calls to Now
	vaults   sync.Map     // maps a vault's host:port to its listener's address

	mu       sync.Mutex
	registry *rogue.Registry
	sealed   time.Time // when the view field was last built
	view     rogue.Snapshot
	faults   map[registry.ID]http.HandlerFunc
	lookups  map[registry.ID]int
}

// New returns a world whose servers listen on loopback, and stop when the test ends.
func New(t testing.TB) *World {
	return newWorld(t, false)
}

// NewForSynctest is like New, for a test in a synctest bubble. Its servers are in memory, so only Transport reaches them. A
// gate's timeouts and background work then depend neither on the machine's speed nor on the date.
func NewForSynctest(t testing.TB) *World {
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
	node := w.StartServer(http.HandlerFunc(w.answer))
	t.Cleanup(w.Transport.CloseIdleConnections)
	w.TrustFile = "log " + w.registry.VerifierKey() + "\nquorum none\n"
	w.Node = node.URL
	w.Trust = rogue.Must(resolver.Pinned([]byte(w.TrustFile), w.Node))
	w.seal()
	return w
}

// StartRegistryNode starts another node of the registry, and returns its URL. Trust does not list it.
func (w *World) StartRegistryNode() string { return w.StartServer(http.HandlerFunc(w.answer)).URL }

// StartServer starts an HTTP server for h in this world, which runs until the test ends.
func (w *World) StartServer(h http.Handler) *httptest.Server {
	if w.inBubble {
		return memnet.Serve(w.T, h)
	}
	server := httptest.NewServer(h)
	w.T.Cleanup(server.Close)
	return server
}

// settle waits until the gates' background goroutines are idle. Outside a synctest bubble it does nothing.
func (w *World) settle() {
	if w.inBubble {
		synctest.Wait()
	}
}

func (w *World) resolverOptions() resolver.Options {
	o := resolver.Options{Now: w.Now, Timeout: time.Minute}
	if w.inBubble {
		o.Transport = memnet.Transport()
	}
	return o
}

func (w *World) answer(to http.ResponseWriter, r *http.Request) {
	id, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/records/"), "/")
	if r.URL.Path == wire.PathEvents {
		id = string(EventStreamPlaceholderID)
	}

	w.mu.Lock()
	w.lookups[registry.ID(id)]++
	// Like a real registry, publish new seals periodically. Otherwise slow tests would get stale proofs.
	if !w.inBubble && time.Since(w.sealed) > time.Minute {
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

// publish applies a change to the registry, and publishes the new state.
func (w *World) publish(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	w.seal()
}

func (w *World) seal() {
	w.view = w.registry.SealAndSnapshot()
	w.sealed = time.Now()
}

// Now returns the current time of the registry and of all gates.
func (w *World) Now() time.Time {
	now := time.Now().Add(time.Duration(w.ahead.Load()))
	// Add a microsecond for each call. A gate orders rows by their timestamps, but synctest's clock stops while code runs.
	if w.inBubble {
		now = now.Add(time.Duration(w.readings.Add(1)) * time.Microsecond)
	}
	return now
}

// AdvanceClock moves the clock forward by d. It first waits until no gate has a registry lookup in flight.
func (w *World) AdvanceClock(d time.Duration) {
	w.settle()
	w.check(w.underWay.between(func() {
		w.publish(func() { w.registry.Skew = time.Duration(w.ahead.Add(int64(d))) })
	}))
}

// ExpireCaches advances the clock just far enough that gates refresh their cached records from the registry.
func (w *World) ExpireCaches() { w.AdvanceClock(resolver.DefaultRefresh + time.Second) }

// NewResolver returns a new resolver for a client.
func (w *World) NewResolver() *resolver.Resolver {
	o := w.resolverOptions()
	o.Refresh = -1
	r := resolver.New(w.Trust, o)
	w.T.Cleanup(r.Close)
	return r
}

// EventStreamPlaceholderID is a placeholder record ID. Pass it to SetLookupFault to install a handler for the event stream, which
// the fake registry otherwise lacks.
const EventStreamPlaceholderID registry.ID = "events"

// SetLookupFault makes the given handler serve the registry's lookups of one record. A nil handler restores normal responses.
func (w *World) SetLookupFault(recordID registry.ID, fault http.HandlerFunc) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults[recordID] = fault
}

// LaggingNodeFault returns a fault for SetLookupFault that imitates a node that has fallen behind: it keeps serving the state
// from the time of this call. If servesFreshReads is set, linearizable reads get the newest state.
func (w *World) LaggingNodeFault(servesFreshReads bool) http.HandlerFunc {
	newest := func() http.Handler {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.view
	}

	old := newest()
	return func(to http.ResponseWriter, r *http.Request) {
		if servesFreshReads && r.FormValue(wire.ParamConsistency) == string(wire.Linearizable) {
			newest().ServeHTTP(to, r)
			return
		}
		old.ServeHTTP(to, r)
	}
}

// RespondUnavailable is a fault for World.SetLookupFault: the registry reports that it is unavailable.
func RespondUnavailable(w http.ResponseWriter, _ *http.Request) {
	rogue.WriteProblem(w, registry.Unavailable)
}

// RespondNotFoundWithoutProof is a fault for World.SetLookupFault: the registry claims, without proof, that the record does not exist.
func RespondNotFoundWithoutProof(w http.ResponseWriter, _ *http.Request) {
	rogue.WriteProblem(w, registry.NotFound)
}

// LookupCount returns how many requests the registry has received for a record.
func (w *World) LookupCount(recordID registry.ID) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lookups[recordID]
}

// Record is a record in the registry. Edit it, and call PublishChanges.
type Record struct {
	registry.Record
	ID registry.ID
	w  *World
}

// The method create publishes a new record with one generated key. The key also makes the record's identifier unique.
func (w *World) create(content registry.Record, keyID string, use registry.Use) (*Record, grant.Signer) {
	r := &Record{Record: content, w: w}
	key := testkit.Key()
	r.Keys = []registry.Key{{ID: keyID, Key: key.Public().Multikey(), Use: []registry.Use{use}}}
	w.publish(func() { r.ID = w.registry.CreateRecord(&r.Record) })
	return r, grant.Signer{ID: r.ID, KeyID: keyID, Key: key}
}

// PublishChanges publishes the record as it is now.
func (r *Record) PublishChanges() {
	r.w.publish(func() { r.w.registry.UpdateOrDeactivate(r.ID, &r.Record) })
}

// Deactivate publishes the record's deactivation.
func (r *Record) Deactivate() {
	r.w.publish(func() { r.w.registry.UpdateOrDeactivate(r.ID, nil) })
}

// PublishAccreditation publishes an organisation's accreditation status and epoch.
func (r *Record) PublishAccreditation(status registry.OrgStatus, epoch uint64) {
	r.w.publish(func() { r.w.registry.SetOrgStatus(r.ID, status, epoch) })
}

// AddKey generates a key, adds it to the record, and publishes the record.
func (r *Record) AddKey(keyID string, use registry.Use, alg jws.Algorithm) grant.Signer {
	key := testkit.NewKeyWithAlgorithm(alg)
	r.Keys = append(r.Keys, registry.Key{ID: keyID, Key: key.Public().Multikey(), Use: []registry.Use{use}})
	r.PublishChanges()
	return grant.Signer{ID: r.ID, KeyID: keyID, Key: key}
}

// Organisation is an accredited company or provider with a signing key.
type Organisation struct {
	*Record
	Signer grant.Signer
}

func (w *World) organisation(content registry.Record) Organisation {
	content.Kind = registry.Organisation
	content.Jurisdiction = rogue.DefaultCountry
	var o Organisation
	o.Record, o.Signer = w.create(content, "sign-1", registry.UseSign)
	o.PublishAccreditation(registry.OrgActive, 1)
	return o
}

// NewCompany registers a company with the domain shop.example. The optional bounds limit the use for which it is accredited.
func (w *World) NewCompany(maxBounds *registry.Bounds) Organisation {
	return w.NewCompanyWithDomain("shop.example", maxBounds)
}

// NewCompanyWithDomain is like NewCompany, with the given domain. Use localhost:PORT for a company that must receive gates'
// notices.
func (w *World) NewCompanyWithDomain(domain string, maxBounds *registry.Bounds) Organisation {
	return w.organisation(registry.Record{Name: "Shop", Domain: domain, Roles: []registry.Role{registry.RoleRecipient},
		Uses: []registry.Purpose{{Purpose: []string{Purpose}, Class: []string{Purchases, Interest}, Max: maxBounds}}})
}

// NewCompanyWithName registers a company with the given name. A test cannot set the name later, because the fake registry cannot
// rename an organisation.
func (w *World) NewCompanyWithName(name string) Organisation {
	return w.organisation(registry.Record{Name: name, Domain: "shop.example", Roles: []registry.Role{registry.RoleRecipient},
		Uses: []registry.Purpose{{Purpose: []string{Purpose}, Class: []string{Purchases}}}})
}

// NewProvider registers a provider with this endpoint. It starts no gate.
func (w *World) NewProvider(endpoint string) Organisation {
	if w.public {
		endpoint = strings.Replace(endpoint, "http://", "https://", 1)
	}
	return w.organisation(registry.Record{Name: "Vault", Roles: []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: endpoint}}})
}

// NewAttestor registers an attestor with this domain. It starts no server.
func (w *World) NewAttestor(domain string) Organisation {
	return w.organisation(registry.Record{Name: "Telecom", Domain: domain, Roles: []registry.Role{registry.RoleAttestor}})
}

// AttestMobileNumber returns an attestation of the mobile number +33612345678, for 30 days from now.
func (o Organisation) AttestMobileNumber(p Passport) *grant.Attestation {
	now := o.w.Now().Unix()
	return rogue.Must(grant.Attested{Sub: p.ID, Kind: grant.LinkMobile, Assurance: grant.AssuranceSubstantial, Iat: now,
		Exp: now + 30*86400, Claims: map[string]any{"phone_number": "+33612345678"}}.Sign(o.Signer))
}

// Passport is a passport with the keys grant-1 and auth-1.
type Passport struct {
	*Record
	Grant, Auth grant.Signer
}

// NewPassport registers a new passport.
func (w *World) NewPassport() Passport {
	var p Passport
	p.Record, p.Grant = w.create(registry.Record{Kind: registry.Passport}, "grant-1", registry.UseGrant)
	p.Auth = p.AddKey("auth-1", registry.UseAuth, jws.Ed25519)
	return p
}

func (w *World) check(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}
