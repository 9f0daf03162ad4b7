package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// A server simulates one machine: its disks, and the node that currently runs on them. After the state has been replaced, the
// server opens a new node, as package node does in production.
type server struct {
	f       *fleet
	name    string
	address string
	replica bool

	mu      sync.Mutex
	dir     string // the directory of the Raft log, and also of the state if fs is nil
	fs      vfs.FS // the file system of the state, or nil for the real disk
	up      bool   // true between s.start and s.halt
	now     *node  // the running node, or nil
	last    error  // why the last node exited or failed to open
	stop    context.CancelCauseFunc
	stopped chan struct{}
	waiting string // the last reason for waiting that the node reported during startup
}

// The method start runs a node in the background until s.halt or s.crash is called. It does nothing if a node is already running.
func (s *server) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.up && s.last == nil {
		return
	}

	s.f.log.note("%s starts", s.name)
	ctx, stop := context.WithCancelCause(context.Background())
	s.stop = stop
	s.stopped = make(chan struct{})
	s.last = nil
	s.up = true
	s.waiting = ""
	go s.supervise(ctx, s.stopped, s.dir, s.fs)
}

// supervise runs a node, and reopens it whenever it exits because its state was replaced. The production code does the same.
func (s *server) supervise(ctx context.Context, stopped chan struct{}, dir string, fs vfs.FS) {
	defer close(stopped)
	for {
		err := s.runOnce(ctx, dir, fs)
		s.f.log.note("%s has ended: %v", s.name, err)
		if ctx.Err() != nil || !s.f.reopens(s, err) {
			s.set(nil, err)
			return
		}
	}
}

// runOnce runs one node. It returns why the node exited, or could not be opened.
func (s *server) runOnce(ctx context.Context, dir string, fs vfs.FS) error {
	n, err := s.open(ctx, dir, fs)
	if err != nil {
		return err
	}

	s.set(n, nil)
	select {
	case <-ctx.Done():
	case <-n.Done():
	}

	s.set(nil, nil)
	if failure, ok := errors.AsType[powerFailure](context.Cause(ctx)); ok {
		n.Fail(errPower)
		s.f.net.crash(s.name)
		if mem, ok := fs.(*vfs.MemFS); ok {
			dir, mem = n.afterPowerFailure(s.f.t, mem, failure.unsynced)
			s.mu.Lock()
			s.dir, s.fs = dir, mem
			s.mu.Unlock()
		}
	}
	if err := n.close(); err != nil && n.Err() == nil {
		s.f.t.Errorf("%s: close: %v", s.name, err)
	}
	return n.Err()
}

// The method set records the running node, or the error with which the last node exited.
func (s *server) set(n *node, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now, s.last = n, err
}

// config returns the node's settings, with the test's changes.
func (s *server) config(dir string) Config {
	cfg := Config{
		Dir: filepath.Join(dir, "raft"), Name: s.name, MinFree: 1, Net: s.f.net.of(s.name, s.address),
		Address: s.address, Nodes: s.f.founders, Replica: s.replica,
		Clock: steadyClock{}, OpenLog: openQuickLog,
		OnWait: func(what error) {
			s.mu.Lock()
			s.waiting = errtext.TextWithPrivateDetails(what)
			s.mu.Unlock()
		},
	}

	// Most tests bootstrap a new cluster, so the founders need not wait for a hello from an existing cluster.
	cfg.FoundingWait = 1 // wait one nanosecond, because 0 would select the default
	if s.f.change != nil {
		s.f.change(s.name, &cfg)
	}
	return cfg
}

func (s *server) stateDir(dir string, fs vfs.FS) (*fsm.Dir, error) {
	if fs == nil {
		return fsm.OpenDir(vfs.Default, dir)
	}
	return fsm.OpenDir(fs, "data")
}

// open opens the state, and starts a node on it.
func (s *server) open(ctx context.Context, dir string, fs vfs.FS) (*node, error) {
	stateDir, err := s.stateDir(dir, fs)
	if err != nil {
		return nil, err
	}

	o := smallState
	o.FS = fs
	st, err := state.Open(stateDir.ActiveStatePath(), o)
	if err != nil {
		return nil, err
	}

	cfg, disk := s.config(dir), new(logDisk)
	disk.attach(&cfg)
	c, err := Open(ctx, cfg, st, stateDir, s.f.log.of(s.name))
	if err != nil {
		return nil, errors.Join(err, st.Close())
	}
	return newNode(c, st, dir, disk), nil
}

// node returns the running node; nil if none runs.
func (s *server) node() *node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now
}

// describe summarises the node's status for the output of a failed test.
func (s *server) describe() string {
	s.mu.Lock()
	n := s.now
	up := s.up
	last := s.last
	waiting := s.waiting
	s.mu.Unlock()
	if n == nil {
		return fmt.Sprintf("%s: up %t, ended by %v, waits for %q", s.name, up, last, waiting)
	}
	return fmt.Sprintf("%s: %v in term %d, leader %q, applied %d, last %d, takes part %t, members %v, ready %v",
		s.name, n.raft.State(), n.raft.CurrentTerm(), n.leader(), n.AppliedIndex(), n.raft.LastIndex(), n.participation.HasStarted(), n.members().Servers, n.CheckReady())
}

// err returns why the last node exited or could not be opened; nil while one runs.
func (s *server) err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// The method halt stops the node cleanly, and waits until the node has exited.
func (s *server) halt() { s.end(errors.New("is stopped")) }

// The method crash ends the node as a power failure would, and reports whether the server was up. If the state is in memory
// (vfs.MemFS), all synced data survives, and so does a part of the unsynced data. A state on a real disk loses nothing.
func (s *server) crash(unsynced vfs.CrashCloneCfg) bool {
	before := s.fs
	up := s.end(powerFailure{unsynced})
	if mem, ok := s.fs.(*vfs.MemFS); ok && s.fs == before { // no node was running, so runOnce made no crash clone
		s.fs = mem.CrashClone(unsynced)
	}
	return up
}

// The method end stops the node with the given cause, and waits until the node has exited. It reports whether the server was up.
func (s *server) end(cause error) (up bool) {
	s.mu.Lock()
	stop, stopped, up := s.stop, s.stopped, s.up
	s.up = false
	s.mu.Unlock()
	if up {
		s.f.log.note("%s %v", s.name, cause)
		stop(cause)
	}
	if stopped != nil {
		<-stopped
	}
	return up
}

// powerFailure is the cancellation cause that makes runOnce simulate a crash.
type powerFailure struct{ unsynced vfs.CrashCloneCfg }

func (powerFailure) Error() string { return "loses its power" }

// errPower is the error with which server.crash ends a node.
var errPower = errors.New("the test took its power")

// afterPowerFailure returns copies of the disks as a power failure at this moment would leave them. n keeps using the originals.
func (n *node) afterPowerFailure(t testing.TB, disk *vfs.MemFS, unsynced vfs.CrashCloneCfg) (dir string, left *vfs.MemFS) {
	dir = t.TempDir()
	// Copy both disks at the same moment, between two appends. Surviving a crash during an append is Bolt's job, and is not
	// tested here.
	err := n.data.Log.RunExclusively(func() error {
		left = disk.CrashClone(unsynced)
		return copyFile(n.data.Log.Path(), filepath.Join(dir, "raft", raftlog.FileName))
	})
	if err != nil {
		t.Error(err)
	}
	return dir, left
}

func copyFile(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o600)
}

// wipe replaces the disks of a stopped server with empty ones.
func (s *server) wipe() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dir = s.f.t.TempDir()
	if s.fs != nil {
		s.fs = inMemory(s.name)
	}
}
