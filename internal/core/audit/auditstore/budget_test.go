package auditstore

import (
	"runtime/debug"
	"testing"

	"github.com/cockroachdb/pebble/v2"
)

// An auditor of many countries must fit into the same memory limit as an auditor of one.
func TestStoresShareOneBudget(t *testing.T) {
	const limit = 8 << 30
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))

	for _, logs := range []int{1, 30, 250} {
		var budget Budget
		budget.SetLogs(logs)
		caches := map[*pebble.Cache]bool{}
		var allMemTables uint64
		for range logs {
			cache, memTableBytes := budget.acquire()
			caches[cache] = true
			allMemTables += memTables * memTableBytes
		}

		size := budget.cache.MaxSize()
		if len(caches) != 1 || size != limit/cacheShare || allMemTables > uint64(size/2) {
			t.Errorf("%d logs: got %d caches of %d bytes and %d bytes of memtables, want one cache of %d that they fill at most half",
				logs, len(caches), size, allMemTables, limit/cacheShare)
		}

		for range logs {
			budget.release()
		}
		if budget.cache != nil {
			t.Errorf("%d logs: the cache outlives its last store", logs)
		}
	}
}
