package transport

import (
	"testing"
	"time"
)

const roundTrip = 300 * time.Millisecond

func TestBulkRequestSizeAdaptsToLinkSpeed(t *testing.T) {
	p := NewBulkRequestSizer(64)
	for _, step := range []struct {
		what            string
		bundles, before int
		took            time.Duration
		size            int
		slow            bool
	}{
		{"a small and quick group", 2, 0, roundTrip, 64, false},
		{"a silent node", 0, 2, 3 * time.Second, 4, false},
		{"a slow group alone", 64, 2, 4 * time.Second, 8, true},
		{"a group beside that one", 64, 2, 4 * time.Second, 16, true},
		{"a timeout", 0, 130, 10 * time.Second, 4, true},
		{"a quick group", 64, 130, roundTrip, 64, true},
	} {
		p.AdjustSize(step.bundles, step.before, step.took)
		if p.Size != step.size || p.Slow != step.slow {
			t.Errorf("after %s: got %+v, want the size %d, and slow: %t", step.what, p, step.size, step.slow)
		}
	}
}
