package resolver

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Package node/state also tests the history cache, by comparing a long-running resolver with a new one over random histories of
// real registries.

const longHistory = 2 * minCachedEntries

// newLongFixture returns a fixture in which Alice's record has longHistory operations. The resolver has already verified them.
func newLongFixture(t *testing.T) *fixture {
	t.Parallel()
	f := newFixture(t, nil)
	f.lengthen()
	f.publish()
	f.mustResolve(f.Alice)
	return f
}

func (f *fixture) lengthen() {
	for range longHistory - 1 {
		f.UpdateAlice()
	}
}

func (f *fixture) remembers(id registry.ID) bool {
	_, ok := f.resolver.fetcher.historyCache.passports.GetIfPresent(merkle.RecordKey(string(id)))
	return ok
}

// publishEdited publishes the registry's state, and passes each bundle about Alice through the "edit" function.
func (f *fixture) publishEdited(edit func(*proof.Bundle)) {
	v := f.SealAndSnapshot()
	isAboutAlice := func(r *http.Request) bool { return strings.Contains(r.URL.Path, string(f.Alice)) }
	f.node.SetHandler(routeIf(isAboutAlice, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		honest := httptest.NewRecorder()
		v.ServeHTTP(honest, r)
		b := rogue.Must(proof.ParseBundle(honest.Body.Bytes()))
		edit(b)
		respondWith(wire.TypeJSON, string(b.JSON()))(out, r)
	}), v))
}

// entriesFetchedBy returns how many of Alice's entries the node sends during a call.
func (f *fixture) entriesFetchedBy(call func()) int {
	var entries atomic.Int64
	f.publishEdited(func(b *proof.Bundle) { entries.Add(int64(len(b.Record.Entries))) })
	call()
	return int(entries.Load())
}

func (f *fixture) proveAlice() *Result {
	return rogue.Must(f.resolver.Find(f.Context(), string(f.Alice), Query{Fresh: true}))
}

func TestCachedHistoryIsUpdatedIncrementally(t *testing.T) {
	f := newLongFixture(t)
	for _, changes := range []int{0, 1, 3, 0} {
		for range changes {
			f.UpdateAlice()
		}

		var r *Result
		if got := f.entriesFetchedBy(func() { r = f.proveAlice() }); got != changes+1 || r.Head != f.HeadOperation(f.Alice).Name {
			t.Errorf("after %d changes: got %d entries and seq %d, want %d and the head", changes, got, r.Seq, changes+1)
		}
		if got := f.entriesFetchedBy(func() { rogue.Must(f.resolver.History(t.Context(), r, Query{})) }); got != 0 {
			t.Errorf("History fetched %d entries, want none", got)
		}
	}
}

// A bundle that extends a cached history must include the policy. Otherwise a node could hide that the recovery window has grown.
func TestIncrementalBundleWithoutPolicyIsRejected(t *testing.T) {
	f := newLongFixture(t)
	f.publishEdited(func(b *proof.Bundle) { b.Policy = nil })
	f.wantFreshError(f.Alice, Unverifiable, "")
}

func TestRewrittenHistoryIsRejectedWhenHistoryIsCached(t *testing.T) {
	f := newLongFixture(t)
	other := f.Fork()
	f.UpdateAlice()
	f.publish()
	f.proveAlice()

	other.UpdateAlice()
	other.UpdateAlice()
	f.CopyMapFrom(other)
	f.publish()
	f.wantFreshError(f.Alice, Unverifiable, "rewritten")
}

func TestOldVersionResolvesWithCachedHistory(t *testing.T) {
	f := newLongFixture(t)
	f.publishEdited(func(b *proof.Bundle) {
		if b.Record.From == 0 { // the fake registry does not support version queries
			b.Version = f.Alice.Create()
		}
	})
	r := rogue.Must(f.resolver.Find(t.Context(), string(f.Alice), Query{Version: f.Alice.Create()}))
	if r.Version.Seq != 0 || r.Content() == nil {
		t.Errorf("got %+v, want the first record", r)
	}
}

func TestForgottenOrErasedHistoryIsEvicted(t *testing.T) {
	for name, step := range map[string]func(*fixture){
		"Forget": func(f *fixture) { f.forget(f.Alice) },
		"Forget during a fetch": func(f *fixture) {
			f.publishEdited(func(*proof.Bundle) { _ = f.resolver.Forget(f.Alice) })
			f.proveAlice()
		},
		"a proved erasure": func(f *fixture) {
			f.DeactivateAlice()
			f.EraseAlice()
			f.publish()
			f.wantFreshError(f.Alice, Gone, "erased")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLongFixture(t)
			if !f.remembers(f.Alice) {
				t.Fatal("the history was not cached")
			}
			step(f)
			if f.remembers(f.Alice) {
				t.Error("the history is still cached")
			}
		})
	}
}

func TestErasureInFollowedLogEvictsCachedHistory(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		d.lengthen()
		d.skip(0)
		d.mustResolve(d.Alice)
		if !d.remembers(d.Alice) {
			d.Fatal("the history was not cached")
		}

		d.DeactivateAlice()
		d.EraseAlice()
		d.skip(0)
		if d.remembers(d.Alice) {
			d.Error("the history is still cached")
		}
	})
}

func TestHistoryCacheDoesNotExceedSizeLimit(t *testing.T) {
	const limit = 64 << 10
	t.Parallel()
	f := newFixture(t, nil)
	cache := newHistoryCache(limit, limit)
	f.resolver.fetcher.historyCache = cache

	ids := []registry.ID{f.Alice}
	for range 20 {
		record := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands([]registry.Digest{f.Strand.Digest})}
		id := f.CreateRecord(record)
		for range minCachedEntries {
			f.UpdateOrDeactivate(id, record)
		}
		ids = append(ids, id)
	}
	f.publish()
	for _, id := range ids {
		f.mustResolve(id)
	}

	size := 0
	for h := range cache.passports.Values() {
		size += h.Size()
	}
	if size < limit/2 || size > limit {
		t.Errorf("the passports take %d bytes, want nearly %d", size, limit)
	}
	if _, ok := cache.shared.GetIfPresent(merkle.RecordKey(string(f.Vault))); !ok {
		t.Error("the provider's history was evicted")
	}
}
