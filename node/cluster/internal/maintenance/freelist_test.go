package maintenance

import "testing"

// Bolt writes its freelist with each append. A rewrite of the file is due once these writes have cost as much as the rewrite
// would. The steps share one freelistCost, so their order matters.
func TestFreelistOverheadTriggersRaftLogRewrite(t *testing.T) {
	const logBytes = 100 << 20
	var cost freelistCost

	for _, step := range []struct {
		name    string
		appends uint64 // cumulative count
		free    int64  // bytes in free pages (the freelist's size is 1/512 of this)
		want    bool
	}{
		// Up to 4 MiB of free pages count as harmless.
		{name: "a short list, written very often", appends: 1_000_000, free: 1 << 20, want: false},
		// A thousand writes of a 64 KiB freelist cost 62.5 MiB. Two thousand cost more than the log's 100 MiB, which triggers a
		// rewrite and resets the cost.
		{name: "64 KiB, a thousand times", appends: 1_001_000, free: 32 << 20, want: false},
		{name: "and a thousand times more", appends: 1_002_000, free: 32 << 20, want: true},
		{name: "just after that", appends: 1_002_010, free: 32 << 20, want: false},
		// More than 128 MiB of free pages make a rewrite due at once.
		{name: "a very long list", appends: 1_002_010, free: 200 << 20, want: true},
	} {
		if got := cost.isRewriteDue(step.appends, step.free, logBytes); got != step.want {
			t.Errorf("%s: a rewrite is due: got %v, want %v", step.name, got, step.want)
		}
	}
}
