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

// openQuickLog opens a log that is never synced, so that the machine's disk does not slow the tests. An append takes
// a millisecond instead, in which other things can happen.
func openQuickLog(path string) (raftlog.File, error) {
	o := boltlog.Options(1 << 20)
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

// onRealDisk gives a node the log of production, which is synced.
func onRealDisk(c *Config) { c.OpenLog, c.Disk = nil, health.LocalDisk{} }

// logDisk is the disk of a Raft log, whose faults the test chooses.
type logDisk struct {
	hangs   gate                   // shut while appends hang, in their last step
	ending  atomic.Int64           // appends that have come to this step
	full    atomic.Bool            // appends find no space
	deleted atomic.Pointer[func()] // called after entries were deleted; may be nil
	sparse  atomic.Bool            // the next look at the file finds a GiB of free pages
}

// attach makes a node keep its log on this disk.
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

// diskFile is a file on a logDisk.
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

func (f *diskFile) FreeBytes() int64 {
	if f.disk.sparse.Swap(false) {
		return 1 << 30
	}
	return 0
}

// blockAppends makes appends to the log of a node hang, until release is called or the test ends. The node still
// answers heartbeats. Entries that need this node for their majority are not committed.
func (n *node) blockAppends(t testing.TB) (release func()) {
	return n.disk.hangs.shut(t)
}

// blockLog blocks every use of a node's log, as a disk that hangs does, until release is called or the test
// ends.
func (n *node) blockLog(t testing.TB) (release func()) {
	seized := make(chan struct{})
	free := make(chan struct{})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = n.data.Log.Exclusively(func() error {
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

// store writes entries of one term to a log.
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

// newLog makes an empty log. The test fails when the log ends its node.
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
