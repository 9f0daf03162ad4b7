package auditstore

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/registry/merkle"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// openStores opens one empty store per country, as a zone's auditor does. The caller must close them.
func openStores(t *testing.T, budget *MemoryBudget, countries int) (stores []*Store) {
	budget.SetLogCount(countries)
	disk := vfs.NewMem()
	for i := range countries {
		s := New(disk, fmt.Sprint("/country", i), budget)
		if err := s.Open(); err != nil {
			t.Fatal(err)
		}
		if err := s.LoadMerkleMap(t.Context()); err != nil {
			t.Fatal(err)
		}
		stores = append(stores, s)
	}
	return stores
}

func closeStores(t *testing.T, stores []*Store) {
	for _, s := range stores {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// addSubject commits one new subject, which also verifies the stored subjects against the map.
func addSubject(t *testing.T, s *Store) {
	t.Helper()
	head := s.LogPosition()
	head.Size++
	key := merkle.Key{byte(head.Size)}

	update := must(s.BeginUpdate([]merkle.Key{key}))
	opening, _ := update.Edit(key)
	opening.Count = 1
	if err := s.CommitUpdate(update, head, nil); err != nil {
		t.Fatal(err)
	}
}

// memTableBytes returns the store's memtable size, as recorded in Pebble's OPTIONS file.
func memTableBytes(s *Store) (size int64) {
	names := must(s.db.fs.List(s.db.dir))
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "OPTIONS-") })
	file := must(s.db.fs.Open(s.db.dir + "/" + slices.Max(names)))
	defer file.Close()

	_, rest, _ := strings.Cut(string(must(io.ReadAll(file))), "mem_table_size=")
	must(fmt.Sscan(rest, &size))
	return size
}

// A large store needs large memtables, because small ones make Pebble rewrite its data more often. The test changes the memory
// limit, so it does not run in parallel.
func TestLargeStoreGetsMaximumMemoryIfOthersAreEmpty(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(2 << 30))
	stores := openStores(t, new(MemoryBudget), 27)
	defer closeStores(t, stores)

	large := stores[0]
	addSubject(t, large)
	large.head.Subjects = 1_000_000
	addSubject(t, large)
	addSubject(t, large)

	if got := memTableBytes(large); got != maxMemTableBytes {
		t.Errorf("got memtables of %d bytes, want %d, as without other countries", got, maxMemTableBytes)
	}
}

// The stores of several countries grow large one after another. Together they must always fit into the memory limit of a single
// auditor.
func TestAllStoresFitInSharedMemoryBudget(t *testing.T) {
	const limit = 512 << 20
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	var budget MemoryBudget
	stores := openStores(t, &budget, 5)
	cache := budget.cache
	if cache.MaxSize() != limit/cacheShare {
		t.Errorf("got a cache of %d bytes, want %d", cache.MaxSize(), limit/cacheShare)
	}

	for _, grown := range stores {
		grown.head.Subjects = 1_000_000
		for _, s := range slices.Concat(stores, stores, stores) {
			addSubject(t, s)
			requireWithinBudget(t, stores, cache)
		}
	}

	want := cache.MaxSize() / 2 / memTables / int64(len(stores))
	for i, s := range stores {
		if got := memTableBytes(s); got != want {
			t.Errorf("store %d: got memtables of %d bytes, want an equal share of %d", i, got, want)
		}
	}

	closeStores(t, stores)
	if budget.cache != nil {
		t.Error("the cache outlives its last store")
	}
}

func requireWithinBudget(t *testing.T, stores []*Store, cache *pebble.Cache) {
	t.Helper()
	var total int64
	for _, s := range stores {
		total += memTables * memTableBytes(s)
	}
	if stores[0].db.budget.cache != cache || total > cache.MaxSize()/2 {
		t.Fatalf("got %d bytes of memtables, want at most half of one cache of %d", total, cache.MaxSize())
	}
}

// A store is closed and reopened when its memtables grow. The test makes the disk fail during the reopening.
func TestMemTableResizeRecoversFromDiskError(t *testing.T) {
	for kind, fault := range map[errorfs.OpKind]error{errorfs.OpCreate: syscall.ENOSPC, errorfs.OpList: syscall.EMFILE} {
		synctest.Test(t, func(t *testing.T) {
			var failing atomic.Bool
			disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if failing.Load() && op.Kind == kind {
					return fault
				}
				return nil
			}))
			s := New(disk, "/state", new(MemoryBudget))
			defer closeStores(t, []*Store{s})
			if err := errors.Join(s.Open(), s.LoadMerkleMap(t.Context())); err != nil {
				t.Fatal(err)
			}
			addSubject(t, s)
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}

			s.head.Subjects = 1_000_000
			failing.Store(true)
			if _, err := s.BeginUpdate(nil); !errors.Is(err, fault) || errors.Is(err, ErrDamaged) {
				t.Errorf("got %v, want %v, and no damage", err, fault)
			}

			failing.Store(false)
			time.Sleep(time.Minute)
			must(s.LeafCheckProgress())
			addSubject(t, s)
			addSubject(t, s)
			if got := memTableBytes(s); got != maxMemTableBytes {
				t.Errorf("after %v: got memtables of %d bytes, want %d", fault, got, maxMemTableBytes)
			}
		})
	}
}
