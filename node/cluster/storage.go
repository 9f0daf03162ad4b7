package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
)

// Disk measures and probes the file system of a directory. It must be safe for concurrent use.
type Disk interface {
	// Free returns how many bytes this process may still write.
	Free(dir string) (uint64, error)
	// Probe opens a file, writes to it and syncs it.
	Probe(dir string) error
}

type machineDisk struct{}

func (machineDisk) Free(dir string) (uint64, error) { return files.Free(dir) }

// aliveFile is the name of the file that Probe writes. Its content means nothing.
const aliveFile = "alive"

func (machineDisk) Probe(dir string) error {
	f, err := os.OpenFile(filepath.Join(dir, aliveFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.WriteString("\n"); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// storage knows whether this node can store entries and apply them, and in time.
type storage struct {
	*core
	space freeSpace

	probed          lastError
	wasExhausted    atomic.Bool
	probes, appends pace
	stuck           atomic.Int64 // looks in a row that found the state at the same entry, with another due

	// As of the last look.
	writes   raftlog.Histogram
	progress fsm.Progress
}

// probe tries the disk until the node closes. A lone node only measures it: its own writes show the rest.
func (s *storage) probe() {
	s.repeat(probeEvery, func() {
		s.probed.set(s.probes.time(func() error {
			s.space.free.Store(s.space.measure())
			if s.others.Alone() {
				return nil
			}
			return s.cfg.Disk.Probe(s.cfg.Dir)
		}))
	})
}

// look reads how the log and the state have got on. One goroutine calls it, every lookEvery.
func (s *storage) look() {
	writes := s.data.Log.Writes()
	progress := s.machine.Progress()
	if n := writes.Count - s.writes.Count; n > 0 {
		s.appends.note((writes.Sum - s.writes.Sum) / time.Duration(n))
	}
	if progress == s.progress && s.applyIsDue() {
		s.stuck.Add(1)
	} else {
		s.stuck.Store(0)
	}
	s.writes = writes
	s.progress = progress
}

// applyIsDue reports whether a committed command waits for the state. The state never sees a new leader's empty
// entry, so the indexes alone do not tell.
func (s *storage) applyIsDue() bool {
	commit := s.raft.CommitIndex()
	var entry raft.Log
	return s.machine.Applying() || commit > s.machine.Applied() && s.data.Log.GetLog(commit, &entry) == nil && entry.Type == raft.LogCommand
}

// failure returns why nothing can be stored, or nil.
func (s *storage) failure() error {
	if free := s.space.free.Load(); free < s.space.reserve {
		return fmt.Errorf("this node's disk is nearly full, %d MiB free: expected at least %d MiB", free>>20, s.space.reserve>>20)
	}
	if s.data.Log.Full() {
		return errors.New("the disk has no room for the Raft log")
	}
	if err := s.data.State.DiskError(); err != nil {
		return fmt.Errorf("the state database cannot be written: %w", withoutPath(err))
	}
	if err := s.probed.get(); err != nil {
		return fmt.Errorf("no file can be written in the data directory: %w", withoutPath(err))
	}
	if d := time.Duration(s.stuck.Load()) * lookEvery; d > s.cfg.LogStall {
		return fmt.Errorf("this node has made no progress in applying a Raft entry for %s", d)
	}
	return nil
}

// withoutPath returns the cause of a file's error. Anybody can read a sickness in /readyz.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*os.PathError](err); ok {
		return p.Err
	}
	return err
}

// exhausted reports whether Raft would depose this node at its first entry: the log has found the disk full, and
// no room was made since. A term that still fits into the log's file says nothing about an entry.
func (s *storage) exhausted() bool {
	full := s.space.free.Load() < 1<<20 && (s.wasExhausted.Load() || s.data.Log.Full())
	s.wasExhausted.Store(full)
	return full
}

// slowness returns an error if writes hang, or have been slow for Config.LogStall.
func (s *storage) slowness() error {
	if d := max(s.probes.slowFor(), s.appends.slowFor()); d > s.cfg.LogStall {
		return fmt.Errorf("the disk is slow: for %s, each write has taken more than %s", d.Round(time.Second), slowStep)
	}
	return s.hang()
}

// hang returns an error if a write to the log has used up half of the time after which the node is given up.
func (s *storage) hang() error {
	if d, limit := s.data.Log.Stalled(), s.cfg.LogStall/2; d > limit {
		return fmt.Errorf("a write to the Raft log has taken %s so far: expected less than %s", d.Round(time.Millisecond), limit)
	}
	return nil
}

func (s *storage) suspected() bool {
	return max(s.probes.slowFor(), s.appends.slowFor(), s.data.Log.Stalled()) > slowStep
}
