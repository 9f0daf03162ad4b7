package maintenance

import (
	"context"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// ProgressCheckInterval is how often CheckAlive checks whether the state machine has made progress.
const ProgressCheckInterval = 100 * time.Millisecond

// Watchdog detects a hung disk or a stuck Raft loop on this node. It is safe for concurrent use.
type Watchdog struct {
	Name         string        // this node's name
	StallTimeout time.Duration // how long one write to the Raft log may take
	ProbeDisk    func() error  // makes one synced write to the disk of the Raft log

	Life    *lifecycle.Lifetime
	Raft    WatchdogRaft
	Log     *raftlog.Log
	State   *state.Store
	Machine *fsm.StateMachine
}

// Run stops the node with an error if a write to the Raft log hangs. It returns when the node closes.
//
// A leader whose disk hangs keeps sending heartbeats, so no other node would start an election. A sole voter keeps running,
// because no other node could take over.
func (w *Watchdog) Run() {
	detector := stallDetector{timeout: w.StallTimeout}
	w.Life.RepeatUntilClosing(detector.interval(), func() {
		stalled := w.Log.CurrentStallDuration()
		hangs := detector.hangs(time.Now(), stalled)
		if hangs && !startup.IsSoleVoter(w.Raft.Members(), w.Name) {
			w.Life.Fail(peerrpc.Unavailablef("a write to the Raft log has taken %s so far: expected less than %s",
				stalled.Round(time.Millisecond), w.StallTimeout))
		}
	})
}

// stallDetector distinguishes a hung write from a write during which the whole process was paused. Both take long, but only a
// hung write appears slow to several consecutive checks.
type stallDetector struct {
	timeout  time.Duration
	observed lifecycle.Stopwatch // measures how long the checks have found the current write to be slow
}

// interval returns how often the method "hangs" must be called.
func (d *stallDetector) interval() time.Duration { return max(d.timeout/4, 10*time.Millisecond) }

// The method "hangs" reports whether the current write is hung. Its second argument is how long the write has taken so far, or 0
// if there is no write.
func (d *stallDetector) hangs(now time.Time, stalled time.Duration) bool {
	if stalled < d.interval() {
		d.observed.Reset()
		return false
	}
	// The observed time is 0 at the first check, and grows by at most one interval per check. A write therefore counts as hung
	// only from the third check on.
	observed := d.observed.UpdateElapsed(now, d.interval())
	return observed > d.interval() && stalled > d.timeout
}

// CheckAlive is the liveness check. It returns nil once Raft's main loop and the disk have responded, and the state machine is
// idle. It returns nil sooner if the state machine makes progress, waits for disk space, or waits for a snapshot's sender. A
// restart would not help in those cases. If ctx ends first, CheckAlive returns ctx.Err().
func (w *Watchdog) CheckAlive(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	responded := make(chan struct{})
	go func() {
		defer close(responded)
		_ = w.Life.AwaitFuture(ctx, w.Raft.VerifyLeader()) // any result, even an error, shows that the loop runs
		w.touchDisk()
	}()

	ticker := time.Tick(ProgressCheckInterval)

	initial := w.Machine.ProgressMarker()
	pending := responded // set to nil once Raft and the disk have responded
	for pending != nil || w.Machine.IsApplying() {
		select {
		case <-pending:
			pending = nil
		case <-ticker:
			if w.Machine.ProgressMarker() != initial || w.Machine.IsWaitingForSnapshotData() || w.State.DiskError() != nil {
				return nil
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// touchDisk blocks until a probe write to the disk has succeeded or failed.
func (w *Watchdog) touchDisk() {
	release, err := w.Life.KeepStateStoreOpen()
	if err != nil {
		return
	}
	defer release()
	_ = w.ProbeDisk()
}
