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

// createBatch makes passports, and returns them with Alice, an absent one, and one twice. The first is never fetched
// ahead. Alice is the first of the third group, which has four. From now on, only the test moves the resolver's clock.
func (f *fixture) createBatch() (dids []string) {
	now := time.Now()
	f.options.Now = func() time.Time { return now.Add(time.Duration(f.ahead.Load())) }
	f.restart()
	for i := range 10 {
		key := registry.Key{ID: fmt.Sprint("grant-", i), Key: testkit.Key().Public().Multikey(),
			Use: []registry.Use{registry.UseGrant}}
		dids = append(dids, string(f.Create(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})))
	}
	f.publish()
	nobody := registry.NewID(rogue.Country, registry.OpIDOf([32]byte{1}))
	return append(slices.Insert(dids, 5, string(f.Alice)), string(nobody), dids[1], "nonsense")
}

// resolveAll resolves one identifier after the other. before is called with each, and can be nil.
func (f *fixture) resolveAll(r *Resolver, dids []string, inBatch bool, before func(did string)) (all []string) {
	var q Query
	if inBatch {
		q.Batch = r.NewBatch(dids)
		defer q.Batch.Close()
	}
	for _, did := range dids {
		if before != nil {
			before(did)
		}
		result, err := r.Find(f.Context(), did, q)
		if e, failed := errors.AsType[*Error](err); failed {
			all = append(all, fmt.Sprint(e.Kind, " lie=", e.Lie != nil, " ", e.Detail))
		} else {
			all = append(all, string(rogue.Must(wire.Encode(result))))
		}
	}
	return all
}

// editBatchLines shows v, with the lines of each answer for many bundles changed by edit. alone counts the other bundles.
func editBatchLines(v rogue.View, alone *atomic.Int64, edit func(lines [][]byte) [][]byte) http.HandlerFunc {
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
		respondWith(wire.TypeNDJSON, string(bytes.Join(edit(slices.Collect(bytes.Lines(honest.Body.Bytes()))), nil)))(w, r)
	}
}

func TestBatchMatchesSingleLookups(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happens func(f *fixture, backup *rogue.Registry)
		alice   string
	}{
		"nothing":            {func(f *fixture, _ *rogue.Registry) { f.publish() }, endpoint},
		"a withdrawal":       {func(f *fixture, _ *rogue.Registry) { f.Accept(false); f.publish() }, `"withheld"`},
		"a new endpoint":     {func(f *fixture, _ *rogue.Registry) { f.MoveVault("https://new.example/"); f.publish() }, "new.example"},
		"an erasure":         {func(f *fixture, _ *rogue.Registry) { f.Deactivate(); f.Erase(); f.publish() }, "is erased"},
		"an outage":          {func(f *fixture, _ *rogue.Registry) { f.node.Fail(registry.Unavailable) }, `"stale":true`},
		"an old seal":        {func(f *fixture, _ *rogue.Registry) { f.advance(proof.MaxAge) }, `"stale":true`},
		"a rollback":         {func(f *fixture, backup *rogue.Registry) { f.TakeMap(backup); f.publish() }, "hides a change"},
		"a fork":             {func(f *fixture, backup *rogue.Registry) { backup.Grow(9); f.node.Show(backup.Seal()) }, "lie=true"},
		"a replayed consent": {func(f *fixture, _ *rogue.Registry) { f.RepeatAcceptance(); f.publish() }, "logged an outdated statement again"},
		"a revoked provider": {func(f *fixture, _ *rogue.Registry) {
			f.SetStatus(merkle.TypeRevoked, registry.OrgRevoked)
			f.publish()
		}, `"withheld"`},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, nil)
			dids, backup := f.createBatch(), f.Fork()
			f.advance(time.Minute)
			f.Update()
			f.Accept(true)
			f.publish()
			f.options.MaxStale = time.Hour
			f.restart()
			singly := f.resolver
			f.restart()
			for round := range 2 {
				want, got := f.resolveAll(singly, dids, false, nil), f.resolveAll(f.resolver, dids, true, nil)
				for i := range want {
					if got[i] != want[i] {
						t.Errorf("round %d, line %d: %s\nexpected %s", round, i, got[i], want[i])
					}
				}
				if round == 0 {
					f.advance(DefaultRefresh)
					c.happens(f, backup)
				} else if !strings.Contains(got[5], c.alice) {
					t.Errorf("%s: expected %s", got[5], c.alice)
				}
			}
		})
	}
}

func TestBadBatchLineAffectsOnlyItsLookup(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	dids := f.createBatch()
	v := f.publish()
	want := f.resolveAll(f.resolver, dids, false, nil)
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
		f.node.Show(editBatchLines(v, &alone, func(lines [][]byte) [][]byte {
			if bytes.Contains(lines[1], []byte(f.Alice)) {
				return c.edit(lines)
			}
			return lines
		}))
		f.restart()
		for i, got := range f.resolveAll(f.resolver, dids, true, nil) {
			if refused := c.refused && i == 5; refused != strings.HasPrefix(got, string(Unverifiable)) || !refused && got != want[i] {
				t.Errorf("%s, line %d: %s", name, i, got)
			}
		}
		if n := alone.Load() - 2; n != c.alone && !c.refused {
			t.Errorf("%s: %d bundles were asked for alone: expected %d", name, n, c.alone)
		}
	}

	var refusals atomic.Int64
	f.node.Answer(func(out http.ResponseWriter, r *http.Request) { // of an earlier release
		if r.URL.Path == wire.PathBundles {
			refusals.Add(1)
			http.NotFound(out, r)
			return
		}
		v.ServeHTTP(out, r)
	})
	f.restart()
	if got := f.resolveAll(f.resolver, dids, true, nil); !slices.Equal(got, want) || refusals.Load() > 2 {
		t.Errorf("without the route, which was tried %d times: %q", refusals.Load(), got)
	}
}

// What the resolver learns after a bundle was fetched ahead counts as it does for a single resolve.
func TestPrefetchedBundleDoesNotHideLaterChange(t *testing.T) {
	t.Parallel()
	withdraw := func(f *fixture) { f.Accept(false); f.publish() }
	for name, c := range map[string]struct {
		meanwhile func(f *fixture, fork *rogue.Registry)
		want      string
	}{
		"proved more": {func(f *fixture, _ *rogue.Registry) { withdraw(f); f.mustResolve(f.Alice) }, `"withheld"`},
		"forgotten":   {func(f *fixture, _ *rogue.Registry) { withdraw(f); _ = f.resolver.Forget(f.Alice) }, `"withheld"`},
		"aged":        {func(f *fixture, _ *rogue.Registry) { withdraw(f); f.advance(groupMaxAge) }, `"withheld"`},
		"a fork": {func(f *fixture, fork *rogue.Registry) {
			v := f.publish()
			fork.Grow(9)
			f.node.Show(fork.Seal())
			f.wantError(f.Vault, Unverifiable, "")
			f.node.Show(v)
		}, "lie=true"},
	} {
		f := newFixture(t, nil)
		dids := f.createBatch()
		dids[5], dids[8] = dids[8], dids[5] // the last of its group, whose checks have been passed by then
		fork := f.Fork()
		f.publish()
		f.options.Refresh = -1
		f.restart()
		f.mustResolve(f.Vault) // or its own bundle would show what has happened
		got := f.resolveAll(f.resolver, dids, true, func(did string) {
			if did == string(f.Alice) {
				c.meanwhile(f, fork)
			}
		})
		if !strings.Contains(got[8], c.want) {
			t.Errorf("%s: %s: expected %s", name, got[8], c.want)
		}
	}
}

func TestPrefetchedBundleExpiresAfterRefreshInterval(t *testing.T) {
	t.Parallel()
	for _, fresh := range []bool{false, true} {
		f := newFixture(t, nil)
		f.options.Refresh = time.Second
		dids := f.createBatch()
		f.mustResolve(f.Vault) // or its own bundle would show what has happened
		q := Query{Batch: f.resolver.NewBatch(dids), Fresh: fresh}
		defer q.Batch.Close()
		for _, did := range dids[:5] {
			rogue.Must(f.resolver.Find(t.Context(), did, q))
		}
		q.Batch.ahead.running.Wait()
		f.Accept(false)
		f.publish()
		f.advance(time.Second)
		if s := rogue.Must(f.resolver.Find(t.Context(), string(f.Alice), q)).Strands[0]; s.Withheld == "" {
			t.Errorf("fresh=%v: the strand is %+v a second after its withdrawal", fresh, s)
		}
	}
}

func TestBatchCachesEntryCountsBeforeAnswering(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	dids := f.createBatch()[:11]
	batch := f.resolver.NewBatch(dids)
	var work sync.WaitGroup
	for _, did := range dids {
		work.Go(func() {
			_, err := f.resolver.Find(t.Context(), did, Query{Batch: batch})
			if count, _ := f.options.Cache.Get(Counts, SubjectKey(rogue.Country, merkle.RecordKey(did))); err != nil || count == nil {
				t.Errorf("%s: error %v, count %x", did, err, count)
			}
		})
	}
	work.Wait()
	batch.Close()
	if n := f.resolver.fetcher.guardOf(rogue.Country).groups.Load(); n != 0 {
		t.Errorf("%d groups are held after the batch", n)
	}
}

func TestBatchPrefetchIsLimitedByAllowedMisses(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	dids := f.createBatch()
	var ahead atomic.Int64
	f.node.Show(editBatchLines(f.publish(), new(atomic.Int64), func(lines [][]byte) [][]byte {
		ahead.Add(int64(len(lines) - 1))
		return lines
	}))
	allowed := 2
	q := Query{Batch: f.resolver.NewBatch(dids), Miss: func(registry.Country) error {
		allowed--
		if allowed < 0 {
			return registry.Quota
		}
		return nil
	}}
	for _, did := range dids {
		_, _ = f.resolver.Find(t.Context(), did, q)
	}
	q.Batch.ahead.running.Wait()
	q.Batch.Close()
	if ahead.Load() != 2*creditPerMiss {
		t.Errorf("%d bundles were fetched ahead for 2 misses", ahead.Load())
	}
}
