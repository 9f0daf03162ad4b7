package federation_test

import (
	"fmt"
	"net/http"
	"strings"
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

// resolving returns a function that lets time pass, has the registry publish, and resolves its passport.
func (w *world) resolving(trust resolver.Trust) func(time.Duration) (*resolver.Result, error) {
	r := resolver.New(trust, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	return func(later time.Duration) (*resolver.Result, error) {
		w.now, w.registry.Skew = w.now.Add(later), w.registry.Skew+later
		w.node.Show(w.registry.Seal())
		return r.Resolve(w.Context(), string(w.registry.Alice))
	}
}

// failure returns only the error of a lookup.
func failure(_ *resolver.Result, err error) error { return err }

func TestResolverObeysZoneStatusAndExpiry(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	resolve := w.resolving(w.follower)
	w.must(failure(resolve(0)))
	_, err := w.follower.Registry(t.Context(), "xa")
	w.refuses(err, resolver.Untrusted, "no country xa")

	// A suspension takes effect with the next refresh.
	w.setStatus(federation.Suspended)
	w.must(w.follower.Refresh(t.Context()))
	w.refuses(failure(resolve(0)), resolver.Suspended, `by decision "2027/1": "a reason"`) // although it is cached
	w.setStatus(federation.Leaving)
	w.must(w.follower.Refresh(t.Context()))

	// The registry follows a newer zone than the resolver: answers are first stale, then refused.
	w.setStatus(federation.Active)
	w.registry.Follow(w.published().Version)
	if !rogue.Must(resolve(time.Minute)).Proof.Stale {
		t.Error("the registry follows a newer zone: Proof.Stale = false, want true")
	}
	w.refuses(failure(resolve(proof.MaxAge)), resolver.Stale, "targets version 4 of the root zone, and this resolver has only 1 and 3")

	// The zone's timestamp expires after a day, and its snapshot after a week.
	w.must(w.follower.Refresh(t.Context()))
	if rogue.Must(resolve(0)).Proof.ZoneStale {
		t.Error("after a refresh: ZoneStale = true, want false")
	}
	if !rogue.Must(resolve(25 * time.Hour)).Proof.ZoneStale {
		t.Error("after 25 hours: ZoneStale = false, want true")
	}
	w.refuses(failure(resolve(6*24*time.Hour)), resolver.Stale, "snapshot expired")
}

// The registry and the resolver have each seen a different zone with the same version number.
func TestResolverDetectsSplitZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	restore := w.backup()
	w.setStatus(federation.Suspended)
	w.registry.Follow(w.published().Version)
	restore()
	w.setStatus(federation.Leaving)
	w.must(w.refresh())
	w.refuses(failure(w.resolving(w.follower)(0)), resolver.Unverifiable, "is split")

	// A node cannot hide the split by replacing or omitting the zone entry in its proof.
	for want, last := range map[string]*proof.Entry{"not the last one": {JWS: w.published().Version.Text()},
		"expected its last entry": nil} {
		b := w.registry.Seal().ZoneBundle()

		b.Subject.Last = last
		_, err := proof.Verify(b, rogue.Must(w.follower.Registry(t.Context(), rogue.Country)).Signers, nil, w.now)
		w.refuses(err, registry.Unverifiable, want)
	}
}

func TestResolverRefusesKeysMissingFromZone(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(c, other *federation.Country){
		"accredits with the key":       func(c, other *federation.Country) { c.Accreditation = other.Accreditation },
		"the trust file does not name": func(c, other *federation.Country) { c.Logs = other.Logs },
	} {
		w := newWorld(t)
		resolve := w.resolving(w.follower)
		w.must(failure(resolve(0)))

		p := w.propose()
		c := *p.Countries.Find(rogue.Country)
		change(&c, new(country(rogue.Country)))
		p.SetCountry(c, w.period(""))
		w.must(w.publish(p, "anna", "ben"))
		w.must(w.follower.Refresh(t.Context()))
		w.refuses(failure(resolve(0)), resolver.Unverifiable, want)
	}
}

// A country uses a key as soon as the board has admitted it. A resolver may learn of that a minute later.
func TestKeyFromNewerZoneIsStaleUntilRefresh(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	admit := func(keys []jws.Multikey) {
		w.decide(func(c *federation.Country) { c.Accreditation = keys })
	}

	// The zone lists another key than the one that the registry uses.
	own := w.published().Find(rogue.Country).Accreditation
	admit(country(rogue.Country).Accreditation)
	w.must(w.follower.Refresh(t.Context()))
	resolve := w.resolving(w.follower)
	w.refuses(failure(resolve(0)), resolver.Unverifiable, "accredits with the key")

	// If the node does not say which zone it follows, the lookup fails as unreachable.
	v, silent := w.registry.Seal(), resolver.New(w.follower, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	defer silent.Close()
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, fmt.Sprintf("%x", merkle.ZoneKey())) {
			rogue.Refuse(out, registry.Unavailable)
			return
		}
		v.ServeHTTP(out, r)
	})
	w.refuses(failure(silent.Resolve(t.Context(), string(w.registry.Alice))), resolver.Unreachable, "")

	// The board admits the registry's key. Only the registry has seen that so far.
	admit(own)
	w.registry.Follow(w.published().Version)
	w.refuses(failure(resolve(0)), resolver.Stale, "this resolver has only")
	w.must(w.follower.Refresh(t.Context()))
	w.must(failure(resolve(0)))
}

func TestResolverAcceptsKeyAdmittedDuringLookup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	list := func(logs []federation.Log) {
		w.decide(func(c *federation.Country) { c.Logs = logs })
	}
	own := w.published().Find(rogue.Country).Logs
	list(country(rogue.Country).Logs)
	w.must(w.follower.Refresh(t.Context()))
	list(own)

	// The follower learns of the registry's key while the node is answering.
	v := w.registry.Seal()
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if err := w.follower.Refresh(r.Context()); err != nil {
			t.Errorf("refresh during the lookup: %v", err)
		}
		v.ServeHTTP(out, r)
	})
	r := resolver.New(w.follower, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	defer r.Close()
	w.must(failure(r.Resolve(t.Context(), string(w.registry.Alice))))
}

func TestOwnTrustFileAddsToZoneRequirements(t *testing.T) {
	t.Parallel()
	w := newWorld(t)

	// resolveWithTrustFile resolves with an additional trust file that names this log and requires its own witness.
	under := func(log string) error {
		text := "log " + log + "\nwitness own " + cosigner("shop.example", testkit.Key()).Key + "\nquorum own"
		return failure(w.resolving(resolver.Demanding(w.follower, rogue.Must(proof.ParseTrust([]byte(text)))))(0))
	}
	w.refuses(under(w.registry.Key()), resolver.Unreachable, `quorum "own"`)
	w.refuses(under(rogue.New().Key()), resolver.Untrusted, "root zone lacks")
	w.must(under(country("xa").Logs[0].Key))
}

func TestRestoredRegistryResolvesOnceZoneListsItsLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	resolve := w.resolving(w.follower)
	w.registry.Follow(w.published().Version)
	backup := w.registry.Fork()
	for _, status := range []federation.Status{federation.Leaving, federation.Active} {
		w.setStatus(status)
		w.must(w.follower.Refresh(t.Context()))
		w.registry.Follow(w.published().Version)
		w.must(failure(resolve(time.Minute)))
	}

	// The registry is restored from a backup that is older than both decisions, and starts a new log.
	backup.Origin, backup.Epoch, backup.Skew = backup.Origin+"/2", 2, w.registry.Skew
	w.registry = backup
	if !rogue.Must(resolve(time.Minute)).Proof.Stale {
		t.Error("the zone lacks the new log, and the last answer is not marked")
	}

	w.change(func(c *federation.Country) { c.Logs = []federation.Log{{Key: backup.Key()}} })
	if p := rogue.Must(resolve(time.Minute)).Proof; p.Stale || p.Origin != backup.Origin {
		t.Errorf("after the board has listed the new log: got %+v, want a fresh proof from %s", p, backup.Origin)
	}
}

// change publishes a decision about the registry's country, and follows it.
func (w *world) change(edit func(*federation.Country)) {
	w.Helper()
	w.decide(edit)
	w.must(w.follower.Refresh(w.Context()))
}

func TestCachedAnswerSurvivesZoneChangeUnlessKeyIsRemoved(t *testing.T) {
	t.Parallel()
	other := country("xb").Accreditation
	for name, c := range map[string]struct {
		edit   func(*federation.Country)
		stands bool
	}{
		"a key is added":     {func(c *federation.Country) { c.Accreditation = append(other, c.Accreditation...) }, true},
		"a key is removed":   {func(c *federation.Country) { c.Accreditation = other }, false},
		"the log's key ends": {func(c *federation.Country) { c.Logs = country(rogue.Country).Logs }, false},
	} {
		w := newWorld(t)
		r := resolver.New(w.follower, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
		w.node.Show(w.registry.Seal())
		w.must(failure(r.Resolve(t.Context(), string(w.registry.Alice))))

		w.change(c.edit)
		w.node.Fail(registry.Unavailable)

		found, err := r.Resolve(t.Context(), string(w.registry.Alice))
		if (err == nil) != c.stands {
			t.Errorf("%s: got error %v, want an answer from the cache: %t", name, err, c.stands)
		} else if c.stands && !found.Proof.Stale {
			t.Errorf("%s: got %+v, want it marked as stale", name, found)
		}
		r.Close()
	}
}
