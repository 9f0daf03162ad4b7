package pebbledisk

import (
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
)

// The small probe file can be written, but real writes keep failing. The failures must be reported as a single outage.
func TestDiskOutageContinuesIfOnlyProbeWritesSucceed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		outages := 0
		d := New(vfs.NewMem(), "", false, func(error) { outages++ })
		defer d.Close()
		if err := d.CheckWritable(); err != nil {
			t.Fatal(err)
		}

		// Each failed write pauses for retryInterval, so this loop lasts three times QuietPeriod, the minimum time before an
		// error is cleared.
		for range 3 * QuietPeriod / retryInterval {
			_ = d.do(func() error { return syscall.EFBIG })
		}

		if outages != 1 {
			t.Errorf("%d outages were reported, want 1", outages)
		}
	})
}
