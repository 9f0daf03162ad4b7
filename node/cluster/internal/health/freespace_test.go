package health

import (
	"testing"

	"github.com/dcann/dcann/node/clock"
)

// Former bug: while the first caller measured the free space, all others were told that nothing is free.
func TestFreeSpaceIsKnownFromTheBeginning(t *testing.T) {
	t.Parallel()
	f := NewFreeSpace(LocalDisk{}, t.TempDir(), 1) // a reserve of one byte
	f.measuredAt.Store(int64(clock.Steady()))      // as if another caller were measuring
	if err := f.Check(Ordinary); err != nil {
		t.Errorf("Check during the first measurement: got %v, want nil", err)
	}
}
