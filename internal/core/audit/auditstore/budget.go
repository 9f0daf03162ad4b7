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

	// memTables is how many memtables a store can hold: one is written, one is flushed, and one waits for reuse.
	memTables = 3
)

// Budget is the memory that Pebble may use for all stores of an auditor. They share one cache, which follows Go's memory limit.
// Pebble counts memtables against the cache, and together they get half of it. The zero Budget is for one log. It is safe for
// concurrent use.
type Budget struct {
	mu    sync.Mutex
	logs  int
	users int // of cache
	cache *pebble.Cache
}

// SetLogs says how many logs share the budget. It affects the stores that are opened afterwards.
func (b *Budget) SetLogs(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logs = n
}

// acquire returns the cache, and the size of a memtable. The caller must call release.
func (b *Budget) acquire() (cache *pebble.Cache, memTableBytes uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.users == 0 {
		limit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
		b.cache = pebble.NewCache(cacheBytes(limit))
	}
	b.users++

	share := b.cache.MaxSize() / 2 / int64(memTables*max(b.logs, 1))
	return b.cache, uint64(min(max(share, minMemTableBytes), maxMemTableBytes))
}

func (b *Budget) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.users--
	if b.users == 0 {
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
