package state

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/internal/testkit"
)

// A disk error from a compaction clears by itself once the disk works again. Clearing it must not depend on a flush, because a
// node that rejects writes has nothing to flush.
func TestCompactionErrorIsClearedWhenDiskRecovers(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var creatable atomic.Int64 // how many more files can be created
		creatable.Store(1000)
		s := openMem(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind != errorfs.OpCreate {
				return nil
			}
			if left := creatable.Add(-1); left < 0 {
				return syscall.EIO
			}
			return nil
		})))
		defer s.Close()

		// Flush until Pebble starts a compaction, which fails.
		fx := fixtureOn(t, s)
		for flushes := 0; flushes < 50 && s.DiskError() == nil; flushes++ {
			creatable.Store(1) // one file is enough for the flush, but not for the compaction after it
			fx.createPassport()
			_ = s.Flush() // Flush may already return the compaction's error
			time.Sleep(time.Second)
		}

		// The error stays for as long as no file can be created.
		time.Sleep(5 * pebbledisk.QuietPeriod)
		if err := s.DiskError(); !errors.Is(err, syscall.EIO) {
			t.Errorf("while the disk fails: DiskError() = %v, want EIO", err)
		}

		creatable.Store(1000)
		testkit.Eventually(t, "the end of the disk error", func() bool { return s.DiskError() == nil })
		fx.checkIntegrity()
	})
}
