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

// A batch prefetches bundles (the proofs of records) in groups of growing size; the first identifier is never prefetched. In the
// list that createBatch returns, the third group has four identifiers, and begins with Alice.
const (
	aliceIndex = 5
	groupEnd   = 8 // the last index of the third group
)

// createBatch creates ten passports. It returns their identifiers, plus four more: Alice's, an unknown one, a duplicate and an
// invalid one. It also freezes the resolver's clock, so that time advances only when the test says so.
func (f *fixture) createBatch() (dids []string) {
	now := time.Now()
	f.options.Now = func() time.Time { return now.Add(time.Duration(f.ahead.Load())) }
	f.restart()
	for i := range 10 {
		key := registry.Key{
			ID:  fmt.Sprint("grant-", i),
			Key: testkit.Key().Public().Multikey(),
			Use: []registry.Use{registry.UseGrant},
		}
		dids = append(dids, string(f.CreateRecord(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})))
	}

	f.publish()
	unknown := registry.NewID(rogue.DefaultCountry, registry.OpIDOf([32]byte{1}))
	return append(slices.Insert(dids, aliceIndex, string(f.Alice)), string(unknown), dids[1], "nonsense")
}

// resolveAll looks up each identifier, and returns the results or errors as text. It calls the optional "before" hook ahead of
// each lookup.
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

// editBatchLines serves the snapshot v, and passes the lines of each batch response through the function "edit". It increments
// the counter "alone" at each request for a single bundle.
func editBatchLines(v rogue.Snapshot, alone *atomic.Int64, edit func(lines [][]byte) [][]byte) http.HandlerFunc {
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
		happens func(f *fixture, backup *rogue.Registry) // runs between the two rounds of lookups
		alice   string                                   // part of Alice's result in the second round
	}{
		"nothing": {func(f *fixture, _ *rogue.Registry) { f.publish() }, endpoint},
		"a withdrawal": {func(f *fixture, _ *rogue.Registry) {
			f.SetStrandAccepted(false)
			f.publish()
		}, `"withheld"`},
		"a new endpoint": {func(f *fixture, _ *rogue.Registry) {
			f.SetVaultEndpoint("https://new.example/")
			f.publish()
		}, "new.example"},
		"an erasure": {func(f *fixture, _ *rogue.Registry) {
			f.DeactivateAlice()
			f.EraseAlice()
			f.publish()
		}, "is erased"},
		"an outage":   {func(f *fixture, _ *rogue.Registry) { f.node.RejectAllRequests(registry.Unavailable) }, `"stale":true`},
		"an old seal": {func(f *fixture, _ *rogue.Registry) { f.advance(proof.MaxAge) }, `"stale":true`},
		"a rollback": {func(f *fixture, backup *rogue.Registry) {
			f.CopyMapFrom(backup)
			f.publish()
		}, "hides a change"},
		"a fork": {func(f *fixture, backup *rogue.Registry) {
			backup.AppendFillerLeaves(9)
			f.node.SetHandler(backup.SealAndSnapshot())
		}, "lie=true"},
		"a replayed consent": {func(f *fixture, _ *rogue.Registry) {
			f.ReplayFirstAcceptance()
			f.publish()
		}, "logged an outdated statement again"},
		"a revoked provider": {func(f *fixture, _ *rogue.Registry) {
			f.SetVaultStatus(merkle.TypeRevoked, registry.OrgRevoked)
			f.publish()
		}, `"withheld"`},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, nil)
			dids := f.createBatch()
			backup := f.Fork()
			f.advance(time.Minute)
			f.UpdateAlice()
			f.SetStrandAccepted(true)
			f.publish()

			// Two resolvers with separate caches: one for single lookups, and one for batches.
			f.options.MaxStale = time.Hour
			f.restart()
			singly := f.resolver
			f.restart()

			for round := range 2 {
				want := f.resolveAll(singly, dids, false, nil)
				got := f.resolveAll(f.resolver, dids, true, nil)
				for i := range want {
					if got[i] != want[i] {
						t.Errorf("round %d, lookup %d: got %s\nwant %s", round, i, got[i], want[i])
					}
				}

				if round == 0 {
					f.advance(DefaultRefresh)
					c.happens(f, backup)
				} else if !strings.Contains(got[aliceIndex], c.alice) {
					t.Errorf("Alice's result: got %s, want it to contain %s", got[aliceIndex], c.alice)
				}
			}
		})
	}
}

// A batch response has a header line and then one line for each identifier, so l[1] is Alice's. If a line has the wrong
// identifier, the expected record is fetched with a separate request. A line with a false proof fails only its own lookup.
func TestBadLineInBatchResponseAffectsOnlyItsLookup(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	dids := f.createBatch()
	v := f.publish()
	want := f.resolveAll(f.resolver, dids, false, nil)

	for name, c := range map[string]struct {
		edit func([][]byte) [][]byte // applied to the response for the group that begins with Alice
		// The field "alone" is the expected number of requests for a single bundle. It excludes the requests for the first
		// identifier and the provider.
		alone   int64
		refused bool // whether Alice's lookup must fail
	}{
		"honest": {edit: func(l [][]byte) [][]byte { return l }, alone: 0, refused: false},
		"empty": {
			edit: func(l [][]byte) [][]byte {
				l[1] = []byte("{}\n")
				return l
			},
			alone:   1,
			refused: false,
		},
		"swapped": {
			edit: func(l [][]byte) [][]byte {
				l[1], l[2] = l[2], l[1]
				return l
			},
			alone:   2,
			refused: false,
		},
		// A missing line shifts all four lines of the group, and a doubled line shifts the three after it.
		"missing": {edit: func(l [][]byte) [][]byte { return slices.Delete(l, 1, 2) }, alone: 4, refused: false},
		"doubled": {edit: func(l [][]byte) [][]byte { return slices.Insert(l, 1, l[1]) }, alone: 3, refused: false},
		"altered": {
			edit: func(l [][]byte) [][]byte {
				l[1] = bytes.Replace(l[1], []byte(`"time":1`), []byte(`"time":2`), 1)
				return l
			},
			alone:   0,
			refused: true,
		},
	} {
		var alone atomic.Int64
		f.node.SetHandler(editBatchLines(v, &alone, func(lines [][]byte) [][]byte {
			if bytes.Contains(lines[1], []byte(f.Alice)) {
				return c.edit(lines)
			}
			return lines
		}))

		f.restart()
		for i, got := range f.resolveAll(f.resolver, dids, true, nil) {
			mustFail := c.refused && i == aliceIndex
			if strings.HasPrefix(got, string(Unverifiable)) != mustFail {
				t.Errorf("%s, lookup %d: got %s, want refused: %t", name, i, got, mustFail)
			}
			if !mustFail && got != want[i] {
				t.Errorf("%s, lookup %d: got %s, want %s", name, i, got, want[i])
			}
		}

		wantAlone := c.alone + 1 // the first identifier
		if !c.refused {
			wantAlone++ // Alice's provider, which is fetched only after her proof is verified
		}
		if n := alone.Load(); n != wantAlone {
			t.Errorf("%s: got %d requests for single bundles, want %d", name, n, wantAlone)
		}
	}

	// A node of an earlier release has no batch route. The resolver falls back to single requests.
	var refusals atomic.Int64
	f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.URL.Path == wire.PathBundles {
			refusals.Add(1)
			http.NotFound(out, r)
			return
		}
		v.ServeHTTP(out, r)
	})

	f.restart()
	if got := f.resolveAll(f.resolver, dids, true, nil); !slices.Equal(got, want) {
		t.Errorf("without the batch route: got %q, want %q", got, want)
	}
	if n := refusals.Load(); n > 2 {
		t.Errorf("the missing batch route was tried %d times, want at most 2", n)
	}
}

// In each case, something changes between the prefetch of Alice's bundle and her lookup. The result must reflect the change.
func TestPrefetchedBundleDoesNotHideLaterChange(t *testing.T) {
	t.Parallel()
	withdraw := func(f *fixture) {
		f.SetStrandAccepted(false)
		f.publish()
	}

	for name, c := range map[string]struct {
		meanwhile func(f *fixture, fork *rogue.Registry)
		want      string
	}{
		"proved more": {func(f *fixture, _ *rogue.Registry) {
			withdraw(f)
			f.mustResolve(f.Alice)
		}, `"withheld"`},
		"forgotten": {func(f *fixture, _ *rogue.Registry) {
			withdraw(f)
			_ = f.resolver.Forget(f.Alice)
		}, `"withheld"`},
		"aged": {func(f *fixture, _ *rogue.Registry) {
			withdraw(f)
			f.advance(groupMaxAge)
		}, `"withheld"`},
		"a fork": {func(f *fixture, fork *rogue.Registry) {
			v := f.publish()
			fork.AppendFillerLeaves(9)
			f.node.SetHandler(fork.SealAndSnapshot())
			f.wantError(f.Vault, Unverifiable, "")
			f.node.SetHandler(v)
		}, "lie=true"},
	} {
		f := newFixture(t, nil)
		dids := f.createBatch()

		// Put Alice last in the group, so that the group's checkpoint is verified before the change.
		dids[aliceIndex], dids[groupEnd] = dids[groupEnd], dids[aliceIndex]
		fork := f.Fork()
		f.publish()
		f.options.Refresh = -1
		f.restart()
		f.mustResolve(f.Vault) // cache the provider now, because a later fetch would reveal the change

		got := f.resolveAll(f.resolver, dids, true, func(did string) {
			if did == string(f.Alice) {
				c.meanwhile(f, fork)
			}
		})

		if !strings.Contains(got[groupEnd], c.want) {
			t.Errorf("%s: got %s, want it to contain %s", name, got[groupEnd], c.want)
		}
	}
}

func TestPrefetchedBundleExpiresAfterRefreshInterval(t *testing.T) {
	t.Parallel()
	for _, fresh := range []bool{false, true} {
		f := newFixture(t, nil)
		f.options.Refresh = time.Second
		dids := f.createBatch()
		f.mustResolve(f.Vault) // cache the provider now, because a later fetch would reveal the change
		q := Query{Batch: f.resolver.NewBatch(dids), Fresh: fresh}
		defer q.Batch.Close()
		for _, did := range dids[:aliceIndex] {
			rogue.Must(f.resolver.Find(t.Context(), did, q))
		}
		q.Batch.prefetch.running.Wait()

		// Alice's bundle is prefetched. Now the provider withdraws its acceptance of her strand.
		f.SetStrandAccepted(false)
		f.publish()
		f.advance(time.Second)
		if s := rogue.Must(f.resolver.Find(t.Context(), string(f.Alice), q)).Strands[0]; s.Withheld == "" {
			t.Errorf("fresh=%t: got the strand %+v, want it withheld", fresh, s)
		}
	}
}

// The resolver stores how many log entries a record has, and uses that count to detect a later rollback.
func TestBatchLookupStoresLogEntryCountBeforeReturning(t *testing.T) {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	dids := f.createBatch()[:11] // the passports that exist
	batch := f.resolver.NewBatch(dids)
	var work sync.WaitGroup
	for _, did := range dids {
		work.Go(func() {
			_, err := f.resolver.Find(t.Context(), did, Query{Batch: batch})
			if count, _ := f.options.Cache.Get(Counts, SubjectKey(rogue.DefaultCountry, merkle.RecordKey(did))); err != nil || count == nil {
				t.Errorf("%s: got error %v, cached count %x; want no error, and a count", did, err, count)
			}
		})
	}
	work.Wait()
	batch.Close()
	if !f.resolver.fetcher.transportOf(rogue.DefaultCountry).Limits.IsIdle() {
		t.Error("groups are still in memory after Close")
	}
}

// Query.Miss is the caller's rate limit on cache misses. For each miss that it allows, the resolver may prefetch creditPerMiss
// bundles.
func TestPrefetchingDoesNotExceedRateLimit(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	dids := f.createBatch()
	var ahead atomic.Int64
	f.node.SetHandler(editBatchLines(f.publish(), new(atomic.Int64), func(lines [][]byte) [][]byte {
		ahead.Add(int64(len(lines) - 1))
		return lines
	}))

	allowed := 2
	q := Query{
		Batch: f.resolver.NewBatch(dids),
		Miss: func(registry.Country) error {
			allowed--
			if allowed < 0 {
				return registry.Quota
			}
			return nil
		},
	}

	for _, did := range dids {
		_, _ = f.resolver.Find(t.Context(), did, q)
	}
	q.Batch.prefetch.running.Wait()
	q.Batch.Close()
	if ahead.Load() != 2*creditPerMiss {
		t.Errorf("got %d prefetched bundles for 2 misses, want %d", ahead.Load(), 2*creditPerMiss)
	}
}
