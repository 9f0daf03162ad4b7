package node

import (
	"cmp"

	"github.com/docker/go-units"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/memory"
	"github.com/dcann/dcann/node/state"
)

// This file fits a node into its memory limit. The caches and the requests in flight each get a fraction of it. The rest is
// for Raft, connections, the Merkle map, and garbage that is not collected yet.

// memoryBudgets holds the limits that a node reduces when memory is short. All are in bytes, except the number of connections.
type memoryBudgets struct {
	blockCache  int64 // Pebble counts its memtables against this limit
	memTable    int64
	answerCache int64
	requests    int64
	connections int64
}

const (
	// minMemoryLimit is the limit below which the budgets stop shrinking.
	minMemoryLimit = 192 << 20

	// minRequestBytes is the smallest memory budget for requests. With a smaller budget, one client address's share would be too
	// small for the largest request. The largest request transfers a passport from another country, and needs 2 ×
	// wire.MaxAttached bytes of memory.
	minRequestBytes = 112 << 20

	// baseMemory is what a busy node needs besides its budgets and the Merkle map.
	baseMemory = 88 << 20

	// mapCopies is how many copies of the Merkle map's top levels can be in memory at once. One is the live copy. A backup or a
	// full check needs three more: one for its snapshot of the state, one to load the stored map for comparison, and one to
	// rebuild the map from the rows.
	mapCopies = 4
)

// memoryBudgets returns the default budgets, reduced where MemoryLimit requires it. An explicit CacheBytes is used unchanged.
func (c Config) memoryBudgets() memoryBudgets {
	fit := func(byDefault, divisor int64) int64 {
		if c.MemoryLimit == 0 {
			return byDefault
		}
		return min(byDefault, max(c.MemoryLimit, minMemoryLimit)/divisor)
	}

	return memoryBudgets{
		blockCache:  cmp.Or(c.CacheBytes, fit(state.DefaultCacheBytes, 4)),
		memTable:    fit(state.DefaultMemTableBytes, 24),
		answerCache: fit(lookup.DefaultCacheBytes, 12),
		requests:    max(minRequestBytes, fit(lookup.DefaultMemoryBytes, 6)),
		connections: fit(httpservice.MaxConnections, 256<<10),
	}
}

// hasEnoughMemory reports whether MemoryLimit suffices for a state whose Merkle map takes mapBytes of memory.
func (c Config) hasEnoughMemory(mapBytes int64) bool {
	b := c.memoryBudgets()
	// Leave out the last quarter of the request budget. Only short requests may use that quarter, and they use little of the
	// memory that they reserve.
	requests := b.requests * 3 / 4
	return b.blockCache+b.answerCache+requests+baseMemory+mapCopies*mapBytes <= c.MemoryLimit
}

// neededMemory returns the smallest MemoryLimit that suffices. It has to search for the result, because the budgets grow with the
// limit.
func (c Config) neededMemory(mapBytes int64) int64 {
	const step = 16 << 20

	c.MemoryLimit = minMemoryLimit
	for !c.hasEnoughMemory(mapBytes) {
		c.MemoryLimit += step
	}
	return c.MemoryLimit
}

// checkMemory logs a warning if the node has too little memory for its state.
func (n *Node) checkMemory(s *session) {
	if n.config.MemoryLimit == 0 {
		return
	}
	mapBytes := s.store.MerkleMapMemoryBytes()
	if n.config.hasEnoughMemory(mapBytes) {
		return
	}

	needed := n.config.neededMemory(mapBytes)
	n.log.Warn("too little memory: under load or during a backup, this node may be slow or be killed; "+
		"raise the memory limit of its container or service, and GOMEMLIMIT if you have set it",
		"needs_memory", units.BytesSize(float64(memory.RequiredCgroupLimit(needed))),
		"needs_gomemlimit", units.BytesSize(float64(needed)),
		"gomemlimit", units.BytesSize(float64(n.config.MemoryLimit)),
		"cache_bytes", units.BytesSize(float64(n.config.memoryBudgets().blockCache)))
}
