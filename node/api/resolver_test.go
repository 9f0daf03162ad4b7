package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

// twoCountries is two registries that trust each other, and a resolver for both.
type twoCountries struct {
	home, abroad, resolver *fixture
	resolverAPI            *resolverserver.API
	trust                  atomic.Pointer[proof.Trust]
	failure                atomic.Value                     // holds the resolver.Kind with which home-country lookups fail
	ahead                  atomic.Int64                     // how far the resolver's clock is ahead, in nanoseconds
	homeSuspended          atomic.Bool                      // if set, the resolver searches the other countries
	firstSearched          atomic.Pointer[registry.Country] // the first country searched while homeSuspended is set
	delay                  atomic.Int64                     // delay of each lookup, in nanoseconds
	paused                 atomic.Bool                      // if set, neither country can publish a checkpoint
}

// Registry tells the resolver where a country's nodes are, and injects the chosen failure.
func (b *twoCountries) Registry(_ context.Context, c registry.Country) (resolver.Registry, error) {
	time.Sleep(time.Duration(b.delay.Load()))
	r := resolver.Registry{Nodes: []string{b.home.url}, Signers: b.trust.Load()}
	if c != country && b.homeSuspended.Load() {
		b.firstSearched.CompareAndSwap(nil, &c)
	}

	switch kind, _ := b.failure.Load().(resolver.Kind); {
	case c == "xb":
		r.Nodes[0] = b.abroad.url
	case c == "xc" && b.homeSuspended.Load():
		return r, &resolver.Error{Kind: resolver.Unreachable}
	case c != country:
		return r, &resolver.Error{Kind: resolver.Untrusted, Detail: "no such country"}
	case kind == resolver.Unreachable:
		r.Nodes = nil
	case kind == resolver.Unverifiable:
		r.Nodes[0] = b.abroad.url
	case kind != "":
		return r, &resolver.Error{Kind: kind, Detail: "so the zone says"}
	}
	return r, nil
}

// Remaining implements resolver.Federation.
func (b *twoCountries) Remaining(registry.Country) []registry.Country {
	if !b.homeSuspended.Load() {
		return nil
	}
	return []registry.Country{"xb", "xc"}
}

// These constants copy two limits of the resolver, so that the tests can exceed the limits.
const (
	missBurstSeconds = 120 // the allowed burst of cache misses, as a multiple of MissesPerSecond
	countryFetches   = 16  // the maximum concurrent lookups per batch and country
)

// noMissLimit lets a client make any number of lookups that miss the resolver's cache.
const noMissLimit = -1

// newTwoCountries starts both registries and the resolver. The argument "misses" is the resolver's MissesPerSecond. The home
// country is zz, and the one abroad is xb.
func newTwoCountries(t *testing.T, misses int) *twoCountries {
	const backoff = false
	return startTwoCountries(t, misses, backoff)
}

func startTwoCountries(t *testing.T, misses int, backoff bool, follow ...registry.Country) *twoCountries {
	b, lines := new(twoCountries), "quorum none\n"
	for code, slot := range map[registry.Country]**fixture{country: &b.home, "xb": &b.abroad} {
		key := testkit.Key()
		lines += "log " + rogue.Must(proof.VerifierKey("registry.example/"+string(code), key.Public())) + "\n"
		*slot = newFixture(t, fixtureOptions{signer: pausableSigner{key, &b.paused},
			policy: func(p *registry.Policy) { p.Country, p.RecoveryWindow = code, 1 },
			zone:   func(registry.Country) (*proof.Trust, error) { return b.trust.Load(), nil },
			api: func(c *Config) {
				c.Endpoints = func(of registry.Country) []string {
					r, _ := b.Registry(t.Context(), of)
					return r.Nodes
				}
			}})
	}

	b.trust.Store(rogue.Must(proof.ParseTrust([]byte(lines))))
	r := resolver.New(b, resolver.Options{MaxStale: time.Hour, Backoff: backoff, Follow: follow, Transport: memnet.Transport(),
		Now: func() time.Time { return time.Now().Add(time.Duration(b.ahead.Load())) }})
	t.Cleanup(r.Close)

	b.resolver = &fixture{TB: t, log: new(syncBuffer)}
	b.resolverAPI = rogue.Must(resolverserver.NewAPI(lookup.Config{LimitLoopback: true},
		resolverserver.APIConfig{Resolver: r, MissesPerSecond: misses, FollowsLogs: follow != nil},
		slog.New(slog.NewTextHandler(b.resolver.log, nil))))
	b.resolver.Server = &Server{Server: b.resolverAPI.Server}
	b.resolver.serve(nil)
	return b
}

// askResolver waits until both logs are published, sends a request to the resolver, and checks the response against openapi.yaml.
// If ids are given, it POSTs them as a batch.
func (b *twoCountries) askResolver(t *testing.T, path string, ids ...registry.ID) answer {
	t.Helper()
	for _, f := range []*fixture{b.home, b.abroad} {
		f.writes.awaitPublished(t.Context(), f.store.NextLogPosition())
	}

	method, body := http.MethodGet, []byte(nil)
	if ids != nil {
		method = http.MethodPost
		body = rogue.Must(wire.Encode(ids))
	}

	a := rogue.Must(b.resolver.exchange(method, path, body, http.Header{"Content-Type": lookup.ValueJSON}))
	c := mustLoadContract(t)
	// A resolver omits the headers that only nodes send. Add them, so that the response matches openapi.yaml.
	for _, name := range nodeOnlyHeaders {
		_, listed := c.find(method, a.Request.URL.EscapedPath()).responses[a.StatusCode].headers[name]
		if listed && a.Header.Get(name) == "" {
			a.Header.Set(name, "0")
		}
	}

	if err := c.check(a); err != nil {
		t.Errorf("%s: the response violates openapi.yaml: %v\n%s", path, err, a.body)
	}
	return a
}

// serverSpecificFields matches the members in which the responses of a node and a resolver may differ.
var serverSpecificFields = regexp.MustCompile(`,"(proof|proved)":\{[^}]*\}|,"position":\d+|,"(since|finalAt)":"[^"]*"`)

// A resolver returns the same response as a node for a passport, a provider, a deactivated record and an unknown ID. Only
// serverSpecificFields and the body of a 404 may differ.
func TestResolverResponsesMatchNode(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, d := b.home.passportWithProvider("https://a.example/", "https://b.example/")
		bob, _, _ := b.home.passportWithProvider("https://c.example/")
		alice.update(func(r *registry.Record) { r.Keys = nil })
		vault.update(func(r *registry.Record) { r.Endpoints[0].URL += "new/" })
		bob.deactivate()

		for _, id := range []registry.ID{alice.id, vault.id, bob.id, registry.NewID(country, registry.OpIDOf([32]byte{1}))} {
			paths := []string{wire.RecordPath(id)}

			// The request without options is sent three times, so that a cached response is compared too.
			for _, rest := range []string{"", "", "", "?noCache=true", "?versionId=" + string(id.Create()),
				"?versionId=" + string(bob.head),
				"?versionTime=2001-01-01T00:00:00Z", "?versionTime=2101-01-01T00:00:00Z",
				"?service=" + d.Strand.ID + "&relativeRef=x",
				"%23" + d.Strand.ID, "%23nothing"} {
				paths = append(paths, wire.PathIdentifiers+string(id)+rest)
			}
			for _, path := range paths {
				got := b.askResolver(t, path)
				want := b.home.get(path)
				if got.StatusCode != want.StatusCode || got.Header.Get("Location") != want.Header.Get("Location") ||
					got.StatusCode != http.StatusNotFound &&
						!bytes.Equal(serverSpecificFields.ReplaceAll(got.body, nil), serverSpecificFields.ReplaceAll(want.body, nil)) {
					t.Errorf("%s: got %d %s, want %d %s", path, got.StatusCode, got.body, want.StatusCode, want.body)
				}
			}
		}
	})
}

// The resolver stops serving a cached response once it learns that the record has changed or that its country has failed.
func TestResolverCacheDropsOutdatedResponses(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, d := b.home.passportWithProvider("https://a.example/")
		path := wire.RecordPath(alice.id)

		// The function "warm" clears any injected failure, and repeats the lookup until the passport's response is cached.
		warm := func() {
			b.failure.Store(resolver.Kind(""))
			testkit.Eventually(t, "the rendered answer is kept", func() bool {
				before := b.resolver.cacheHits()
				b.askResolver(t, path).want(t, http.StatusOK)
				return b.resolver.cacheHits() > before
			})
		}

		// The provider changes its endpoint.
		warm()
		vault.update(func(r *registry.Record) { r.Endpoints[0].URL += "new/" })
		b.askResolver(t, wire.RecordPath(vault.id))
		if !bytes.Contains(b.askResolver(t, path).body, []byte("/new/")) {
			t.Error("the resolver serves the old endpoint after it has seen the provider's new one")
		}

		// The federation reports the country as suspended or stale.
		for kind, want := range map[resolver.Kind]registry.Kind{
			resolver.Suspended: registry.Suspended,
			resolver.Stale:     registry.Stale,
		} {
			warm()
			b.failure.Store(kind)
			b.askResolver(t, path).problem(t, want)
		}

		// While the country is unreachable, the cached response is served and marked as stale. The fixture's MaxStale is an hour.
		warm()
		b.failure.Store(resolver.Unreachable)
		b.ahead.Store(int64(30 * time.Minute))
		for _, path := range []string{path, path, path,
			wire.PathIdentifiers + string(alice.id) + "?service=" + d.Strand.ID + "&relativeRef=x"} {
			if a := b.askResolver(t, path); a.StatusCode >= 400 || a.Header.Get(wire.HeaderStale) != "true" {
				t.Errorf("%s: got %d %v, want a stale answer", path, a.StatusCode, a.Header)
			}
		}

		b.askResolver(t, path+"?consistency=linearizable").problem(t, registry.Unavailable)

		// After a response fails verification, the resolver stops serving the stale copy.
		b.failure.Store(resolver.Unverifiable)
		b.askResolver(t, path).problem(t, registry.Unverifiable)
		b.failure.Store(resolver.Unreachable)
		b.askResolver(t, path).problem(t, registry.Unavailable)

		// A resolver refuses min_index, unknown countries, and the routes that only nodes serve.
		b.askResolver(t, path+"?min_index=3").problem(t, registry.Invalid)
		b.askResolver(t, wire.RecordPath(registry.NewID("xq", alice.id.Create()))).problem(t, registry.Misdirected)
		a := rogue.Must(b.resolver.exchange(http.MethodGet, path+wire.SuffixOperations, nil, nil))
		if !bytes.Contains(a.body, []byte("use a registry node")) {
			t.Errorf("a route that only nodes serve: got %s, want the advice to use a node", a.body)
		}
		for _, wrong := range [][2]string{{http.MethodPost, path}, {http.MethodPut, path + "/jwks"}, {http.MethodGet, wire.PathResolve}} {
			a := rogue.Must(b.resolver.exchange(wrong[0], wrong[1], nil, nil))
			if allow := a.Header.Get("Allow"); a.StatusCode != http.StatusMethodNotAllowed || allow == "" || strings.Contains(allow, wrong[0]) {
				t.Errorf("%s: got %d with Allow %q, want 405 with the right methods", wrong, a.StatusCode, allow)
			}
		}
		if log := b.resolver.log.String(); strings.Contains(log, "did:") {
			t.Errorf("the log names a record: %s", log)
		}
	})
}

// The passport moves abroad while its provider stays at home, and then the home country fails. Dereferencing the strand's service
// must report the failure. The DID document still resolves, and is marked as incomplete.
func TestDereferencingFailsIfProviderRegistryIsUnavailable(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _, d := b.home.passportWithProvider("https://a.example/")
		b.move(t, alice, d)
		path := wire.PathIdentifiers + string(alice.id)
		b.askResolver(t, path).want(t, http.StatusOK)

		for kind, want := range map[resolver.Kind]registry.Kind{
			resolver.Unreachable:  registry.Unavailable,
			resolver.Suspended:    registry.Suspended,
			resolver.Unverifiable: registry.Unverifiable,
		} {
			b.failure.Store(kind)
			b.askResolver(t, path+"?noCache=true&service="+d.Strand.ID+"&relativeRef=x").problem(t, want)
			b.askResolver(t, path+"%23"+d.Strand.ID+"?noCache=true").problem(t, want)
			b.askResolver(t, path+"?noCache=true&service=another&relativeRef=x").want(t, http.StatusNotFound)
			a := b.askResolver(t, path+"?noCache=true").want(t, http.StatusOK)
			why := "country-" + string(kind)
			if a.Header.Get(wire.HeaderIncomplete) != why || !bytes.Contains(a.body, []byte(`"incomplete":"`+why)) {
				t.Errorf("got %v %s, want the mark %s", a.Header, a.body, why)
			}
		}
	})
}

// A resolver's ETag stays the same when only the record's proof is newer. It changes if the response becomes stale, or if the
// provider's endpoint changes.
func TestResolverReturns304ForUnchangedRecord(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, _ := b.home.passportWithProvider("https://a.example/")
		for i, path := range []string{wire.RecordPath(alice.id), wire.PathIdentifiers + string(alice.id)} {
			const linearizable = "?consistency=linearizable"
			first := b.askResolver(t, path+linearizable)
			conditionalGet := func(path string) answer {
				b.askResolver(t, path)
				return rogue.Must(b.resolver.exchange(http.MethodGet, path, nil, http.Header{"If-None-Match": first.Header["Etag"]}))
			}

			b.home.passportWithProvider("https://other.example/") // the log grows
			if bytes.Equal(b.askResolver(t, path+linearizable).body, first.body) {
				t.Fatal("precondition not met: the proof is still the same")
			}
			a := conditionalGet(path+linearizable).want(t, http.StatusNotModified)
			if a.Header.Get("Dcann-Staleness") == "" {
				t.Errorf("%s: got 304 with %v, want Dcann-Staleness", path, a.Header)
			}

			b.failure.Store(resolver.Unreachable)
			b.ahead.Store(int64(2 * time.Minute))
			conditionalGet(path).want(t, http.StatusOK) // the response is stale, so its ETag differs
			b.failure.Store(resolver.Kind(""))
			b.ahead.Store(0)
			vault.update(func(r *registry.Record) { r.Endpoints[0].URL += fmt.Sprint(i, "/") })
			conditionalGet(path+linearizable).want(t, http.StatusOK)
		}
	})
}

// A passport has moved to xb, and its home country is suspended. The resolver finds the passport with ?hint=xb, and serves a
// bundle that verifies. A hint must be a country code in lower case.
func TestResolverServesBundleWithCountryHint(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _, d := b.home.passportWithProvider("https://a.example/")
		b.move(t, alice, d)
		b.homeSuspended.Store(true)
		b.failure.Store(resolver.Suspended)
		path := wire.RecordPath(alice.id)
		b.askResolver(t, path+"?hint=XB").problem(t, registry.Invalid)
		b.askResolver(t, wire.PathIdentifiers+string(alice.id)+"?hint=France").want(t, http.StatusBadRequest)
		b.askResolver(t, wire.PathIdentifiers+string(alice.id)+"?hint=xb").want(t, http.StatusOK)
		b.askResolver(t, path+"?hint=xb").want(t, http.StatusOK)
		b.askResolver(t, path+wire.SuffixBundle+"?hint=xb").want(t, http.StatusOK)
		b.askResolver(t, path+wire.SuffixBundle+"?from=1").problem(t, registry.Conflict)

		c := rogue.Must(client.New(b.resolver.url, client.Options{Transport: memnet.Transport()}))
		defer c.Close()
		bundle, _, err := c.Bundle(t.Context(), alice.id, proof.Query{}, true)
		if err != nil {
			t.Fatal(err)
		}
		if a, err := proof.Verify(bundle, b.trust.Load(), nil, time.Now()); err != nil || a.Record(alice.id).Status() != registry.Active {
			t.Errorf("verifying the resolver's bundle: got %v, want an active record", err)
		}
	})
}

// If an identifier's home country is suspended, the resolver searches the others, beginning with the hinted one.
func TestResolverBatchFollowsCountryHint(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		b.homeSuspended.Store(true)
		b.failure.Store(resolver.Suspended)
		b.askResolver(t, wire.PathResolve+"?hint=XB", "nonsense").problem(t, registry.Invalid)
		for _, hint := range []registry.Country{"xb", "xc"} {
			b.firstSearched.Store(nil)
			unknown := registry.NewID(country, registry.OpIDOf([32]byte{1}))
			b.askResolver(t, wire.PathResolve+"?hint="+string(hint), unknown).want(t, http.StatusOK)
			if first := b.firstSearched.Load(); first == nil || *first != hint {
				t.Errorf("with the hint %s, the resolver did not search that country first", hint)
			}
		}
	})
}

// The record has a create operation and proof.MaxEntries updates, which is one entry more than a page holds. The client must join
// the two pages.
func TestResolverServesMultiPageBundle(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _ := b.home.passport()
		var batch []byte
		for range proof.MaxEntries {
			op := alice.sign(nil)
			batch = fmt.Appendf(batch, "%q\n", op.Bytes())
			alice.head, alice.seq = op.Name, op.Seq
		}

		b.home.post(wire.PathBatch, wire.TypeNDJSON, batch).want(t, http.StatusOK)
		b.askResolver(t, wire.RecordPath(alice.id)).want(t, http.StatusOK)
		c := rogue.Must(client.New(b.resolver.url, client.Options{Transport: memnet.Transport()}))
		defer c.Close()

		bundle, pages, err := c.Bundle(t.Context(), alice.id, proof.Query{}, false)
		if err != nil || bytes.Count(pages, []byte(`"more":true`)) != 1 {
			t.Fatalf("got %v, want two pages", err)
		}

		a, err := proof.Verify(bundle, b.trust.Load(), nil, time.Now())
		if err != nil || a.Record(alice.id).Opening.Count != alice.seq+1 {
			t.Errorf("verifying the joined pages: got %v, want a record with %d entries", err, alice.seq+1)
		}
	})
}

// The method move transfers a passport with one strand from the home country to xb.
func (b *twoCountries) move(t *testing.T, alice *party, d registry.Disclosure) {
	record := wire.RecordPath(alice.id)
	alice.send(alice.sign(func(c *registry.Content) { c.Act, c.To, c.Record = registry.Transfer, "xb", &alice.record }))
	s := b.home.store
	for grown := s.NextAppendSignal(false); rogue.Must(s.Record(alice.id)).Status != registry.Moved; grown = s.NextAppendSignal(false) {
		<-grown
	}
	pages := b.home.post(record+wire.SuffixBundle+"?sealed=true", wire.TypeJSON, []byte(`{"disclosures":["`+d.Text+`"]}`)).want(t,
		http.StatusOK).body
	arrival := rogue.Must(wallet.Closing{Bundle: rogue.Must(proof.ParseBundle(pages))}.Arrival(alice.rotation[0], country, time.Now()))
	b.abroad.post(wire.PathArrivals, wire.TypeJSON, proof.Attach(arrival, pages)).want(t, http.StatusCreated)
}

// In a batch, each identifier gets its own status. Only the lookups that exceed the limit on cache misses are refused.
func TestBatchRefusesOnlyLookupsThatExceedRateLimit(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, 1) // one miss a second
		alice, _, _ := b.home.passportWithProvider("https://a.example/")
		b.askResolver(t, wire.RecordPath(alice.id))

		// Each group has four identifiers: a cached passport (200), an unknown passport (404), a passport of an unknown country
		// (421) and a malformed identifier (400). There are twice as many unknown passports as the burst allows, so some get 429.
		var ids []registry.ID
		for i := range 2 * missBurstSeconds {
			unknown := registry.OpIDOf([32]byte{1, byte(i)})
			ids = append(ids, alice.id, registry.NewID("xb", unknown), registry.NewID("xq", unknown), "nonsense")
		}

		counts, i := map[int]int{}, 0
		for text := range bytes.Lines(b.askResolver(t, wire.PathResolve, ids...).body) {
			var l wire.ResolveLine
			if wire.Decode(text, &l) != nil || l.ID != string(ids[i]) {
				t.Fatalf("line %d: got %s, want the result for %s", i, text, ids[i])
			}
			counts[l.Status]++
			i++
		}

		if n := len(ids) / 4; counts[200] != n || counts[421] != n || counts[400] != n || counts[404] < n/2-1 ||
			counts[429] == 0 || i != 4*n {
			t.Errorf("got the status counts %v, want %d each of 200, 400 and 421, and the rest split between 404 and 429", counts, n)
		}
	})
}

// Each lookup takes longer than the resolver's deadline for a single lookup. The whole batch takes longer than the client's idle
// timeout, so the resolver must send each line as soon as it is ready.
func TestResolverStreamsResultsOfSlowBatch(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _, _ := b.home.passportWithProvider("https://a.example/")
		b.askResolver(t, wire.RecordPath(alice.id))
		b.delay.Store(int64(resolverserver.DefaultDeadline + time.Second))

		var ids []registry.ID
		for i := range 4 * countryFetches {
			ids = append(ids, registry.NewID(country, registry.OpIDOf([32]byte{1, byte(i)})))
		}
		c := rogue.Must(client.New(b.resolver.url, client.Options{Transport: memnet.Transport(), Timeout: 3 * resolverserver.DefaultDeadline}))
		defer c.Close()

		absent := 0
		err := c.Resolve(t.Context(), ids, func(l wire.ResolveLine) error {
			if l.Status == http.StatusNotFound {
				absent++
			}
			return nil
		})
		if err != nil || absent != len(ids) {
			t.Errorf("got %d proofs of absence and %v, want %d", absent, err, len(ids))
		}
	})
}

// An attacker can make a company look up one passport repeatedly. That must not block the company's other lookups.
func TestCacheMissesAreRateLimitedPerIdentifier(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, 1) // one miss a second
		alice, vault, _ := b.home.passportWithProvider("https://a.example/")

		var last answer
		for range 2 * missBurstSeconds {
			last = b.askResolver(t, wire.RecordPath(alice.id)+"?consistency=linearizable")
		}
		last.want(t, http.StatusTooManyRequests)
		if !bytes.Contains(last.body, []byte("this identifier too often")) {
			t.Errorf("got %s, want the cause", last.body)
		}

		b.askResolver(t, wire.RecordPath(alice.id)).want(t, http.StatusOK)
		b.askResolver(t, wire.RecordPath(vault.id)+"?consistency=linearizable").want(t, http.StatusOK)

		// API.FindRecord has the same limit. Programs that add their own routes to a resolver call that method.
		const fresh = true
		request := httptest.NewRequest(http.MethodGet, "/keyring", nil)
		var err error
		for range 2 * missBurstSeconds {
			_, err = b.resolverAPI.FindRecord(request, alice.id, fresh)
		}
		_, other := b.resolverAPI.FindRecord(request, vault.id, fresh)
		if !errors.Is(err, registry.Quota) || other != nil {
			t.Errorf("Find: got %v for the passport and %v for another record, want only the first refused", err, other)
		}
	})
}

// A passport moves from the home country to xb, through the HTTP routes of both.
func TestPassportCanMoveAbroadUsingHTTP(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, d := b.home.passportWithProvider("https://a.example/")
		record := wire.RecordPath(alice.id)
		fresh := "?consistency=linearizable"

		// The holder signs the transfer, and waits until it is final.
		alice.send(alice.sign(func(c *registry.Content) { c.Act, c.To, c.Record = registry.Transfer, "xb", &alice.record }))
		s := b.home.store
		for grown := s.NextAppendSignal(false); rogue.Must(s.Record(alice.id)).Status != registry.Moved; grown = s.NextAppendSignal(false) {
			<-grown
		}

		// The passport is now in transit: it has left, but not arrived.
		b.home.get(record).want(t, http.StatusOK)
		b.askResolver(t, record).problem(t, registry.InTransit)
		c := rogue.Must(client.New(b.home.url, client.Options{Transport: memnet.Transport(), Abroad: memnet.Transport()}))
		defer c.Close()
		if _, err := c.ResolveDID(t.Context(), string(alice.id)); !errors.Is(err, registry.Misdirected) {
			t.Errorf("while the passport is in transit: got %v, want Misdirected", err)
		}

		// The holder submits the proof of the transfer to the new country, and the proof of the arrival to the old one.
		pages := b.home.post(record+wire.SuffixBundle, wire.TypeJSON, []byte(`{"disclosures":["`+d.Text+`"]}`)).want(t,
			http.StatusOK).body
		arrival := rogue.Must(wallet.Closing{Bundle: rogue.Must(proof.ParseBundle(pages))}.Arrival(alice.rotation[0], country,
			time.Now()))

		b.abroad.post(wire.PathArrivals, wire.TypeJSON, proof.Attach(arrival, pages)).want(t, http.StatusCreated)
		there := b.abroad.get(record + wire.SuffixBundle + "?sealed=true").body
		b.home.post(wire.PathDepartures, wire.TypeJSON, proof.Attach(arrival, there)).want(t, http.StatusCreated)
		b.abroad.get(record+wire.SuffixOperations).want(t, http.StatusOK)
		b.abroad.get(wire.PathEvents+"?follow=false").want(t, http.StatusOK)
		if a := b.askResolver(t, record+fresh); !bytes.Contains(a.body, []byte("https://a.example/")) {
			t.Errorf("after the move: got %s, want the strand's endpoint", a.body)
		}

		// A client of the home country follows the passport abroad. There, the strand's endpoint is withheld because its provider
		// is foreign.
		err := c.Resolve(t.Context(), []registry.ID{alice.id}, func(l wire.ResolveLine) error {
			if l.Record == nil || len(l.Record.Strands) != 1 || l.Record.Strands[0].Provider != vault.id ||
				l.Record.Strands[0].Withheld != registry.ProviderForeign {
				return fmt.Errorf("the client has not followed: %+v", l)
			}
			return nil
		})
		if err != nil {
			t.Errorf("Resolve after the move: %v", err)
		}
	})
}

// A company needs a closed provider's last endpoints to reach the provider's gate. There, the company fetches replacements for
// its old grants.
func TestResolverShowsLastEndpointsOfClosedProvider(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		_, vault, _ := b.home.passportWithProvider("https://a.example/")
		vault.deactivate()

		var record wire.Record
		got := b.askResolver(t, wire.RecordPath(vault.id))
		decode(t, got.body, &record)
		if got.StatusCode != http.StatusOK || len(record.LastEndpoints) != 1 || record.LastEndpoints[0].URL != "https://a.example/" {
			t.Errorf("got %d %s, want the provider's last endpoint", got.StatusCode, got.body)
		}
	})
}

// "finalAt" says when a deactivation can no longer be undone. Without it, a company treats the deactivation as final, and deletes
// data. The resolver must therefore keep "finalAt" until it has a newer proof, even if its own clock has passed that time.
func TestResolverNeedsProofToReportDeactivationAsFinal(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _ := b.home.passport()
		alice.rotation = alice.rotation[1:] // sign with the weaker key, so that the deactivation can be undone
		alice.deactivate()

		hasFinalAt := func(path string) bool { return bytes.Contains(b.askResolver(t, path).body, []byte(`"finalAt"`)) }
		path := wire.RecordPath(alice.id)
		if !hasFinalAt(path) {
			t.Fatal("a new deactivation has no finalAt")
		}

		b.failure.Store(resolver.Unreachable)
		time.Sleep(10 * time.Minute)
		if !hasFinalAt(path) {
			t.Error("a stale record has lost its finalAt, although the deactivation may have been undone")
		}

		b.failure.Store(resolver.Kind(""))
		testkit.Eventually(t, "a newer proof removes finalAt", func() bool { return !hasFinalAt(path) })
	})
}
