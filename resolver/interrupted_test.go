package resolver

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// recordingCache records all writes, so that a test can simulate a crash after any of them.
type recordingCache struct {
	*Memory
	writes []func(Cache)
}

func (j *recordingCache) Update(s Shelf, k Key, change func([]byte) []byte) error {
	return j.Memory.Update(s, k, func(old []byte) []byte {
		value := change(old)
		j.writes = append(j.writes, func(c Cache) { _ = c.Update(s, k, func([]byte) []byte { return value }) })
		return value
	})
}

// The method "after" returns the cache as it was after the given number of writes.
func (j *recordingCache) after(writes int) Cache {
	c := NewMemory(100)
	for _, write := range j.writes[:writes] {
		write(c)
	}
	return c
}

// A lookup makes several writes to the cache. After a crash between any two, the cache still serves the old answer or
// the new one, and never a mixture.
func TestCachedAnswerSurvivesCrashAfterAnyWrite(t *testing.T) {
	t.Parallel()
	j := &recordingCache{Memory: NewMemory(100)}
	f := newFixture(t, j)
	f.mustResolve(f.Vault)
	f.mustResolve(f.Alice)
	proved := len(j.writes)
	backup := f.Fork()

	// Record the writes of a lookup that finds an update (seq 1), a withdrawn strand and a new endpoint.
	f.advance(DefaultRefresh)
	f.UpdateAlice()
	f.SetStrandAccepted(false)
	f.SetVaultEndpoint("https://new.example/")
	f.publish()
	f.mustResolve(f.Alice)

	// Prepare a view of the registry that hides these changes.
	f.CopyMapFrom(backup)
	f.advance(DefaultRefresh)
	hiding := f.SealAndSnapshot()
	seen := uint64(0)

	// Restart from each prefix of the writes, during an outage.
	for writes := proved; writes <= len(j.writes); writes++ {
		f.options.Cache = j.after(writes)
		f.restart()
		f.node.RejectAllRequests(registry.Unavailable)
		f.mustResolve(f.Vault)
		r := f.mustResolve(f.Alice)
		if !r.Proof.Stale || r.Seq < seen {
			t.Fatalf("after %d writes: got %+v, want a stale answer with seq %d or later", writes, r, seen)
		}
		if r.Seq == 1 && r.Strands[0].Endpoint != nil {
			t.Fatalf("after %d writes: got the strand %+v, want it withheld", writes, r.Strands[0])
		}

		// Once a caller has seen the change, the registry cannot take it back.
		seen = r.Seq
		if seen == 1 {
			f.node.SetHandler(hiding)
			f.wantFreshError(f.Alice, Unverifiable, "hides a change")
		}
	}

	if seen != 1 {
		t.Errorf("after all writes: got seq %d, want 1", seen)
	}
}

// Any lookup that proves a newer record also updates the cached answer. Each f.UpdateAlice raises Alice's seq by one, from 0.
func TestAnyKindOfLookupRefreshesCachedAnswer(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	wantCached := func(after string, seq uint64) {
		f.node.RejectAllRequests(registry.Unavailable)
		f.advance(DefaultRefresh)
		if r, err := f.resolver.Resolve(t.Context(), string(f.Alice)); err != nil || r.Seq != seq {
			t.Errorf("outage after %s: got %+v, %v; want the cached seq %d", after, r, err, seq)
		}
	}

	f.mustResolve(f.Alice)
	f.UpdateAlice()
	f.publish()
	rogue.Must(f.resolver.Bundle(t.Context(), string(f.Alice), Query{}))
	wantCached("a bundle", 1)

	f.UpdateAlice()
	v := f.SealAndSnapshot()
	asksForVersion := func(r *http.Request) bool { return r.URL.Query().Has(wire.ParamVersion) }
	f.node.SetHandler(routeIf(asksForVersion, http.NotFoundHandler(), v))
	f.wantQueryError(Query{Version: f.Alice.Create()}, f.Alice, Unreachable, "")
	wantCached("a failed lookup of an old version", 2)
}

// holdRequest makes the node serve v, but block the request for the given record. It returns two functions: the first waits until
// that request arrives, and the second unblocks it. All later requests go to the "others" handler.
func (f *fixture) holdRequest(id registry.ID, v rogue.Snapshot, others http.Handler) (await, release func()) {
	came, released := make(chan struct{}), make(chan struct{})
	f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, string(id)) {
			f.node.SetHandler(others)
			close(came)
			<-released
		}
		v.ServeHTTP(out, r)
	})
	return func() { <-came }, func() { close(released) }
}

// One lookup is stuck halfway through a refresh. A second lookup, whose requests fail, still gets the cached answer.
func TestCachedAnswerStaysAvailableDuringFetch(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	f.mustResolve(f.Alice)
	f.advance(DefaultRefresh)
	f.UpdateAlice()
	f.restart() // so that the provider is fetched again
	await, release := f.holdRequest(f.Vault, f.SealAndSnapshot(), http.NotFoundHandler())
	var slow sync.WaitGroup
	defer slow.Wait()
	defer release()
	slow.Go(func() { _, _ = f.resolver.Find(t.Context(), string(f.Alice), Query{Fresh: true}) })
	await()
	f.wantEndpoint(endpoint)
}

// The node serves an older checkpoint, but not the tiles (hashes) needed to compare it. The resolver treats that as an outage.
func TestAnswerIsStaleIfLaggingNodeLacksTiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	older := f.SealAndSnapshot()
	f.UpdateAlice()
	f.publish()
	f.mustResolve(f.Alice)

	f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, wire.PathTiles) {
			rogue.WriteProblem(out, registry.Unavailable)
			return
		}
		older.ServeHTTP(out, r)
	})

	f.advance(DefaultRefresh)
	if r := f.mustResolve(f.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("got %+v, want the cached seq 1, marked as stale", r)
	}
}

func TestFailureIsNotCachedAcrossTrustChange(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	signers := func() Registry {
		f.restart()
		return rogue.Must(f.resolver.trust.Registry(t.Context(), rogue.DefaultCountry))
	}

	breaker := transport.NewCountryState(time.Now).Breaker
	before := signers().Signers
	after := signers().Signers

	// A fetch begins under the old trust file. It fails after a second fetch has begun under the new trust file.
	breaker.Admit(t.Context(), before, "alice")
	breaker.Admit(t.Context(), after, "vault")
	breaker.ReportFetchResult(before, "alice", breakerFailure(errorf(Unverifiable, "the zone lacks its key"), time.Now(), false))
	if _, failure := breaker.Admit(t.Context(), after, "alice"); failure != nil {
		t.Errorf("admit under the new trust file: got the old failure %v, want nil", failure)
	}
}
