package node

import (
	"testing"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/memory"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// limitedTo returns the configuration of a node in a cgroup with the given memory limit.
func limitedTo(cgroupMiB int64) Config {
	return Config{Parts: Parts{MemoryLimit: memory.GoMemoryLimitFor(cgroupMiB << 20)}}
}

// The budgets shrink with the memory limit, down to fixed minima. An explicit cache size is kept whatever the limit.
func TestCacheAndRequestBudgetsShrinkWithMemoryLimit(t *testing.T) {
	// The fields are the bytes for the block cache, a memtable, the response cache and requests, and the number of connections.
	defaults := memoryBudgets{128 << 20, 16 << 20, 128 << 20, 192 << 20, 4096}
	ownCache := limitedTo(384)
	ownCache.CacheBytes = 1 << 30

	for name, c := range map[string]struct {
		config Config
		want   memoryBudgets
	}{
		"no limit":       {Config{}, defaults},
		"2 GiB":          {limitedTo(2048), defaults},
		"384 MiB":        {limitedTo(384), memoryBudgets{72 << 20, 12 << 20, 24 << 20, 112 << 20, 1152}},
		"far too little": {limitedTo(16), memoryBudgets{48 << 20, 8 << 20, 16 << 20, 112 << 20, 768}},
		"a setting wins": {ownCache, memoryBudgets{1 << 30, 12 << 20, 24 << 20, 112 << 20, 1152}},
	} {
		if got := c.config.memoryBudgets(); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// When a node warns of too little memory, it recommends a memory limit. That limit must be enough, and a limit that is 128 MiB
// lower must be too small. The expected limits come from the table in docs/reference/sizing.md.
func TestRecommendedMemoryLimitIsSufficient(t *testing.T) {
	for passports, wantMiB := range map[int64]int64{100_000: 384, 1_000_000: 448, 10_000_000: 768, 100_000_000: 3520} {
		mapBytes := 7 * passports // the Merkle map's size in memory
		gotMiB := memory.RequiredCgroupLimit(limitedTo(64).neededMemory(mapBytes)) >> 20
		if gotMiB != wantMiB {
			t.Errorf("%d passports need %d MiB, want %d", passports, gotMiB, wantMiB)
		}
		if !limitedTo(gotMiB).hasEnoughMemory(mapBytes) || limitedTo(gotMiB-128).hasEnoughMemory(mapBytes) {
			t.Errorf("%d passports: %d MiB is not the limit at which the warning ends", passports, gotMiB)
		}
	}
}

// Even under a tiny memory limit, the budget for requests lets one body grow to more than twice wire.MaxAttached.
func TestLargestRequestFitsSmallestMemoryBudget(t *testing.T) {
	const step = 64 << 10
	total := limitedTo(16).memoryBudgets().requests
	budget := &limit.ResourceBudget{Total: total, Share: total, MaxSmall: step, Refuse: func(kind registry.Kind) error { return kind }}

	body := limit.Reservation{Budget: budget}
	for size := step; size <= 2*wire.MaxAttached+step; size += step {
		if err := body.Resize(size); err != nil {
			t.Fatalf("a client cannot hold %d bytes of %d: %v", size, total, err)
		}
	}
}
