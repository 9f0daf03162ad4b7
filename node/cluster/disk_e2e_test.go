//go:build e2e && linux

package cluster

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// smallDisk mounts a tmpfs of the given size, for example 64m.
func smallDisk(t *testing.T, size string) string {
	t.Helper()
	testkit.FailUnlessRoot(t)
	dir := filepath.Join(t.TempDir(), "disk")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fillDisk fills the disk until only about the given number of bytes is free. The returned function frees the space again.
func fillDisk(t *testing.T, dir string, left uint64) func() {
	t.Helper()
	space := health.NewFreeSpaceGuard(health.LocalDisk{}, dir, 0)
	f, err := os.Create(filepath.Join(dir, "ballast"))
	if err != nil {
		t.Fatal(err)
	}

	block := make([]byte, 16<<10)
	for space.MeasureFreeBytes() > left {
		if _, err := f.Write(block); err != nil {
			break
		}
	}

	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.Remove(f.Name()); err != nil {
			t.Error(err)
		}
	}
}

// writeUntilRefused runs several writers until each gets an error. It returns the acknowledged passports.
func (n *node) writeUntilRefused(t *testing.T) (acknowledged []*passport) {
	t.Helper()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for {
				p, op := newPassport()
				_, err := n.Submit(t.Context(), op)
				if err != nil {
					if registry.KindOf(err) != registry.Unavailable {
						t.Errorf("on a full disk: got %v, want unavailable", err)
					}
					return
				}
				mu.Lock()
				acknowledged = append(acknowledged, p)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return acknowledged
}

// mustRecover checks that the node accepts writes again, and has all acknowledged passports before and after a restart.
func (n *node) mustRecover(t *testing.T, acknowledged []*passport) {
	t.Helper()
	p, op := newPassport()
	testkit.Eventually(t, "writes after space returned", func() bool {
		_, err := n.Submit(t.Context(), op)
		return err == nil
	})

	for _, q := range append(acknowledged, p) {
		n.mustHavePassports(t, q)
	}
	n.restart(t, func(c *Config) {
		onRealDisk(c)
		noAutoFlush(c)
	})

	for _, q := range append(acknowledged, p) {
		n.mustHavePassports(t, q)
	}
	n.mustHaveNoLogGap(t)
}

// The test fills the disk three times. The disk holds either the Raft log alone, or both the Raft log and the state.
func TestNodeRecoversFromFullDiskWithoutRestart(t *testing.T) {
	t.Parallel()
	for _, what := range []string{"log", "log and state"} {
		runInBubble(t, what, func(t *testing.T) {
			disk, dir := smallDisk(t, "64m"), t.TempDir()
			if what == "log" {
				if err := os.Symlink(disk, filepath.Join(dir, "raft")); err != nil {
					t.Fatal(err)
				}
			} else {
				dir = disk
			}

			n := start(t, dir, func(c *Config) {
				onRealDisk(c)
				c.ElectionTimeout = 100 * time.Millisecond
				c.ProposeTimeout = 5 * time.Second
			})

			for range 3 {
				freeSpace := fillDisk(t, disk, 256<<10)
				acknowledged := n.writeUntilRefused(t)
				if err := n.CheckStalenessWithinLimit(); err != nil {
					t.Errorf("a full disk stopped reads: %v", err)
				}
				if err := n.Err(); err != nil {
					t.Fatalf("a full disk stopped the node: %v", err)
				}
				t.Logf("%d acknowledged until the disk was full", len(acknowledged))
				freeSpace()
				n.mustRecover(t, acknowledged)
			}
		})
	}
}

// With 64 MiB free and a reserve of 128 MiB, a node refuses writes before the disk is really full, and stays ready.
func TestWritesAreRejectedBeforeDiskIsFull(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := smallDisk(t, "192m")
		n := start(t, dir, func(c *Config) {
			onRealDisk(c)
			c.MinFree = 128 << 20
		})

		freeSpace := fillDisk(t, dir, 64<<20)
		time.Sleep(2 * time.Second) // the node measures free space only periodically
		acknowledged := n.writeUntilRefused(t)
		_, op := newPassport()
		_, err := n.Submit(t.Context(), op)
		if e, ok := err.(*registry.Error); !ok || e.Kind != registry.Unavailable || e.RetryAfter == 0 {
			t.Errorf("got %v, want unavailable, with a time to come again", err)
		}
		if s := n.Status(); n.data.Log.IsDiskFull() || s.FreeDiskBytes >= 128<<20 || n.CheckReady() != nil {
			t.Errorf("status %+v, ready %v, want a node short of space that never found the disk full, and answers reads", s, n.CheckReady())
		}
		freeSpace()
		n.mustRecover(t, acknowledged)
	})
}

// Raft panics if it cannot save its term, so the stable store waits for disk space instead of returning an error.
func TestTermIsSavedOnceDiskHasSpace(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		disk := smallDisk(t, "4m")
		open := func(path string) (raftlog.File, error) { return boltlog.Open(path, boltlog.NewBoltOptions(1<<20)) }
		log, err := raftlog.Open(filepath.Join(disk, raftlog.FileName), open, func(err error) { t.Error(err) })
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()

		// The log's own Set fails on a full disk.
		freeSpace := fillDisk(t, disk, 0)
		large := make([]byte, 512<<10)
		if err := log.Set([]byte("k"), large); err == nil || !log.IsDiskFull() {
			t.Fatalf("Set on a full disk: got %v, want an error and a log that reports Full", err)
		}

		// The stable store that Raft uses waits instead of failing, and succeeds once there is space.
		quit := make(chan struct{})
		stable := log.StableStore(quit)
		saved := make(chan error, 1)
		ended := make(chan struct{})
		go func() { saved <- stable.Set([]byte("k"), large) }()
		select {
		case err := <-saved:
			t.Fatalf("Set returned %v on a full disk, want it to block", err)
		case <-time.After(500 * time.Millisecond):
		}

		freeSpace()
		if err := <-saved; err != nil {
			t.Error(err)
		}

		// At shutdown, a waiting Set must not return an error, which would make Raft panic. Set ends the calling goroutine
		// instead.
		fillDisk(t, disk, 0)
		go func() {
			defer close(ended)
			t.Errorf("Set returned %v after quit, want it to end its goroutine", stable.Set([]byte("l"), large))
		}()
		close(quit)
		<-ended
	})
}

// A node that starts on a full disk waits for space. It neither panics nor loses anything.
func TestStartingNodeWaitsIfDiskIsFull(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		disk, dir := smallDisk(t, "64m"), t.TempDir()
		if err := os.Symlink(disk, filepath.Join(dir, "raft")); err != nil {
			t.Fatal(err)
		}

		n := start(t, dir, onRealDisk)
		var all []*passport
		for range 20 {
			p, op := newPassport()
			n.mustSubmit(t, op)
			all = append(all, p)
		}

		if err := n.close(); err != nil {
			t.Fatal(err)
		}
		freeSpace := fillDisk(t, disk, 0)
		again, err := open(t.Context(), dir, onRealDisk)
		if err != nil {
			freeSpace()
			t.Fatal(err)
		}

		*n = *again
		freeSpace()
		if err := n.WaitReady(t.Context()); err != nil {
			t.Fatal(err)
		}

		for _, p := range all {
			n.mustHavePassports(t, p)
		}
	})
}

// An idle node, which writes nothing, must also detect that its disk hangs.
func TestIdleNodeIsNotAliveWhileDiskHangs(t *testing.T) {
	t.Parallel() // this test uses no synctest bubble, because a bubble's clock stops during a system call
	n := start(t, t.TempDir(), onRealDisk)
	n.waitIdle(t)

	// Opening a pipe for writing blocks until the pipe has a reader.
	pipe := filepath.Join(n.cfg.Dir, health.DiskProbeFileName)
	if err := os.RemoveAll(pipe); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	mustBlockLiveness(t, n, func() {
		fd, err := unix.Open(pipe, unix.O_RDONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Close(fd) })
	})
}

// With production settings, the Raft log's file has no unsynced pages once a write is acknowledged.
func TestAcknowledgedWriteIsSynced(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		unsyncedPages := func(change func(*Config)) uint64 {
			n := start(t, t.TempDir(), change)
			_, op := newPassport()
			n.mustSubmit(t, op)
			var pages unix.Cachestat_t
			err := n.data.Log.RunExclusively(func() error {
				f, err := os.Open(n.data.Log.Path())
				if err != nil {
					return err
				}
				defer f.Close()
				return unix.Cachestat(uint(f.Fd()), new(unix.CachestatRange), &pages, 0)
			})
			if err != nil {
				t.Logf("the kernel does not count unsynced pages, as Linux 6.5 does: %v", err)
			}
			return pages.Dirty + pages.Writeback
		}
		if pages := unsyncedPages(onRealDisk); pages > 0 {
			t.Errorf("%d pages of the log were written and not synced", pages)
		}
		t.Logf("without syncs there are %d such pages", unsyncedPages(nil))
	})
}
