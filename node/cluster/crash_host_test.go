package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry/state"
)

// host is a machine of a world: its two disks, and the node that runs on it while it has power. Like package
// node, it opens a new node after the state was replaced.
type host struct {
	w       *world
	name    string
	replica bool

	mu     sync.Mutex
	disk   *vfs.MemFS // of the state: what is not synced is lost with the power
	dir    string     // of the log
	count  int        // number of log directories so far
	now    *life      // nil while none runs
	barred bool       // start does nothing
	off    context.CancelFunc
	gone   chan struct{} // closed when no node uses the disks any more; nil while the power is off
}

// life is one run of a node, from its start to its end.
type life struct {
	*Cluster
	h    *host
	st   *state.Store
	over atomic.Bool // the power has failed: what the node still answers does not count

	using  sync.RWMutex // clients hold it for reading, since a closed state must not be read
	closed bool         // no client may use the node any more
	ended  sync.Once

	image []byte // with world.unsynced: the log's file as it is on the disk; the log is held while it is used
}

// tiny are the options of a state that is opened thousands of times.
var tiny = state.Options{CacheBytes: 1 << 20, MemTableBytes: 256 << 10}

func (w *world) newHost(name string, replica bool) *host {
	h := &host{w: w, name: name, replica: replica}
	h.empty()
	return h
}

// empty gives the host new, empty disks. No node may run on it.
func (h *host) empty() {
	h.disk = vfs.NewCrashableMem()
	h.dir = h.nextDir()
}

func (h *host) nextDir() string {
	h.count++
	return filepath.Join(h.w.dir, fmt.Sprintf("%s-%d", h.name, h.count))
}

// start gives a host power. It does nothing if the host has power already, or is barred.
func (h *host) start() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.gone != nil || h.barred || h.w.over.Load() {
		return
	}
	ctx, off := context.WithCancel(context.Background())
	h.off, h.gone = off, make(chan struct{})
	go h.live(ctx, h.gone)
}

// bar forbids start to do anything, or allows it again.
func (h *host) bar(barred bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.barred = barred
}

// node returns the running node; nil if none runs.
func (h *host) node() *life {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.now
}

func (h *host) live(ctx context.Context, gone chan struct{}) {
	defer close(gone)
	for ctx.Err() == nil {
		l, err := h.open(ctx)
		if err != nil {
			if ctx.Err() == nil {
				h.w.violated(history.Crashed, "%s does not start: %v", h.name, err)
			}
			return
		}
		h.mu.Lock()
		h.now = l
		h.mu.Unlock()
		select {
		case <-ctx.Done():
			return // crash or stop closes the node
		case <-l.Done():
		}
		h.mu.Lock()
		mine := h.now == l
		if mine {
			h.now = nil
		}
		h.mu.Unlock()
		if !mine {
			return
		}
		switch err := l.Err(); {
		case errors.Is(err, fsm.ErrReplaced):
			h.w.counts.installs.Add(1)
			h.w.spark(h.name)
		case strings.Contains(err.Error(), "leadership transfer"):
			h.w.counts.gaveUp.Add(1) // expected: the node is opened again
		default:
			h.w.violated(history.Crashed, "%s has ended: %v", h.name, err)
			l.close()
			return
		}
		l.close()
	}
}

func (h *host) config() Config {
	w := h.w
	c := Config{
		Dir: h.dir, Name: h.name, MinFree: 1, Net: w.net.of(h.name, addressOf(h.name)), Address: addressOf(h.name),
		Nodes: w.founders, Replica: h.replica, HeartbeatTimeout: paced(100 * time.Millisecond), Clock: ownClock{},
		ProposeTimeout: paced(1500 * time.Millisecond), LeaderWait: paced(200 * time.Millisecond), FlushInterval: time.Second,
		TrailingBytes: 128 << 10, RemoveDeadAfter: -1,
	}
	if w.bug.change != nil {
		w.bug.change(&c)
	}
	return c
}

func (h *host) open(ctx context.Context) (*life, error) {
	stateDir, err := fsm.OpenDir(h.disk, "data")
	if err != nil {
		return nil, err
	}
	o := tiny
	o.FS = h.disk
	st, err := state.Open(stateDir.Path(), o)
	if err != nil {
		return nil, err
	}
	c, err := Open(ctx, h.config(), st, stateDir, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, errors.Join(err, st.Close())
	}
	l := &life{Cluster: c, h: h, st: st}
	if h.w.bug.unsynced {
		l.writeBack()
		l.loops.Go(l.writeBackForEver)
	}
	return l, nil
}

// use calls do unless the node is closed, and reports whether it did. Clients use the node only in do.
func (l *life) use(do func()) bool {
	l.using.RLock()
	defer l.using.RUnlock()
	if l.closed {
		return false
	}
	do()
	return true
}

// close ends the node. An error is a violation, unless the node had failed before.
func (l *life) close() {
	l.ended.Do(func() {
		err := l.Cluster.Close()
		l.using.Lock()
		l.closed = true
		l.using.Unlock()
		if err = errors.Join(err, l.st.Close()); err != nil && l.Err() == nil {
			l.h.w.violated(history.Crashed, "%s does not close: %v", l.h.name, err)
		}
	})
}

// crash ends the node like a power failure. The log keeps what was synced. The state keeps what was synced,
// and a part of the rest. The old node runs on for a moment, on files that nothing else uses. crash reports
// whether the node was on.
func (h *host) crash(unsynced vfs.CrashCloneCfg) bool {
	h.mu.Lock()
	off, gone, l := h.off, h.gone, h.now
	h.now = nil
	if l != nil {
		l.over.Store(true)
		h.w.net.crash(h.name)
		h.image(l, unsynced)
	}
	h.mu.Unlock()
	if gone == nil {
		return false
	}
	off()
	if l != nil {
		l.fail(errPower)
		h.w.ghosts.Go(func() {
			l.close()
			_ = os.RemoveAll(l.cfg.Dir)
		})
		h.mu.Lock()
		h.gone = nil
		h.mu.Unlock()
		return true
	}
	<-gone // the node is being opened or closed: wait for the end of that
	h.mu.Lock()
	defer h.mu.Unlock()
	if l, h.now = h.now, nil; l != nil {
		l.over.Store(true)
		h.w.net.crash(h.name)
		l.fail(errPower)
		l.close()
	}
	h.disk = h.disk.CrashClone(unsynced)
	h.gone = nil
	return true
}

// stop ends the node in good order, and waits for its end.
func (h *host) stop() {
	h.mu.Lock()
	off, gone := h.off, h.gone
	h.mu.Unlock()
	if gone == nil {
		return
	}
	off()
	<-gone
	h.mu.Lock()
	l := h.now
	h.now = nil
	h.mu.Unlock()
	if l != nil {
		l.close()
	}
	h.mu.Lock()
	h.gone = nil
	h.mu.Unlock()
}

// image replaces the disks by what the power failure leaves of them. The caller holds mu.
func (h *host) image(l *life, unsynced vfs.CrashCloneCfg) {
	dir := h.nextDir()
	// Both copies are of one moment, between two appends. To survive a crash within an append is Bolt's task,
	// and is not tested here.
	err := l.data.Log.Exclusively(func() error {
		h.disk = h.disk.CrashClone(unsynced)
		h.dir = dir
		data, err := l.durableLog()
		if err != nil {
			return err
		}
		return errors.Join(os.MkdirAll(dir, 0o700), files.Replace(filepath.Join(dir, raftlog.FileName), data, 0o600))
	})
	if err != nil {
		h.w.t.Error(err)
	}
}

// durableLog returns what the disk holds of the log's file, as far as the kernel tells. The caller holds the
// log's lock.
func (l *life) durableLog() ([]byte, error) {
	pages, err := unsyncedPages(l.data.Log.Path())
	if err != nil {
		return nil, err
	}
	if l.h.w.bug.unsynced && (pages > 0 || !l.h.w.seesPages) {
		l.h.w.counts.lost.Add(1)
		return l.image, nil
	}
	if pages > 0 {
		l.h.w.violated(history.Lost, "%s: %d pages of the log were written and not synced", l.h.name, pages)
	}
	return os.ReadFile(l.data.Log.Path())
}

// writeBackForEver writes the log's file to the disk now and then, as a kernel does with files that are not
// synced.
func (l *life) writeBackForEver() {
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			l.writeBack()
		case <-l.quit:
			return
		}
	}
}

func (l *life) writeBack() {
	err := l.data.Log.Exclusively(func() error {
		if l.over.Load() {
			return nil
		}
		data, err := os.ReadFile(l.data.Log.Path())
		if err != nil {
			return err
		}
		l.image = data
		return syncFile(l.data.Log.Path())
	})
	if err != nil {
		l.h.w.t.Error(err)
	}
}

func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// unsyncedPages returns how many pages of a file a power failure would lose. It returns 0 if the kernel does
// not tell (see seesUnsyncedPages).
func unsyncedPages(path string) (uint64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var whole unix.CachestatRange
	var pages unix.Cachestat_t
	if err := unix.Cachestat(uint(f.Fd()), &whole, &pages, 0); err != nil {
		return 0, nil // a kernel older than Linux 6.5
	}
	return pages.Dirty + pages.Writeback, nil
}

// seesUnsyncedPages reports whether the kernel tells how many pages of a file in dir are not on the disk yet.
func seesUnsyncedPages(dir string) bool {
	path := filepath.Join(dir, "probe")
	if err := os.WriteFile(path, make([]byte, 1<<16), 0o600); err != nil {
		return false
	}
	before, _ := unsyncedPages(path)
	err := syncFile(path)
	after, _ := unsyncedPages(path)
	return err == nil && before > 0 && after == 0
}

// paced lengthens a time-out for -short, which CI sets with the race detector. On a busy machine, no election
// then ends within 100 ms.
func paced(d time.Duration) time.Duration {
	if testing.Short() {
		return 4 * d
	}
	return d
}
