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

// Routine runs the maintenance tasks that are due once a second.
type Routine struct {
	Name          string        // of this node
	FlushInterval time.Duration // the longest time that applied entries stay unflushed
	FlushBytes    int64         // the most bytes of applied entries that stay unflushed

	Life           *lifecycle.Lifetime
	Log            *raftlog.Log
	StateDir       *fsm.Dir // nil if this node cannot install snapshots
	Machine        *fsm.Machine
	Clock          *clock.Watch
	Compactor      *Compactor
	Quarantine     *Quarantine
	ProposeDueTick func() // on the leader, appends an entry that only advances time, if the state has timed work that is due
}

// Run does the tasks until the node closes or fails. A task that fails is tried again in the next round.
func (r *Routine) Run() {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	lastFlush := time.Now()
	for {
		select {
		case <-ticker.C:
		case <-r.Life.Closing():
			return
		case <-r.Life.Done():
			return
		}

		r.Quarantine.FailIfDamaged()
		if err := r.checkFilesExist(); err != nil {
			r.Life.Fail(err)
		}

		// A failed flush loses nothing. After a crash, Raft only has more entries to replay.
		if r.flushDue(lastFlush) {
			if err := r.Machine.Flush(); err == nil {
				lastFlush = time.Now()
			}
		}

		r.Compactor.trimIfDue()
		_ = r.Clock.Save() // stores what is known about this machine's clock, for the next start
		r.ProposeDueTick()
	}
}

func (r *Routine) flushDue(lastFlush time.Time) bool {
	unflushed := r.Machine.Unflushed()
	if unflushed >= r.FlushBytes {
		return true
	}
	return unflushed > 0 && time.Since(lastFlush) >= r.FlushInterval
}

// checkFilesExist returns an error if the log file or the state directory is gone, for example because a disk was unmounted.
// The node could keep writing to its open files, but would lose all of that when it exits.
//
// The error's kind is Invalid, because a restart does not help: the node would find no data, and might start a new registry.
func (r *Routine) checkFilesExist() error {
	path := r.Log.Path()
	_, err := os.Stat(path)
	if err == nil && r.StateDir != nil {
		path = r.StateDir.Path()
		_, err = r.StateDir.FS().Stat(path)
	}

	if !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"%s is gone, although node %s was using it: was a disk unmounted, "+
			"or a directory removed? Put the data back before you start the node again; if they are lost, %s",
		path, r.Name, boltlog.Wipe)
}
