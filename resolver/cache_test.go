package resolver

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/merkle"
)

func TestUpdatesAreAtomic(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		var work sync.WaitGroup
		for range 20 {
			work.Go(func() {
				if err := f.options.Cache.Update(Counts, Key{}, func(old []byte) []byte { return append(old, 1) }); err != nil {
					f.Error(err)
				}
			})
		}
		work.Wait()
		if got := rogue.Must(f.options.Cache.Get(Counts, Key{})); len(got) != 20 {
			f.Errorf("%d of 20 updates count", len(got))
		}
	})
}

func TestCacheEvictsAnswersButNotCounts(t *testing.T) {
	t.Parallel()
	memory, dir := NewMemory(1), Dir(t.TempDir())
	for _, cache := range []Cache{memory, dir} {
		for shelf, want := range map[Shelf]int{Answers: 1, Counts: 2} {
			for i := range byte(2) {
				for _, path := range rogue.Must(filepath.Glob(filepath.Join(string(dir), "*", "*", "*"))) {
					rogue.Must(0, os.Chtimes(path, time.Time{}, time.Now().Add(-LongestStale-time.Hour)))
				}
				rogue.Must(0, cache.Update(shelf, Key{0, i}, func([]byte) []byte { return []byte{1} }))
			}
			if n := len(rogue.Must(cache.Get(shelf, Key{0, 0}))) + len(rogue.Must(cache.Get(shelf, Key{0, 1}))); n != want {
				t.Errorf("%T has %d %s: expected %d", cache, n, shelf, want)
			}
		}
	}
}

func TestTruncatedCountOrCheckpointFailsLookup(t *testing.T) {
	t.Parallel()
	dir := Dir(t.TempDir())
	f := newFixture(t, dir)
	f.wantEndpoint(endpoint)
	alice := merkle.RecordKey(string(f.Alice))
	rogue.Must(0, os.Truncate(dir.Path(Answers, SubjectKey(rogue.Country, alice)), 100))
	f.wantEndpoint(endpoint)
	for _, path := range []string{dir.Path(Counts, SubjectKey(rogue.Country, alice)), dir.Path(Logs, keyOf(f.Origin))} {
		f.advance(DefaultRefresh)
		rogue.Must(0, os.Truncate(path, 0))
		f.wantError(f.Alice, CacheFailed, filepath.Base(path))
		rogue.Must(0, os.Remove(path))
		f.wantEndpoint(endpoint)
	}
}

// So many keys share buckets.
func TestMemoryCacheBehavesLikeMap(t *testing.T) {
	t.Parallel()
	m, model := NewMemory(5000), map[Key][]byte{}
	for i := range 30_000 {
		k, value := keyOf(strconv.Itoa(i%4999)), bytes.Repeat([]byte{byte(i)}, i%7)
		if len(value) == 0 {
			value = nil
		}
		if got := rogue.Must(m.Get(Answers, k)); !bytes.Equal(got, model[k]) {
			t.Fatalf("step %d: %x: expected %x", i, got, model[k])
		}
		model[k] = rogue.Must(value, m.Update(Answers, k, func([]byte) []byte { return value }))
	}
}
