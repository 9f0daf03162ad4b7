package resolver

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// list makes passports, and returns them with Alice, an absent one, and one twice. The first is never fetched
// ahead. Alice is the first of the third group, which has four. From now on, only the test moves the resolver's clock.
func (w *world) list() (dids []string) {
	now := time.Now()
	w.options.Now = func() time.Time { return now.Add(time.Duration(w.ahead.Load())) }
	w.restart()
	for i := range 10 {
		key := registry.Key{ID: fmt.Sprint("grant-", i), Key: testkit.Key().Public().Multikey(),
			Use: []registry.Use{registry.UseGrant}}
		dids = append(dids, string(w.Create(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})))
	}
	w.publish()
	nobody := registry.NewID(rogue.Country, registry.OpIDOf([32]byte{1}))
	return append(slices.Insert(dids, 5, string(w.Alice)), string(nobody), dids[1], "nonsense")
}

// verdicts resolves one identifier after the other. before is called with each, and can be nil.
func (w *world) verdicts(r *Resolver, dids []string, inBatch bool, before func(did string)) (all []string) {
	var q Query
	if inBatch {
		q.Batch = r.NewBatch(dids)
		defer q.Batch.Close()
	}
	for _, did := range dids {
		if before != nil {
			before(did)
		}
		result, err := r.Find(w.Context(), did, q)
		if e, failed := errors.AsType[*Error](err); failed {
			all = append(all, fmt.Sprint(e.Kind, " lie=", e.Lie != nil, " ", e.Detail))
		} else {
			all = append(all, string(rogue.Must(wire.Encode(result))))
		}
	}
	return all
}

// editing shows v, with the lines of each answer for many bundles changed by edit. alone counts the other bundles.
func editing(v rogue.View, alone *atomic.Int64, edit func(lines [][]byte) [][]byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
			alone.Add(1)
		}
		if r.URL.Path != wire.PathBundles {
			v.ServeHTTP(w, r)
			return
		}
		honest := httptest.NewRecorder()
		v.ServeHTTP(honest, r)
		says(wire.TypeNDJSON, string(bytes.Join(edit(slices.Collect(bytes.Lines(honest.Body.Bytes()))), nil)))(w, r)
	}
}

func TestABatchGivesTheVerdictsOfSingleResolves(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happens func(w *world, backup *rogue.Registry)
		alice   string
	}{
		"nothing":            {func(w *world, _ *rogue.Registry) { w.publish() }, endpoint},
		"a withdrawal":       {func(w *world, _ *rogue.Registry) { w.Accept(false); w.publish() }, `"withheld"`},
		"a new endpoint":     {func(w *world, _ *rogue.Registry) { w.MoveVault("https://new.example/"); w.publish() }, "new.example"},
		"an erasure":         {func(w *world, _ *rogue.Registry) { w.Deactivate(); w.Erase(); w.publish() }, "is erased"},
		"an outage":          {func(w *world, _ *rogue.Registry) { w.node.Fail(registry.Unavailable) }, `"stale":true`},
		"an old seal":        {func(w *world, _ *rogue.Registry) { w.pass(proof.MaxAge) }, `"stale":true`},
		"a rollback":         {func(w *world, backup *rogue.Registry) { w.TakeMap(backup); w.publish() }, "hides a change"},
		"a fork":             {func(w *world, backup *rogue.Registry) { backup.Grow(9); w.node.Show(backup.Seal()) }, "lie=true"},
		"a replayed consent": {func(w *world, _ *rogue.Registry) { w.RepeatAcceptance(); w.publish() }, "logged an outdated statement again"},
		"a revoked provider": {func(w *world, _ *rogue.Registry) {
			w.SetStatus(merkle.TypeRevoked, registry.OrgRevoked)
			w.publish()
		}, `"withheld"`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			dids, backup := w.list(), w.Fork()
			w.pass(time.Minute)
			w.Update()
			w.Accept(true)
			w.publish()
			w.options.MaxStale = time.Hour
			w.restart()
			singly := w.resolver
			w.restart()
			for round := range 2 {
				want, got := w.verdicts(singly, dids, false, nil), w.verdicts(w.resolver, dids, true, nil)
				for i := range want {
					if got[i] != want[i] {
						t.Errorf("round %d, line %d: %s\nexpected %s", round, i, got[i], want[i])
					}
				}
				if round == 0 {
					w.pass(DefaultRefresh)
					c.happens(w, backup)
				} else if !strings.Contains(got[5], c.alice) {
					t.Errorf("%s: expected %s", got[5], c.alice)
				}
			}
		})
	}
}

func TestAWrongLineSpoilsOnlyItsOwnAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	dids := w.list()
	v := w.publish()
	want := w.verdicts(w.resolver, dids, false, nil)
	for name, c := range map[string]struct {
		edit    func([][]byte) [][]byte // of the group that begins with Alice
		alone   int64                   // bundles that are asked for alone, beside the first and the provider's
		refused bool
	}{
		"honest":  {func(l [][]byte) [][]byte { return l }, 0, false},
		"empty":   {func(l [][]byte) [][]byte { l[1] = []byte("{}\n"); return l }, 1, false},
		"swapped": {func(l [][]byte) [][]byte { l[1], l[2] = l[2], l[1]; return l }, 2, false},
		"missing": {func(l [][]byte) [][]byte { return slices.Delete(l, 1, 2) }, 4, false},
		"doubled": {func(l [][]byte) [][]byte { return slices.Insert(l, 1, l[1]) }, 3, false},
		"altered": {func(l [][]byte) [][]byte {
			l[1] = bytes.Replace(l[1], []byte(`"time":1`), []byte(`"time":2`), 1)
			return l
		}, 0, true},
	} {
		var alone atomic.Int64
		w.node.Show(editing(v, &alone, func(lines [][]byte) [][]byte {
			if bytes.Contains(lines[1], []byte(w.Alice)) {
				return c.edit(lines)
			}
			return lines
		}))
		w.restart()
		for i, got := range w.verdicts(w.resolver, dids, true, nil) {
			if refused := c.refused && i == 5; refused != strings.HasPrefix(got, string(Unverifiable)) || !refused && got != want[i] {
				t.Errorf("%s, line %d: %s", name, i, got)
			}
		}
		if n := alone.Load() - 2; n != c.alone && !c.refused {
			t.Errorf("%s: %d bundles were asked for alone: expected %d", name, n, c.alone)
		}
	}

	var refusals atomic.Int64
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) { // of an earlier release
		if r.URL.Path == wire.PathBundles {
			refusals.Add(1)
			http.NotFound(out, r)
			return
		}
		v.ServeHTTP(out, r)
	})
	w.restart()
	if got := w.verdicts(w.resolver, dids, true, nil); !slices.Equal(got, want) || refusals.Load() > 2 {
		t.Errorf("without the route, which was tried %d times: %q", refusals.Load(), got)
	}
}

// What the resolver learns after a bundle was fetched ahead counts as it does for a single resolve.
func TestABundleFetchedAheadUndoesNothing(t *testing.T) {
	t.Parallel()
	withdraw := func(w *world) { w.Accept(false); w.publish() }
	for name, c := range map[string]struct {
		meanwhile func(w *world, fork *rogue.Registry)
		want      string
	}{
		"proved more": {func(w *world, _ *rogue.Registry) { withdraw(w); w.resolves(w.Alice) }, `"withheld"`},
		"forgotten":   {func(w *world, _ *rogue.Registry) { withdraw(w); _ = w.resolver.Forget(w.Alice) }, `"withheld"`},
		"aged":        {func(w *world, _ *rogue.Registry) { withdraw(w); w.pass(groupMaxAge) }, `"withheld"`},
		"a fork": {func(w *world, fork *rogue.Registry) {
			v := w.publish()
			fork.Grow(9)
			w.node.Show(fork.Seal())
			w.fails(w.Vault, Unverifiable, "")
			w.node.Show(v)
		}, "lie=true"},
	} {
		w := newWorld(t, nil)
		dids := w.list()
		dids[5], dids[8] = dids[8], dids[5] // the last of its group, whose checks have been passed by then
		fork := w.Fork()
		w.publish()
		w.options.Refresh = -1
		w.restart()
		w.resolves(w.Vault) // or its own bundle would show what has happened
		got := w.verdicts(w.resolver, dids, true, func(did string) {
			if did == string(w.Alice) {
				c.meanwhile(w, fork)
			}
		})
		if !strings.Contains(got[8], c.want) {
			t.Errorf("%s: %s: expected %s", name, got[8], c.want)
		}
	}
}

func TestABundleFetchedAheadIsNoOlderThanTheRefresh(t *testing.T) {
	t.Parallel()
	for _, fresh := range []bool{false, true} {
		w := newWorld(t, nil)
		w.options.Refresh = time.Second
		dids := w.list()
		w.resolves(w.Vault) // or its own bundle would show what has happened
		q := Query{Batch: w.resolver.NewBatch(dids), Fresh: fresh}
		defer q.Batch.Close()
		for _, did := range dids[:5] {
			rogue.Must(w.resolver.Find(t.Context(), did, q))
		}
		q.Batch.ahead.running.Wait()
		w.Accept(false)
		w.publish()
		w.pass(time.Second)
		if s := rogue.Must(w.resolver.Find(t.Context(), string(w.Alice), q)).Strands[0]; s.Withheld == "" {
			t.Errorf("fresh=%v: the strand is %+v a second after its withdrawal", fresh, s)
		}
	}
}

func TestAnAnswerOfABatchHasItsCountsInTheCache(t *testing.T) {
	t.Parallel()
	w := newWorld(t, NewMemory(100))
	dids := w.list()[:11]
	batch := w.resolver.NewBatch(dids)
	var work sync.WaitGroup
	for _, did := range dids {
		work.Go(func() {
			_, err := w.resolver.Find(t.Context(), did, Query{Batch: batch})
			if count, _ := w.options.Cache.Get(Counts, SubjectKey(rogue.Country, merkle.RecordKey(did))); err != nil || count == nil {
				t.Errorf("%s: error %v, count %x", did, err, count)
			}
		})
	}
	work.Wait()
	batch.Close()
	if n := w.resolver.fetcher.guardOf(rogue.Country).groups.Load(); n != 0 {
		t.Errorf("%d groups are held after the batch", n)
	}
}

func TestABatchFetchesLittleMoreThanMissAllows(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	dids := w.list()
	var ahead atomic.Int64
	w.node.Show(editing(w.publish(), new(atomic.Int64), func(lines [][]byte) [][]byte {
		ahead.Add(int64(len(lines) - 1))
		return lines
	}))
	allowed := 2
	q := Query{Batch: w.resolver.NewBatch(dids), Miss: func(registry.Country) error {
		allowed--
		if allowed < 0 {
			return registry.Quota
		}
		return nil
	}}
	for _, did := range dids {
		_, _ = w.resolver.Find(t.Context(), did, q)
	}
	q.Batch.ahead.running.Wait()
	q.Batch.Close()
	if ahead.Load() != 2*creditPerMiss {
		t.Errorf("%d bundles were fetched ahead for 2 misses", ahead.Load())
	}
}
