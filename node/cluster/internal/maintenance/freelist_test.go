package maintenance

import "testing"

func TestLogRewriteIsDueWhenFreelistWritesExceedLogSize(t *testing.T) {
	const logBytes = 100 << 20
	var cost freelistCost

	for _, step := range []struct {
		name    string
		appends uint64
		free    int64
		want    bool
	}{
		{"a short list, written very often", 1_000_000, 1 << 20, false},
		{"64 KiB, a thousand times", 1_001_000, 32 << 20, false},
		{"and a thousand times more", 1_002_000, 32 << 20, true},
		{"just after that", 1_002_010, 32 << 20, false},
		{"a very long list", 1_002_010, 200 << 20, true},
	} {
		if got := cost.isRewriteDue(step.appends, step.free, logBytes); got != step.want {
			t.Errorf("%s: a rewrite is due: %v, want %v", step.name, got, step.want)
		}
	}
}
