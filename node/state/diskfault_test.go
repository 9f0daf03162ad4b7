package state

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// These tests inject write errors below Pebble.

// fullDisk makes every write fail for lack of space, while its "full" flag is set.
type fullDisk struct{ full atomic.Bool }

func (f *fullDisk) MaybeError(op errorfs.Op) error {
	if f.full.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
		return syscall.ENOSPC
	}
	return nil
}

func (f *fullDisk) String() string { return "full" }

// noRoomForCopies makes every write below the directory "copy" fail for lack of space.
type noRoomForCopies struct{}

func (noRoomForCopies) MaybeError(op errorfs.Op) error {
	if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && strings.HasPrefix(op.Path, "copy") {
		return syscall.ENOSPC
	}
	return nil
}

func (noRoomForCopies) String() string { return "no room for copies" }

// SnapshotTo fails at once on a full disk. If it waited for space, as the store's own writes do, it would block the
// node's shutdown.
func TestSnapshotFailsOnFullDisk(t *testing.T) {
	t.Parallel()
	s := openMem(t, errorfs.Wrap(vfs.NewMem(), noRoomForCopies{}))
	defer s.Close()
	fixtureOn(t, s).createPassport()
	if err := s.SnapshotTo("copy"); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("SnapshotTo: got %v, want ENOSPC", err)
	}
	if err := s.DiskError(); err != nil {
		t.Errorf("DiskError() = %v, want nil: only the snapshot's disk is full", err)
	}
	must(t, s.Flush())
}

// If the disk is full, the store continues in memory and reports the error, and Flush does not block. When there is space again,
// the store recovers without losing anything.
func TestStoreContinuesInMemoryWhileDiskIsFull(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var disk fullDisk
		mem := vfs.NewCrashableMem()
		reported := make(chan error, 100)

		s, err := Open("state", Options{
			FS:                errorfs.Wrap(mem, &disk),
			MemTableBytes:     256 << 10,
			CacheBytes:        1 << 20,
			OnBackgroundError: func(err error) { reported <- err },
			OnFatal:           func(err error) { t.Errorf("fatal: %v", err) },
		})
		must(t, err)

		fx := fixtureOn(t, s)
		fx.createPassport()
		disk.full.Store(true)
		p := fx.createPassport()
		if err := s.Flush(); !errors.Is(err, registry.Unavailable) {
			t.Errorf("Flush: got %v, want unavailable", err)
		}
		if err := <-reported; !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("OnBackgroundError got %v, want ENOSPC", err)
		}
		if !errors.Is(s.DiskError(), syscall.ENOSPC) {
			t.Errorf("DiskError() = %v, want ENOSPC", s.DiskError())
		}

		// Writes and reads still work, in memory.
		for range 50 {
			fx.createPassport()
		}

		fx.record(p.id)

		// With space again, everything reaches the disk. The crash clone has only what was synced.
		disk.full.Store(false)
		testkit.Eventually(t, "the store recovers", func() bool { return s.DiskError() == nil && s.Flush() == nil })
		want := dump(t, s)
		must(t, s.Close())
		again := openMem(t, mem.CrashClone(vfs.CrashCloneCfg{}))
		defer again.Close()
		wantSameDump(t, "after a full disk", dump(t, again), want)
	})
}

func TestApplyBlocksUntilDiskHasSpace(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var disk fullDisk
		s, err := Open("state", Options{FS: errorfs.Wrap(vfs.NewMem(), &disk), MemTableBytes: 64 << 10, CacheBytes: 1 << 20})
		must(t, err)
		fx := fixtureOn(t, s)
		must(t, s.Flush())
		disk.full.Store(true)
		done := make(chan struct{})

		go func() {
			defer close(done)
			fx.fill(1000, 100, 9) // 1,000 passports, far more than the memtables hold
		}()

		testkit.Eventually(t, "the disk error", func() bool { return s.DiskError() != nil })
		time.Sleep(time.Second) // fake time advances only once ApplyBatch is blocked
		select {
		case <-done:
			t.Fatal("everything was applied: the test needs more than fits in memory")
		default:
		}

		if _, err := s.Record(registry.NewID(testCountry, registry.OpIDOf([32]byte{1}))); !errors.Is(err, registry.NotFound) {
			t.Errorf("read of an unknown record while Apply waits: got %v, want not-found", err)
		}

		disk.full.Store(false)
		<-done
		fx.checkIntegrity()
		must(t, s.Close())
	})
}

// A write error other than a full disk is reported. Writes are retried with pauses, and closing does not hang.
func TestFailedDiskWriteIsReportedAndRetried(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		broken := errors.New("input/output error")
		var failing atomic.Bool
		var failures atomic.Int64
		inj := errorfs.InjectorFunc(func(op errorfs.Op) error {
			if failing.Load() && op.Kind == errorfs.OpFileWrite {
				failures.Add(1)
				return broken
			}
			return nil
		})

		s, err := Open("state", Options{
			FS:            errorfs.Wrap(vfs.NewMem(), inj),
			MemTableBytes: 256 << 10,
			CacheBytes:    1 << 20,
			OnFatal:       func(error) {},
		})
		must(t, err)

		fx := fixtureOn(t, s)
		failing.Store(true)
		fx.createPassport()
		if err := s.Flush(); !errors.Is(err, registry.Unavailable) {
			t.Errorf("Flush: got %v, want unavailable", err)
		}
		if s.DiskError() == nil {
			t.Error("DiskError() = nil, want the write error")
		}

		before := failures.Load()
		time.Sleep(time.Second)
		if n := failures.Load() - before; n > 20 {
			t.Errorf("%d write attempts in a second, want at most 20", n)
		}

		failing.Store(false)
		testkit.Eventually(t, "the end of the disk error", func() bool { return s.DiskError() == nil })
		must(t, s.Close())
	})
}
