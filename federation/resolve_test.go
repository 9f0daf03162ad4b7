package federation_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

func (fx *fixture) newResolver(trust resolver.Trust) *resolver.Resolver {
	return resolver.New(trust, resolver.Options{Now: fx.clock, Timeout: 2 * time.Minute})
}

// newResolveFunc returns a function that resolves Alice's passport. Before each lookup, the function advances all clocks by the
// given duration, and makes the registry publish a new seal. All calls share one resolver and its cache.
func (fx *fixture) newResolveFunc(trust resolver.Trust) func(time.Duration) (*resolver.Result, error) {
	r := fx.newResolver(trust)
	return func(later time.Duration) (*resolver.Result, error) {
		fx.now = fx.now.Add(later)
		fx.registry.Skew += later
		fx.node.SetHandler(fx.registry.SealAndSnapshot())
		return r.Resolve(fx.Context(), string(fx.registry.Alice))
	}
}

func errorOf(_ *resolver.Result, err error) error { return err }

// The fixture's zone starts at targets version 1. Each setStatus publishes the next version, with the decision "2027/1" and
// the reason "a reason".
func TestResolverEnforcesCountrySuspensionAndZoneExpiry(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	resolve := fx.newResolveFunc(fx.follower)
	fx.must(errorOf(resolve(0)))
	_, err := fx.follower.Registry(t.Context(), "xa")
	fx.wantError(err, resolver.Untrusted, "no country xa")

	// A suspension takes effect with the next refresh.
	fx.setStatus(federation.Suspended)
	fx.must(fx.follower.Refresh(t.Context()))
	fx.wantError(errorOf(resolve(0)), resolver.Suspended, `by decision "2027/1": "a reason"`) // even though a result is cached

	fx.setStatus(federation.Leaving)
	fx.must(fx.follower.Refresh(t.Context()))

	// The registry has logged a newer zone version than the resolver can fetch. At first the results are marked stale. Later, the
	// lookups fail.
	fx.setStatus(federation.Active)
	fx.registry.AppendZoneVersion(fx.published().Version)
	away := string(fx.dir) + ".away"
	fx.must(os.Rename(string(fx.dir), away))
	if !rogue.Must(resolve(time.Minute)).Proof.Stale {
		t.Error("the registry follows a newer zone: Proof.Stale = false, want true")
	}

	fx.wantError(errorOf(resolve(proof.MaxAge)), resolver.Stale,
		"targets version 4 of the root zone, and this resolver has only 1 and 3")
	fx.must(os.Rename(away, string(fx.dir)))

	// The zone's timestamp expires after a day, and its snapshot after a week.
	fx.must(fx.follower.Refresh(t.Context()))
	if rogue.Must(resolve(0)).Proof.ZoneStale {
		t.Error("after a refresh: ZoneStale = true, want false")
	}
	if !rogue.Must(resolve(25 * time.Hour)).Proof.ZoneStale {
		t.Error("after 25 hours: ZoneStale = false, want true")
	}
	fx.wantError(errorOf(resolve(6*24*time.Hour)), resolver.Stale, "snapshot expired")
}

// The registry and the resolver have each seen a different zone with the same version number.
func TestResolverDetectsConflictingZonesWithSameVersion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	restore := fx.backup()
	fx.setStatus(federation.Suspended)
	fx.registry.AppendZoneVersion(fx.published().Version)
	restore()
	fx.setStatus(federation.Leaving)
	fx.must(fx.refresh())

	resolve := fx.newResolveFunc(fx.follower)
	fx.wantError(errorOf(resolve(0)), resolver.Unverifiable, "is split")

	// A node cannot hide the split by replacing or omitting the zone entry in its proof.
	for want, last := range map[string]*proof.Entry{
		"not the last one":        {JWS: fx.published().Version.Text()},
		"expected its last entry": nil,
	} {
		b := fx.registry.SealAndSnapshot().ZoneBundle()
		b.Subject.Last = last
		_, err := proof.Verify(b, rogue.Must(fx.follower.Registry(t.Context(), rogue.DefaultCountry)).Signers, nil, fx.now)
		fx.wantError(err, registry.Unverifiable, want)
	}
}

// When the zone replaces a country's accreditation key or log key, results signed with the old key are rejected, even if cached.
func TestResolverRefusesKeysMissingFromZone(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(c, other *federation.Country){
		"accredits with the key":       func(c, other *federation.Country) { c.Accreditation = other.Accreditation },
		"the trust file does not name": func(c, other *federation.Country) { c.Logs = other.Logs },
	} {
		fx := newFixture(t)
		resolve := fx.newResolveFunc(fx.follower)
		fx.must(errorOf(resolve(0)))

		p := fx.propose()
		c := *p.Countries.Find(rogue.DefaultCountry)
		change(&c, new(newCountry(rogue.DefaultCountry)))
		p.SetCountry(c, fx.period(""))
		fx.must(fx.publish(p, "anna", "ben"))
		fx.must(fx.follower.Refresh(t.Context()))
		fx.wantError(errorOf(resolve(0)), resolver.Unverifiable, want)
	}
}

// A country uses a key as soon as the board has published it in the zone, but a resolver may not fetch that zone for another
// minute.
func TestLookupFailsUntilZoneWithNewKeyIsFetched(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	publishKeys := func(keys []jws.Multikey) {
		fx.publishCountryChange(func(c *federation.Country) { c.Accreditation = keys })
	}

	// The registry uses an accreditation key that the zone does not list.
	own := fx.published().Find(rogue.DefaultCountry).Accreditation
	publishKeys(newCountry(rogue.DefaultCountry).Accreditation)
	fx.must(fx.follower.Refresh(t.Context()))
	resolve := fx.newResolveFunc(fx.follower)
	fx.wantError(errorOf(resolve(0)), resolver.Unverifiable, "accredits with the key")

	// If the node cannot serve the log entry that records the registry's zone version, the lookup fails as Unreachable.
	view := fx.registry.SealAndSnapshot()
	uncached := fx.newResolver(fx.follower)
	defer uncached.Close()

	fx.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, fmt.Sprintf("%x", merkle.ZoneKey())) {
			rogue.WriteProblem(out, registry.Unavailable)
			return
		}
		view.ServeHTTP(out, r)
	})

	fx.wantError(errorOf(uncached.Resolve(t.Context(), string(fx.registry.Alice))), resolver.Unreachable, "")

	// The board adds the registry's key to the zone. The registry has the new zone, but the resolver does not.
	publishKeys(own)
	fx.registry.AppendZoneVersion(fx.published().Version)
	fx.wantError(errorOf(resolve(0)), resolver.Stale, "this resolver has only")

	fx.must(fx.follower.Refresh(t.Context()))
	fx.must(errorOf(resolve(0)))
}

func TestResolverAcceptsKeyAddedToZoneDuringLookup(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	publishLogs := func(logs []federation.Log) {
		fx.publishCountryChange(func(c *federation.Country) { c.Logs = logs })
	}

	own := fx.published().Find(rogue.DefaultCountry).Logs
	publishLogs(newCountry(rogue.DefaultCountry).Logs)
	fx.must(fx.follower.Refresh(t.Context()))
	publishLogs(own)

	// The follower refreshes, and so learns the registry's key, while the node handles the lookup. OnceValue keeps a hedged
	// request from refreshing again.
	refresh := sync.OnceValue(func() error { return fx.follower.Refresh(t.Context()) })
	view := fx.registry.SealAndSnapshot()
	fx.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if err := refresh(); err != nil {
			t.Errorf("refresh during the lookup: %v", err)
		}
		view.ServeHTTP(out, r)
	})

	r := fx.newResolver(fx.follower)
	defer r.Close()
	fx.must(errorOf(r.Resolve(t.Context(), string(fx.registry.Alice))))
}

func TestCustomTrustFileAddsToZoneRequirements(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)

	// resolveWithTrustFile resolves with an additional trust file. The file names the given log, and requires a witness of its
	// own.
	resolveWithTrustFile := func(log string) error {
		text := "log " + log + "\nwitness own " + newCosigner("shop.example", testkit.Key()).Key + "\nquorum own"
		own := rogue.Must(proof.ParseTrust([]byte(text)))
		resolve := fx.newResolveFunc(resolver.Demanding(fx.follower, own))
		return errorOf(resolve(0))
	}

	// The file's witness has not cosigned the registry's log.
	fx.wantError(resolveWithTrustFile(fx.registry.VerifierKey()), resolver.Unreachable, `quorum "own"`)

	// The file names a log key for this country that the zone does not list.
	fx.wantError(resolveWithTrustFile(rogue.New().VerifierKey()), resolver.Untrusted, "root zone lacks")

	// A file about another country does not affect the lookup.
	fx.must(resolveWithTrustFile(newCountry("xa").Logs[0].Key))
}

func TestRestoredRegistryIsTrustedAfterZoneIsUpdated(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	resolve := fx.newResolveFunc(fx.follower)
	fx.registry.AppendZoneVersion(fx.published().Version)
	backup := fx.registry.Fork()

	for _, status := range []federation.Status{federation.Leaving, federation.Active} {
		fx.setStatus(status)
		fx.must(fx.follower.Refresh(t.Context()))
		fx.registry.AppendZoneVersion(fx.published().Version)
		fx.must(errorOf(resolve(time.Minute)))
	}

	// The registry is restored from a backup that predates both zone changes, and starts a new log.
	backup.Origin += "/2"
	backup.TimelineNumber = 2
	backup.Skew = fx.registry.Skew
	fx.registry = backup
	if !rogue.Must(resolve(time.Minute)).Proof.Stale {
		t.Error("the zone lacks the new log: Proof.Stale = false, want true")
	}

	fx.publishAndRefresh(func(c *federation.Country) { c.Logs = []federation.Log{{Key: backup.VerifierKey()}} })
	if p := rogue.Must(resolve(time.Minute)).Proof; p.Stale || p.Origin != backup.Origin {
		t.Errorf("after the board has listed the new log: got %+v, want a fresh proof from %s", p, backup.Origin)
	}
}

// publishAndRefresh publishes a change to the zone entry of the registry's country, and refreshes the follower.
func (fx *fixture) publishAndRefresh(edit func(*federation.Country)) {
	fx.Helper()
	fx.publishCountryChange(edit)
	fx.must(fx.follower.Refresh(fx.Context()))
}

func TestCacheIsInvalidatedWhenZoneRemovesKey(t *testing.T) {
	t.Parallel()
	other := newCountry("xb").Accreditation
	cases := map[string]struct {
		edit       func(*federation.Country)
		wantCached bool
	}{
		"a key is added":            {func(c *federation.Country) { c.Accreditation = append(other, c.Accreditation...) }, true},
		"a key is removed":          {func(c *federation.Country) { c.Accreditation = other }, false},
		"the log's key is replaced": {func(c *federation.Country) { c.Logs = newCountry(rogue.DefaultCountry).Logs }, false},
	}

	for name, c := range cases {
		fx := newFixture(t)
		r := fx.newResolver(fx.follower)
		fx.node.SetHandler(fx.registry.SealAndSnapshot())
		fx.must(errorOf(r.Resolve(t.Context(), string(fx.registry.Alice))))

		fx.publishAndRefresh(c.edit)
		fx.node.RejectAllRequests(registry.Unavailable)

		found, err := r.Resolve(t.Context(), string(fx.registry.Alice))
		if (err == nil) != c.wantCached {
			t.Errorf("%s: got error %v, want an answer from the cache: %t", name, err, c.wantCached)
		} else if c.wantCached && !found.Proof.Stale {
			t.Errorf("%s: got %+v, want it marked as stale", name, found)
		}
		r.Close()
	}
}
