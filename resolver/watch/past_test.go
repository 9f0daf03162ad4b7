package watch

import (
	"slices"
	"testing"
)

func TestNearbyLogRangesAreMerged(t *testing.T) {
	t.Parallel()
	spans := []span{{9000, 9000}, {7, 7}, {5000, 8000}, {6000, 6000}, {0, 0}, {20000, 40000}, {30000, 30000}}
	want := []span{{0, 7}, {5000, 9000}, {20000, 29999}}
	if got := joinSpans(spans, 30000); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
