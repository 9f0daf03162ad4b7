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

func TestCacheUpdatesAreAtomic(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		var work sync.WaitGroup
		for range 20 {
			work.Go(func() {
				if err := f.options.Cache.Update(Counts, Key{}, func(old []byte) []byte { return append(old, 1) }); err != nil {
					f.Errorf("concurrent Update: %v", err)
				}
			})
		}
		work.Wait()
		if got := rogue.Must(f.options.Cache.Get(Counts, Key{})); len(got) != 20 {
			f.Errorf("got %d appended bytes, want one from each of the 20 updates", len(got))
		}
	})
}

// The memory cache evicts answers when it has too many, and the disk cache when they are too old. Neither may evict entry counts,
// because the resolver needs the counts to detect a rollback of the registry.
func TestCacheEvictionPreservesRollbackDetection(t *testing.T) {
	t.Parallel()
	memory := NewMemory(1)
	dir := Dir(t.TempDir())
	for _, cache := range []Cache{memory, dir} {
		// Store two values in each namespace. The table says how many must remain.
		for shelf, want := range map[Shelf]int{Answers: 1, Counts: 2} {
			for i := range byte(2) {
				// Make all files old enough for eviction, and then store a value of one byte.
				for _, path := range rogue.Must(filepath.Glob(filepath.Join(string(dir), "*", "*", "*"))) {
					rogue.Must(0, os.Chtimes(path, time.Time{}, time.Now().Add(-LongestStale-time.Hour)))
				}
				rogue.Must(0, cache.Update(shelf, Key{0, i}, func([]byte) []byte { return []byte{1} }))
			}

			first := rogue.Must(cache.Get(shelf, Key{0, 0}))
			second := rogue.Must(cache.Get(shelf, Key{0, 1}))
			if got := len(first) + len(second); got != want {
				t.Errorf("%T: got %d %s, want %d", cache, got, shelf, want)
			}
		}
	}
}

func TestLookupFailsIfCacheFileIsTruncated(t *testing.T) {
	t.Parallel()
	dir := Dir(t.TempDir())
	f := newFixture(t, dir)
	f.wantEndpoint(endpoint)

	// A truncated answer is simply fetched again.
	alice := merkle.RecordKey(string(f.Alice))
	rogue.Must(0, os.Truncate(dir.Path(Answers, SubjectKey(rogue.DefaultCountry, alice)), 100))
	f.wantEndpoint(endpoint)

	// A truncated count or checkpoint is an error until the operator removes the file.
	for _, path := range []string{dir.Path(Counts, SubjectKey(rogue.DefaultCountry, alice)), dir.Path(Logs, keyOf(f.Origin))} {
		f.advance(DefaultRefresh)
		rogue.Must(0, os.Truncate(path, 0))
		f.wantError(f.Alice, CacheFailed, filepath.Base(path))
		rogue.Must(0, os.Remove(path))
		f.wantEndpoint(endpoint)
	}
}

// The test uses enough keys for hash buckets to collide. A nil value deletes a key.
func TestMemoryCacheBehavesLikeMap(t *testing.T) {
	t.Parallel()
	m := NewMemory(5000)
	model := map[Key][]byte{}
	for i := range 30_000 {
		k := keyOf(strconv.Itoa(i % 4999))
		value := bytes.Repeat([]byte{byte(i)}, i%7)
		if len(value) == 0 {
			value = nil
		}
		if got := rogue.Must(m.Get(Answers, k)); !bytes.Equal(got, model[k]) {
			t.Fatalf("step %d: Get = %x, want %x", i, got, model[k])
		}
		rogue.Must(0, m.Update(Answers, k, func([]byte) []byte { return value }))
		model[k] = value
	}
}
