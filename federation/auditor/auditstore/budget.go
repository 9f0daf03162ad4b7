package auditstore

import (
	"math"
	"runtime/debug"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

const (
	defaultCacheBytes = 96 << 20 // used if no memory limit is set
	minCacheBytes     = 16 << 20
	maxCacheBytes     = 1 << 30
	cacheShare        = 8 // the cache gets 1/cacheShare of the memory limit

	minMemTableBytes = 256 << 10
	maxMemTableBytes = 16 << 20

	// largeSubjects is the number of subjects at which a store needs larger memtables. A smaller store holds at most 7 MB of
	// data, so compacting it is cheap.
	largeSubjects = 1 << 16

	// memTables is how many memtables a store can hold: one being written, one being flushed, and one kept for reuse.
	memTables = 3
)

// MemoryBudget divides Pebble's memory among all stores of an auditor. The stores share one cache, whose size depends on Go's
// memory limit. Pebble counts memtables as part of that cache, and the budget gives half of the cache to memtables. Small stores
// get memtables of the minimum size, and large stores split the rest of that half equally. The zero value assumes a single log. A
// MemoryBudget is safe for concurrent use.
type MemoryBudget struct {
	mu     sync.Mutex
	logs   int
	shares map[*database]*share // one for each open store
	cache  *pebble.Cache
}

// A share is one store's part of a MemoryBudget.
type share struct {
	large bool
	extra int64 // memtable size beyond minMemTableBytes, in bytes
}

// SetLogCount sets the number of logs that share the budget.
func (b *MemoryBudget) SetLogCount(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logs = n
}

// The method acquire returns the shared cache and the memtable size for d. The caller must later call b.release.
func (b *MemoryBudget) acquire(d *database) (cache *pebble.Cache, memTableBytes uint64) {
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

// isResized records an open store's number of subjects, and reports whether b.acquire would now return a different memtable size.
func (b *MemoryBudget) isResized(d *database, subjects int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	own := b.shares[d]
	own.large = own.large || subjects >= largeSubjects
	return b.extraFor(own) != own.extra
}

// extraFor returns how many bytes the given store's memtables may have beyond minMemTableBytes. Large stores split the spare
// memory equally, but a store gets less while others still hold more than their share. The caller holds b.mu.
func (b *MemoryBudget) extraFor(own *share) int64 {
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

func (b *MemoryBudget) release(d *database) {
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
