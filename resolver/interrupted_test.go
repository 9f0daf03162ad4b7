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
)

// journal is a Cache that keeps all writes, so that a test can end a process after any of them.
type journal struct {
	*Memory
	writes []func(Cache)
}

func (j *journal) Update(s Shelf, k Key, change func([]byte) []byte) error {
	return j.Memory.Update(s, k, func(old []byte) []byte {
		value := change(old)
		j.writes = append(j.writes, func(c Cache) { _ = c.Update(s, k, func([]byte) []byte { return value }) })
		return value
	})
}

// after returns the cache as it was after so many writes.
func (j *journal) after(writes int) Cache {
	c := NewMemory(100)
	for _, write := range j.writes[:writes] {
		write(c)
	}
	return c
}

func TestAResolverThatIsKilledAfterAnyWriteHasAnAnswer(t *testing.T) {
	t.Parallel()
	j := &journal{Memory: NewMemory(100)}
	w := newWorld(t, j)
	w.resolves(w.Vault)
	w.resolves(w.Alice)
	proved, backup := len(j.writes), w.Fork()
	w.pass(DefaultRefresh)
	w.Update()
	w.Accept(false)
	w.MoveVault("https://new.example/")
	w.publish()
	w.resolves(w.Alice)
	w.TakeMap(backup)
	w.pass(DefaultRefresh)
	hiding, seen := w.Seal(), uint64(0)
	for writes := proved; writes <= len(j.writes); writes++ {
		w.options.Cache = j.after(writes)
		w.restart()
		w.node.Fail(registry.Unavailable)
		w.resolves(w.Vault)
		r := w.resolves(w.Alice)
		if !r.Proof.Stale || r.Seq < seen || r.Seq == 1 && r.Strands[0].Endpoint != nil {
			t.Fatalf("after %d writes: %+v", writes, r)
		}
		if seen = r.Seq; seen == 1 { // what was shown stays proved
			w.node.Show(hiding)
			w.failsAfresh(w.Alice, Unverifiable, "hides a change")
		}
	}
	if seen != 1 {
		t.Error("the change never shows")
	}
}

func TestWhateverProvesAChangeRenewsTheAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, NewMemory(100))
	standsIn := func(after string, seq uint64) {
		w.node.Fail(registry.Unavailable)
		w.pass(DefaultRefresh)
		if r, err := w.resolver.Resolve(t.Context(), string(w.Alice)); err != nil || r.Seq != seq {
			t.Errorf("after %s: %+v, %v", after, r, err)
		}
	}
	w.resolves(w.Alice)
	w.Update()
	w.publish()
	rogue.Must(w.resolver.Bundle(t.Context(), string(w.Alice), Query{}))
	standsIn("a bundle", 1)

	w.Update()
	v := w.Seal()
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		map[bool]http.Handler{true: http.NotFoundHandler(), false: v}[r.URL.Query().Has(wire.ParamVersion)].ServeHTTP(out, r)
	})
	w.failsWith(Query{Version: w.Alice.Create()}, w.Alice, Unreachable, "")
	standsIn("a question about the past", 2)
}

// heldAt makes the node show v, and hold the request for a record until the second function is called. The first
// waits for that request. All other requests go to others once it has come.
func (w *world) heldAt(id registry.ID, v rogue.View, others http.Handler) (await, release func()) {
	came, released := make(chan struct{}), make(chan struct{})
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, string(id)) {
			w.node.Show(others)
			close(came)
			<-released
		}
		v.ServeHTTP(out, r)
	})
	return func() { <-came }, func() { close(released) }
}

func TestAFetchUnderWayTakesNoAnswerAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t, NewMemory(100))
	w.resolves(w.Alice)
	w.pass(DefaultRefresh)
	w.Update()
	w.restart() // so that the provider is fetched again
	await, release := w.heldAt(w.Vault, w.Seal(), http.NotFoundHandler())
	var slow sync.WaitGroup
	defer slow.Wait()
	defer release()
	slow.Go(func() { _, _ = w.resolver.Find(t.Context(), string(w.Alice), Query{Fresh: true}) })
	await()
	w.leadsTo(endpoint)
}

func TestANodeThatIsBehindAndCutOffIsNoLiar(t *testing.T) {
	t.Parallel()
	w := newWorld(t, NewMemory(100))
	older := w.Seal()
	w.Update()
	w.publish()
	w.resolves(w.Alice)
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, wire.PathTiles) {
			rogue.Refuse(out, registry.Unavailable)
			return
		}
		older.ServeHTTP(out, r)
	})
	w.pass(DefaultRefresh)
	if r := w.resolves(w.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("expected the last answer, marked as stale: %+v", r)
	}
}

func TestAFailureUnderEarlierSignersIsNotRepeated(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	signers := func() Registry { w.restart(); return rogue.Must(w.resolver.trust.Registry(t.Context(), rogue.Country)) }
	g, before, after, now := new(guard), signers().Signers, signers().Signers, time.Now()
	g.admit(w.Alice, before, now)
	g.admit(w.Vault, after, now)
	g.recordResult(w.Alice, before, errorf(Unverifiable, "the zone lacks its key"), now)
	if failure := g.admit(w.Alice, after, now); failure != nil {
		t.Error(failure)
	}
}
