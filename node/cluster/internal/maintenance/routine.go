package maintenance

import (
	"errors"
	"os"
	"time"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// probeInterval is how often the state's disk is probed while entries wait for a flush.
const probeInterval = 10 * time.Second

// PeriodicTasks runs the once-a-second maintenance tasks, such as flushing the state and trimming the Raft log.
type PeriodicTasks struct {
	Name          string        // this node's name
	FlushInterval time.Duration // the longest time between two flushes
	FlushBytes    int64         // a flush is due once this many bytes have been applied since the last one

	Life         *lifecycle.Lifetime
	Log          *raftlog.Log
	StateDir     *fsm.Dir // nil if this node cannot install snapshots
	Machine      *fsm.StateMachine
	Clock        *clock.Monitor
	Compactor    *RaftLogCompactor
	Quarantine   *Quarantine
	DurableIndex func() (uint64, error) // returns the state's durable index
	ProbeDisk    func() error           // probes the state's disk
	// ProposeDueTick appends an entry that advances registry time, if this node is the leader and the state has scheduled work
	// that is due.
	ProposeDueTick func()
}

// Run runs the tasks until the node closes or fails. A task that fails is retried in the next round.
func (r *PeriodicTasks) Run() {
	ticker := time.Tick(time.Second)

	last := r.newFlushRecord()
	for {
		select {
		case <-ticker:
		case <-r.Life.Closing():
			return
		case <-r.Life.Failed():
			return
		}

		r.Quarantine.StopIfStateIsDamaged()
		if err := r.checkFilesExist(); err != nil {
			r.Life.Fail(err)
		}

		last = r.flushIfDue(last)
		r.Compactor.Retention.update()
		r.Compactor.trimIfDue()
		_ = r.Clock.Save() // persists the clock check's state for the next start
		r.ProposeDueTick()
	}
}

// flushRecord describes the last flush of the state that PeriodicTasks has seen.
type flushRecord struct {
	at      time.Time
	probed  time.Time // when the disk was last written, by that flush or by a probe
	durable uint64    // the state's durable index after that flush
	// The field "unflushed" is the value of Machine.UnflushedBytes after that flush. Pebble's own flushes do not reset that
	// counter.
	unflushed int64
}

// flushIfDue flushes the state if too much time has passed, or too many bytes were applied, since the last flush.
//
// Under load, Pebble flushes by itself whenever a memtable is full, and such a flush resets both limits. An extra flush in
// between would write a small table, and a small table causes as much compaction as a full one.
//
// A failed flush loses nothing: it only leaves more entries for Raft to replay after a crash.
func (r *PeriodicTasks) flushIfDue(last flushRecord) flushRecord {
	unflushed := r.Machine.UnflushedBytes()
	if unflushed == 0 {
		return last
	}
	if now := r.newFlushRecord(); now.durable > last.durable {
		return now
	}

	due := unflushed-last.unflushed >= r.FlushBytes || time.Since(last.at) >= r.FlushInterval
	if !due && time.Since(last.probed) >= probeInterval {
		// If the probe fails, flush early, so that the node reports the disk error.
		last.probed = time.Now()
		err := r.ProbeDisk()
		due = err != nil
	}
	if !due {
		return last
	}

	if err := r.Machine.Flush(); err != nil {
		return last
	}
	return r.newFlushRecord()
}

func (r *PeriodicTasks) newFlushRecord() flushRecord {
	durable, _ := r.DurableIndex() // on error the index is 0, so flushIfDue does not assume that Pebble has flushed
	now := time.Now()
	return flushRecord{at: now, probed: now, durable: durable, unflushed: r.Machine.UnflushedBytes()}
}

// checkFilesExist returns an error if the log file or the state directory is gone, for example because a disk was unmounted. The
// node could keep writing to its open files, but those writes would be lost when it exits.
//
// The error's kind is Invalid, because a restart does not help: the node would find no data, and might start a new registry.
func (r *PeriodicTasks) checkFilesExist() error {
	path := r.Log.Path()
	_, err := os.Stat(path)
	if err == nil && r.StateDir != nil {
		path = r.StateDir.ActiveStatePath()
		_, err = r.StateDir.FS().Stat(path)
	}

	if !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"%s is gone, although node %s was using it: was a disk unmounted, "+
			"or a directory removed? Put the data back before you start the node again; if they are lost, %s",
		path, r.Name, boltlog.ResetAdvice)
}
