package resolver

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// The method witnessed adds one witness per handler to the trust file, and restarts the resolver.
func (d *distant) witnessed(witnesses ...http.Handler) {
	for i, h := range witnesses {
		name := fmt.Sprint("witness", i)
		key := rogue.Must(witness.NewCosigner(name+".example", testkit.Key())).Key()
		d.trustFile = fmt.Sprintf("witness %s %s http://%s\n%s", name, key, name, d.trustFile)
		d.serve(name, h)
	}
	d.restart()
}

func witnessOf(v rogue.Snapshot) http.Handler { return respondWith(wire.TypeCheckpoint, v.Note) }

// The function "changing" returns a handler that uses its first argument until the virtual clock advances, and then its second.
func changing(first, then http.Handler) http.Handler {
	now := time.Now()
	return routeIf(func(*http.Request) bool { return time.Now().Equal(now) }, first, then)
}

func withAndWithoutZone(t *testing.T, name string, test func(*distant)) {
	for _, zone := range []*Zone{nil, {Behind: func() {}}} {
		t.Run(fmt.Sprintf("%s, zone %t", name, zone != nil), func(t *testing.T) {
			atDistance(t, func(d *distant) {
				d.zone = zone
				test(d)
			})
		})
	}
}

// The log grows during the lookup. The expected counts exclude what a real network adds: two round trips for the handshakes, and
// one for TCP's initial window.
func TestFirstLookupNeedsAtMostThreeRoundTrips(t *testing.T) {
	const behind, same, ahead = 0, 1, 2
	for name, c := range map[string]struct{ first, then, roundTrips, requests int }{
		"the witness has the node's checkpoint": {same, ahead, 2, 3},
		"it is ahead":                           {ahead, ahead, 2, 4},
		"it is behind, and catches up":          {behind, same, 2, 4},
		"it is behind, and overtakes":           {behind, ahead, 3, 5},
		"it stays behind":                       {behind, behind, 3, 5},
	} {
		withAndWithoutZone(t, name, func(d *distant) {
			views := []rogue.Snapshot{d.SealAndSnapshot(), d.SealAndSnapshot(), d.SealAndSnapshot()}
			d.serve("node", changing(views[same], withConsistencyProof(d.SealAndSnapshot())))
			d.witnessed(changing(witnessOf(views[c.first]), witnessOf(views[c.then])))

			requests := c.requests
			if d.zone != nil {
				requests += 2 // one request for the policy, and one for the zone
			}
			d.wantCost("first contact", d.measure(func() { d.wantEndpoint(endpoint) }), c.roundTrips, requests)
		})
	}
}

// Six witnesses have three distinct checkpoints, and the log has one tile.
func TestEachWitnessIsQueriedOnceOnFirstContact(t *testing.T) {
	atDistance(t, func(d *distant) {
		lookups := d.lookups(10)
		first := d.SealAndSnapshot()
		second := d.SealAndSnapshot()
		third := d.SealAndSnapshot()
		d.serve("node", routeIf(isTileRequest, third, first))
		d.witnessed(witnessOf(first), witnessOf(second), witnessOf(third), witnessOf(first), witnessOf(second), witnessOf(third))

		const tiles = 2 // the same tile at two widths
		d.wantCost("first contact", d.measure(lookups...), 2, len(lookups)+6+tiles)

		d.restart()
		d.publish()
		d.wantCost("with a stored checkpoint", d.measure(func() { d.mustResolve(d.Vault) }), 1, 1)
	})
}

func TestFirstLookupWaitsOnlyOnceForUnresponsiveWitness(t *testing.T) {
	atDistance(t, func(d *distant) {
		d.witnessed(nil, changing(witnessOf(d.SealAndSnapshot()), witnessOf(d.publish())))
		const grace = time.Second
		if got, want := d.measure(func() { d.wantEndpoint(endpoint) }).took, grace+2*roundTrip; got != want {
			d.Errorf("the lookup took %s, want %s", got, want)
		}
	})
}

func TestFirstLookupRetriesWitnessAfterEarlyFailure(t *testing.T) {
	atDistance(t, func(d *distant) {
		d.witnessed(changing(refusing(registry.Unavailable), witnessOf(d.publish())))
		d.wantCost("first contact", d.measure(func() { d.wantEndpoint(endpoint) }), 2, 4)
	})
}

// The first witness is behind, so both witnesses are queried again, and both fail. The lookup still succeeds, because the second
// witness's earlier response matched the node's checkpoint.
func TestEarlierWitnessResponseIsUsedIfRequeryFails(t *testing.T) {
	atDistance(t, func(d *distant) {
		down := refusing(registry.Unavailable)
		d.witnessed(changing(witnessOf(d.SealAndSnapshot()), down), changing(witnessOf(d.publish()), down))
		d.wantEndpoint(endpoint)
	})
}

// Each case sets up the node, and returns the witnesses.
func TestFirstLookupRejectsForkedOrStaleLog(t *testing.T) {
	for name, c := range map[string]struct {
		stage func(*distant) []http.Handler
		kind  Kind
		text  string
	}{
		"a fork": {func(d *distant) []http.Handler {
			_, public := d.showFork(0)
			return []http.Handler{witnessOf(public)}
		}, Unverifiable, "has forked"},
		"a fork, and the witness is ahead": {func(d *distant) []http.Handler {
			_, public := d.showFork(5)
			return []http.Handler{witnessOf(public)}
		}, Unverifiable, "witness0 has a checkpoint"},
		"a fork after the witness's first response": {func(d *distant) []http.Handler {
			common, public := d.showFork(0)
			return []http.Handler{changing(witnessOf(common), witnessOf(public))}
		}, Unverifiable, "has forked"},
		"the same, and another witness covers for it": {func(d *distant) []http.Handler {
			common, public := d.showFork(0)
			return []http.Handler{witnessOf(d.publish()), changing(witnessOf(common), witnessOf(public))}
		}, Unverifiable, "has forked"},
		"a fork, and the witness has no checkpoint at first": {func(d *distant) []http.Handler {
			_, public := d.showFork(0)
			return []http.Handler{changing(refusing(registry.NotFound), witnessOf(public))}
		}, Unverifiable, "has forked"},
		"a fork, and the witness that has the other branch fails at first": {func(d *distant) []http.Handler {
			common, public := d.showFork(0)
			return []http.Handler{witnessOf(common), changing(refusing(registry.Unavailable), witnessOf(public))}
		}, Unverifiable, "has forked"},
		"a fork, and that witness fails after it has shown a shorter branch": {func(d *distant) []http.Handler {
			common, public := d.showFork(-1)
			return []http.Handler{witnessOf(common), changing(witnessOf(public), refusing(registry.Unavailable))}
		}, Unverifiable, "has forked"},
		"a fork, and the witness fails after its first response": {func(d *distant) []http.Handler {
			common, _ := d.showFork(0)
			return []http.Handler{changing(witnessOf(common), refusing(registry.Unavailable))}
		}, Unreachable, "no witness has one"},
		"a view that cannot prove the witness's checkpoint": {func(d *distant) []http.Handler {
			d.UpdateAlice()
			return []http.Handler{witnessOf(d.SealAndSnapshot())}
		}, Unverifiable, "witness0 has a checkpoint"},
		"an old view, which the witness has too": {func(d *distant) []http.Handler {
			old := d.publish()
			time.Sleep(2 * d.resolver.fetcher.options.MaxAge)
			return []http.Handler{witnessOf(old)}
		}, Stale, "old"},
	} {
		withAndWithoutZone(t, name, func(d *distant) {
			d.witnessed(c.stage(d)...)
			d.wantError(d.Alice, c.kind, c.text)
			d.wantNothingCached()
		})
	}
}

// The provider's bundle is valid, and arrives before the bundle that proves the registry's root zone version.
func TestProviderIsNotCachedUntilRootZoneIsVerified(t *testing.T) {
	atDistance(t, func(d *distant) {
		newer := registry.RoleVersion{Version: 2, SHA256: strings.Repeat("a", 64)}
		d.AppendZoneVersion(registry.ZoneVersion{Root: newer, Targets: newer})
		v := d.SealAndSnapshot()
		d.serve("node", routeIf(asksFor(d.Alice), v, routeIf(asksFor(d.Vault), v, slowly(100*time.Millisecond, v))))
		d.zone = &Zone{Behind: func() {}}
		d.zone.IsNewest = func(context.Context, string, string, registry.ZoneVersion) bool { return false }
		d.restart()

		if n := d.measure(func() { d.wantError(d.Alice, Stale, "out of date") }).count(string(d.Vault)); n != 1 {
			d.Errorf("the provider was requested %d times, want once", n)
		}
		d.wantNothingCached()
	})
}

// showFork makes the node serve a fork. It returns two snapshots: the log just before the fork, and the public branch. The public
// branch is longer than the node's branch by "more" leaves.
func (d *distant) showFork(more int) (common, public rogue.Snapshot) {
	common = d.SealAndSnapshot()
	other := d.Fork()
	other.AppendFillerLeaves(3 + more)
	d.AppendFillerLeaves(3)
	d.publish()
	return common, other.SealAndSnapshot()
}

func refusing(kind registry.Kind) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, kind) }
}

func (d *distant) wantNothingCached() {
	d.Helper()
	time.Sleep(GenerousTimeout) // the shared steps outlive a lookup
	if d.resolver.store.forCountry(rogue.DefaultCountry, nil).rawAnswer(d.Alice) != nil {
		d.Error("the passport is cached")
	}
	if _, ok := d.resolver.fetcher.historyCache.shared.GetIfPresent(merkle.RecordKey(string(d.Vault))); ok {
		d.Error("the provider's history is cached")
	}
}
