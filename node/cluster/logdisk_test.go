package cluster

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/raftlog"
)

// openQuickLog opens a Raft log without fsync, so that the real disk does not slow the tests. Each append sleeps for a
// millisecond instead, which lets other goroutines interleave with it.
func openQuickLog(path string) (raftlog.File, error) {
	o := boltlog.NewBoltOptions(1 << 20)
	o.NoSync, o.NoGrowSync = true, true
	f, err := boltlog.Open(path, o)
	return quickFile{f}, err
}

type quickFile struct{ raftlog.File }

func (f quickFile) StoreLogs(logs []*raft.Log) error {
	time.Sleep(time.Millisecond)
	return f.File.StoreLogs(logs)
}

// quickDisk is the local disk without the write probes of the health check.
type quickDisk struct{ health.LocalDisk }

func (quickDisk) Probe(string) error { return nil }

// onRealDisk configures a node with the production Raft log, which uses fsync, and the real disk probes.
func onRealDisk(c *Config) { c.OpenLog, c.Disk = nil, health.LocalDisk{} }

// logDisk injects disk faults into a Raft log.
type logDisk struct {
	hangs   gate                   // while this gate is shut, appends block just before they return
	ending  atomic.Int64           // number of appends that are blocked at d.hangs
	full    atomic.Bool            // makes appends fail with ENOSPC
	deleted atomic.Pointer[func()] // called after entries were deleted; may be nil
	sparse  atomic.Bool            // makes the next ReclaimableBytes call report 1 GiB
}

// attach configures a node to keep its Raft log on d.
func (d *logDisk) attach(c *Config) {
	if c.Disk == nil {
		c.Disk = quickDisk{}
	}
	open := c.withDefaults().OpenLog
	c.OpenLog = func(path string) (raftlog.File, error) {
		f, err := open(path)
		if err != nil {
			return nil, err
		}
		return &diskFile{f, d}, nil
	}
}

// diskFile wraps a Raft log file with the faults of its logDisk.
type diskFile struct {
	raftlog.File
	disk *logDisk
}

func (f *diskFile) StoreLogs(logs []*raft.Log) error {
	if f.disk.full.Load() {
		return &os.PathError{Op: "write", Path: raftlog.FileName, Err: syscall.ENOSPC}
	}
	err := f.File.StoreLogs(logs)
	f.disk.ending.Add(1)
	defer f.disk.ending.Add(-1)
	f.disk.hangs.pass()
	return err
}

func (f *diskFile) DeleteRange(first, last uint64) error {
	err := f.File.DeleteRange(first, last)
	if after := f.disk.deleted.Load(); after != nil && err == nil {
		(*after)()
	}
	return err
}

func (f *diskFile) ReclaimableBytes() int64 {
	if f.disk.sparse.Swap(false) {
		return 1 << 30
	}
	return 0
}

// blockAppends makes appends to n's Raft log hang until the returned function is called or the test ends. The node still responds
// to heartbeats, but entries that need this node for a quorum are not committed.
func (n *node) blockAppends(t testing.TB) (release func()) {
	return n.disk.hangs.shut(t)
}

// blockLog simulates a hung disk by blocking all access to n's Raft log, until the returned function is called or the test ends.
func (n *node) blockLog(t testing.TB) (release func()) {
	seized := make(chan struct{})
	free := make(chan struct{})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = n.data.Log.RunExclusively(func() error {
			close(seized)
			<-free
			return nil
		})
	}()

	<-seized
	release = sync.OnceFunc(func() {
		close(free)
		<-ended
	})
	t.Cleanup(release)
	return release
}

// bounds returns the indexes of the first and the last entry of a log.
func bounds(t *testing.T, s raft.LogStore) (first, last uint64) {
	t.Helper()
	first, err := s.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	last, err = s.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	return first, last
}

// The function store appends entries with the indexes from..to (inclusive) and the given term to s.
func store(t *testing.T, s raft.LogStore, from, to, term uint64) {
	t.Helper()
	var logs []*raft.Log
	for i := from; i <= to; i++ {
		logs = append(logs, &raft.Log{Index: i, Term: term, Data: []byte("entry")})
	}
	if err := s.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
}

// newLog opens an empty Raft log on disk. The test fails if the log reports a fatal error.
func newLog(t *testing.T, disk *logDisk) *raftlog.Log {
	t.Helper()
	c := Config{OpenLog: openQuickLog}
	disk.attach(&c)
	l, err := raftlog.Open(filepath.Join(t.TempDir(), raftlog.FileName), c.OpenLog, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}
