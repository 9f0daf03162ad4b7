package server

import (
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/resolver"
)

// mustSucceed panics if a setup step fails. It is like rogue.Must, for calls that return only an error.
func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

// setOne is an update that stores a value of one byte.
func setOne([]byte) []byte { return []byte{1} }

// A sweep deletes the cached responses that exceed a given age. It keeps the store's other kinds of data, which are on other
// shelves. A store on a full disk can be read, but not written.
func TestSweepDeletesOnlyExpiredResponses(t *testing.T) {
	t.Parallel()
	dir, now := t.TempDir(), time.Now()
	open := func(reserve uint64) *store {
		return rogue.Must(openStore(dir, reserve, func() time.Time { return now }, slog.New(slog.DiscardHandler)))
	}

	s := open(1)
	wantKept := map[resolver.Shelf]int{resolver.Answers: 1, resolver.Counts: 2, resolver.Homes: 2, resolver.Logs: 2}

	// Each shelf gets two values. At the sweep they are two hours and one hour old, and the limit is 90 minutes.
	for i := range byte(2) {
		for shelf := range wantKept {
			mustSucceed(s.Update(shelf, resolver.Key{i}, setOne))
		}
		now = now.Add(time.Hour)
	}

	mustSucceed(errors.Join(s.sweep(t.Context(), 90*time.Minute), s.db.Close()))
	s = open(math.MaxUint64) // with this reserve, every disk is full
	defer s.db.Close()
	for shelf, want := range wantKept {
		// Each value is one byte long, so the sum of the lengths is the number of values.
		n := len(rogue.Must(s.Get(shelf, resolver.Key{0}))) + len(rogue.Must(s.Get(shelf, resolver.Key{1})))
		if n != want {
			t.Errorf("the sweep kept %d %s, want %d", n, shelf, want)
		}
	}

	if err := s.Update(resolver.Counts, resolver.Key{2}, setOne); err == nil || !strings.Contains(err.Error(), "MiB free") {
		t.Errorf("Update on a full disk: got %v, want an error that names the free space", err)
	}
	if got := cause.Of(s.checkWritable()); got != cause.DiskFull {
		t.Errorf("checkWritable on a full disk: got the cause %q, want %q", string(got), string(cause.DiskFull))
	}
}

func TestCorruptSSTableMakesHealthCheckFail(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := rogue.Must(openStore(dir, 1, time.Now, slog.New(slog.DiscardHandler)))
	defer s.db.Close()
	mustSucceed(errors.Join(s.Update(resolver.Counts, resolver.Key{}, setOne), s.db.Flush()))
	overwrite(dir, "*.sst", 0)
	if _, err := s.Get(resolver.Counts, resolver.Key{}); err == nil || s.check() == nil {
		t.Errorf("Get = %v, check = %v, want errors from both", err, s.check())
	}
}

// fullDiskFS is a file system on which creating a table file fails with ENOSPC while the "full" field is set.
type fullDiskFS struct {
	vfs.FS
	full *atomic.Bool
}

func (d fullDiskFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if d.full.Load() && filepath.Ext(name) == ".sst" {
		return nil, syscall.ENOSPC
	}
	return d.FS.Create(name, category)
}

// If Pebble has no space to flush a table, the store returns errors instead of waiting for the flush.
func TestFailedFlushIsReportedWithoutHanging(t *testing.T) {
	t.Parallel()
	disk := fullDiskFS{vfs.NewMem(), new(atomic.Bool)}
	dir := t.TempDir()
	defer disk.full.Store(false)

	open := func() (*store, error) { return openStoreOn(disk, dir, 1, time.Now, slog.New(slog.DiscardHandler)) }
	s := rogue.Must(open())
	mustSucceed(s.Update(resolver.Counts, resolver.Key{1}, setOne))
	mustSucceed(s.db.Close())

	// The disk is full when the store opens.
	disk.full.Store(true)
	if _, err := open(); !errors.Is(err, syscall.ENOSPC) || strings.Contains(err.Error(), "damaged") {
		t.Errorf("open on a full disk: got %v, want ENOSPC and no mention of damage", err)
	}

	// The disk fills while the store runs.
	running := fullDiskFS{vfs.NewMem(), new(atomic.Bool)}
	s = rogue.Must(openStoreOn(running, dir, 1, time.Now, slog.New(slog.DiscardHandler)))
	mustSucceed(s.Update(resolver.Counts, resolver.Key{1}, setOne))
	running.full.Store(true)
	flushed := rogue.Must(s.db.AsyncFlush())
	<-s.background.first // the first background error
	if s.check() == nil || s.Update(resolver.Counts, resolver.Key{2}, setOne) == nil {
		t.Error("after a failed flush: check or Update succeeded, want errors from both")
	}

	running.full.Store(false)
	<-flushed
	mustSucceed(s.db.Close())
}

// A record's entry count protects against a rollback, so Get may return a count only once it is durable.
func TestEntryCountIsDurableBeforeItIsReadable(t *testing.T) {
	t.Parallel()
	dir, disk := t.TempDir(), vfs.NewCrashableMem()
	open := func(on vfs.FS) *store {
		return rogue.Must(openStoreOn(on, dir, 1, time.Now, slog.New(slog.DiscardHandler)))
	}

	s := open(disk)
	defer s.db.Close()
	s.syncing.Add(100) // simulate many concurrent writes, so that fsyncs are delayed
	var writing sync.WaitGroup
	defer writing.Wait()

	writing.Go(func() {
		for i := range byte(8) {
			mustSucceed(s.Update(resolver.Counts, resolver.Key{i}, setOne))
		}
	})

	// Simulate a power failure at the moment at which each count becomes visible.
	var crashes []vfs.FS
	for i := range byte(8) {
		for rogue.Must(s.Get(resolver.Counts, resolver.Key{i})) == nil {
			runtime.Gosched()
		}
		crashes = append(crashes, disk.CrashClone(vfs.CrashCloneCfg{}))
	}

	for i, crashed := range crashes {
		after := open(crashed)
		if rogue.Must(after.Get(resolver.Counts, resolver.Key{byte(i)})) == nil {
			t.Errorf("count %d was read, and then lost", i)
		}
		mustSucceed(after.db.Close())
	}
}

// The health check's error names a checkpoint file that contains truncated JSON. The result is cached for filesCheckedFor.
func TestHealthCheckFindsCorruptCheckpoint(t *testing.T) {
	t.Parallel()
	now := time.Now()
	s := rogue.Must(openStore(t.TempDir(), 1, func() time.Time { return now }, slog.New(slog.DiscardHandler)))
	defer s.db.Close()

	mustSucceed(s.Update(resolver.Logs, resolver.Key{}, func([]byte) []byte { return []byte(`{"sealed":`) }))
	path := s.Path(resolver.Logs, resolver.Key{})
	if err := s.check(); err == nil || !strings.Contains(err.Error(), filepath.Base(path)) {
		t.Errorf("got %v, want the name of the file", err)
	}

	mustSucceed(os.Remove(path))
	now = now.Add(filesCheckedFor)
	if err := s.check(); err != nil {
		t.Errorf("check after the file was removed: got %v, want nil", err)
	}
}

func TestCacheSweepDetectsCorruptEntryCounts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := rogue.Must(openStore(dir, 1, time.Now, slog.New(slog.DiscardHandler)))
	defer s.db.Close()
	mustSucceed(errors.Join(s.Update(resolver.Counts, resolver.Key{}, setOne), s.db.Flush()))
	overwrite(dir, "*.sst", 0)
	if err := s.sweep(t.Context(), time.Hour); err == nil || s.check() == nil {
		t.Errorf("sweep = %v, check = %v, want errors from both", err, s.check())
	}
}

// The function overwrite corrupts one of the store's files: the newest one whose name matches the pattern.
func overwrite(dir, pattern string, at int64) {
	matches := rogue.Must(filepath.Glob(filepath.Join(dir, "records", pattern)))
	f := rogue.Must(os.OpenFile(slices.Max(matches), os.O_WRONLY, 0))
	defer f.Close()
	rogue.Must(f.WriteAt([]byte("damage"), at))
}

// By default, Pebble would mistake the corruption for the end of the write-ahead log, and drop all counts after it.
func TestOpenRejectsCorruptWriteAheadLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func() (*store, error) { return openStore(dir, 1, time.Now, slog.New(slog.DiscardHandler)) }
	s := rogue.Must(open())
	for i := range byte(8) {
		mustSucceed(s.Update(resolver.Counts, resolver.Key{i}, func([]byte) []byte { return make([]byte, 16<<10) }))
	}

	mustSucceed(s.db.Close())
	overwrite(dir, "*.log", 100)
	s, err := open()
	if err == nil {
		defer s.db.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestReadErrorIsReportedUntilDiskRecovers(t *testing.T) {
	t.Parallel()
	fault := &errorfs.Toggle{Injector: errorfs.ErrInjected.If(errorfs.Reads)}
	s := rogue.Must(openStoreOn(errorfs.Wrap(vfs.NewMem(), fault), t.TempDir(), 1, time.Now, slog.New(slog.DiscardHandler)))
	defer s.db.Close()

	mustSucceed(errors.Join(s.Update(resolver.Counts, resolver.Key{}, setOne), s.db.Flush()))
	fault.On()
	if _, err := s.Get(resolver.Counts, resolver.Key{}); err == nil || s.checkReadable() == nil || s.check() == nil {
		t.Errorf("while reads fail: Get = %v, check = %v, want errors from both and from checkReadable", err, s.check())
	}

	fault.Off()
	// An unready resolver gets no traffic, so the store must recover without a call of Get.
	if err := s.checkReadable(); err != nil {
		t.Errorf("checkReadable after the fault: got %v, want nil", err)
	}
}

func TestTransientErrorDoesNotAdviseDeletingCache(t *testing.T) {
	dir := t.TempDir()
	testkit.ExpectOpenFileLimitError(t, func() error {
		_, err := openStore(dir, 1, time.Now, slog.New(slog.DiscardHandler))
		return err
	})
}

// While many writes are waiting, a timer delays each fsync. Other tests run a whole resolver in virtual time. There, the timer
// must fire even while goroutines are blocked on the lock that the writer holds.
func TestDelayedSyncFinishesInVirtualTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := rogue.Must(openStoreOn(vfs.NewMem(), t.TempDir(), 1, time.Now, slog.New(slog.DiscardHandler)))
		defer s.db.Close()
		s.syncing.Add(100)

		const writers = 8
		var wg sync.WaitGroup
		for range writers {
			wg.Go(func() {
				mustSucceed(s.Update(resolver.Counts, resolver.Key{}, func(old []byte) []byte { return append(old, 1) }))
			})
		}
		wg.Wait()

		if got := len(rogue.Must(s.Get(resolver.Counts, resolver.Key{}))); got != writers {
			t.Errorf("the value shows %d updates, want %d", got, writers)
		}
	})
}
