package health

import (
	"testing"

	"github.com/dcann/dcann/node/clock"
)

// NewFreeSpaceGuard takes the first measurement itself. Otherwise concurrent callers of CheckRoomForWrite would see a full disk
// while the first measurement was in progress.
func TestNewGuardDoesNotFalselyReportFullDisk(t *testing.T) {
	t.Parallel()
	f := NewFreeSpaceGuard(LocalDisk{}, t.TempDir(), 1) // a reserve of one byte
	f.measuredAt.Store(int64(clock.SinceStart()))       // pretend that another caller is measuring the free space
	if err := f.CheckRoomForWrite(PriorityOrdinary); err != nil {
		t.Errorf("Check during the first measurement: got %v, want nil", err)
	}
}
