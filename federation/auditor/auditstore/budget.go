package auditstore

import (
	"math"
	"runtime/debug"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

const (
	defaultCacheBytes = 96 << 20 // without a memory limit
	minCacheBytes     = 16 << 20
	maxCacheBytes     = 1 << 30
	cacheShare        = 8 // the cache gets this fraction of the memory limit

	minMemTableBytes = 256 << 10
	maxMemTableBytes = 16 << 20

	// largeSubjects is the size from which a store needs larger memtables. Compactions rewrite a smaller one, of 7 MB, in no time.
	largeSubjects = 1 << 16

	// memTables is how many memtables a store can hold: one is written, one is flushed, and one waits for reuse.
	memTables = 3
)

// Budget is the memory that Pebble may use for all stores of an auditor. They share one cache, which follows Go's memory limit.
// Pebble counts memtables against the cache, and together they get half of it. Each small store has the smallest memtables, and
// the large ones share the rest equally. The zero Budget is for one log. It is safe for concurrent use.
type Budget struct {
	mu     sync.Mutex
	logs   int
	shares map[*database]*share // of the open stores
	cache  *pebble.Cache
}

// share is one store's part of a Budget.
type share struct {
	large bool
	extra int64 // the bytes that each of its memtables has beyond minMemTableBytes
}

// SetLogs says how many logs share the budget.
func (b *Budget) SetLogs(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logs = n
}

// acquire returns the cache, and the size of a memtable of d. The caller must call release.
func (b *Budget) acquire(d *database) (cache *pebble.Cache, memTableBytes uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.cache == nil {
		limit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
		b.cache = pebble.NewCache(cacheBytes(limit))
		b.shares = map[*database]*share{}
	}
	if b.shares[d] == nil {
		b.shares[d] = new(share)
	}

	own := b.shares[d]
	own.extra = b.extraFor(own)
	return b.cache, uint64(minMemTableBytes + own.extra)
}

// isResized notes the size of an open store, and reports whether acquire would now give it other memtables.
func (b *Budget) isResized(d *database, subjects int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	own := b.shares[d]
	own.large = own.large || subjects >= largeSubjects
	return b.extraFor(own) != own.extra
}

// extraFor returns what a store may have now. That is less than its equal part until the others have given up their excess.
// The caller holds b.mu.
func (b *Budget) extraFor(own *share) int64 {
	if !own.large {
		return 0
	}

	var large, taken int64
	for _, s := range b.shares {
		if s.large {
			large++
		}
		if s != own {
			taken += s.extra
		}
	}

	reserved := minMemTableBytes * int64(max(b.logs, 1))
	spare := b.cache.MaxSize()/2/memTables - reserved
	return max(0, min(spare/large, spare-taken, maxMemTableBytes-minMemTableBytes))
}

func (b *Budget) release(d *database) {
	b.mu.Lock()
	defer b.mu.Unlock()

	delete(b.shares, d)
	if len(b.shares) == 0 {
		b.cache.Unref()
		b.cache = nil
	}
}

func cacheBytes(memoryLimit int64) int64 {
	if memoryLimit == math.MaxInt64 {
		return defaultCacheBytes
	}
	return min(max(memoryLimit/cacheShare, minCacheBytes), maxCacheBytes)
}
