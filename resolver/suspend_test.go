package resolver

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// These tests run in real time. They need times with a monotonic reading, and synctest's clock provides none.

// newSuspendingFixture returns a fixture whose advance method simulates a suspend of the resolver's machine.
func newSuspendingFixture(t *testing.T) *fixture {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	f.options.Now = func() time.Time { return testkit.TimeAfterSuspend(t, time.Now(), time.Duration(f.ahead.Load())) }
	return f
}

func TestTTLExtendedByPollingExpiresWhileMachineSleeps(t *testing.T) {
	const suspend = 72 * time.Hour
	f := newSuspendingFixture(t)
	f.options.Follow = []registry.Country{rogue.DefaultCountry}
	f.options.Refresh = time.Second // for frequent polls
	f.restart()
	f.mustResolve(f.Alice)

	// Wait until the resolver polls the country's log again. Only a poll after the fetch extends the cached answer's TTL.
	fetched := time.Now()
	testkit.Eventually(t, "a poll", func() bool {
		return f.resolver.fetcher.followers.of(rogue.DefaultCountry).state.Load().polled.After(fetched)
	})
	var stamp Stamp
	rogue.Must(f.resolver.Find(t.Context(), string(f.Alice), Query{Stamp: &stamp}))

	f.node.RejectAllRequests(registry.Unavailable)
	f.advance(suspend)
	if f.resolver.Current(&stamp) {
		t.Error("the stamp from before the suspend is still current")
	}
	f.wantError(f.Alice, Unreachable, "")
	if lag := f.resolver.FollowLag()[rogue.DefaultCountry]; lag < suspend {
		t.Errorf("got a lag of %s, want at least %s", lag, suspend)
	}
}

func TestPrefetchedBundleExpiresWhileMachineSleeps(t *testing.T) {
	f := newSuspendingFixture(t)
	f.restart()

	dids := []string{string(unknownID("xz", 0)), string(unknownID("xz", 1)), string(f.Alice)}
	q := Query{Batch: f.resolver.NewBatch(dids)}
	defer q.Batch.Close()
	f.wantQueryError(q, unknownID("xz", 0), Absent, "")
	f.wantQueryError(q, unknownID("xz", 1), Absent, "")

	f.advance(2 * DefaultRefresh)
	f.UpdateAlice()
	f.publish()
	if r := rogue.Must(f.resolver.Find(t.Context(), string(f.Alice), q)); r.Seq != 1 {
		t.Errorf("got version %d from before the suspend, want 1", r.Seq)
	}
}
