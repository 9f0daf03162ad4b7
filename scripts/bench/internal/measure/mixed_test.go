package measure

import "testing"

// 250 writes take a quarter of a second, and so do their 1,250 lookups.
func TestHalfLoadCountsLookupsAndWritesTogether(t *testing.T) {
	if got := halfLoad(5000, 1000); got != 250 {
		t.Errorf("got %d writes a second, want 250", got)
	}
}
