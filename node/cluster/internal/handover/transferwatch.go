package handover

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// TransferWatch fails the node when a leadership transfer hangs.
//
// After an interrupted transfer, hashicorp/raft can refuse all writes with ErrLeadershipTransferInProgress forever. Only a
// restart helps. TransferWatch is safe for concurrent use.
type TransferWatch struct {
	Interval time.Duration // between two checks
	Timeout  time.Duration // how long one transfer may block writes
	Life     *lifecycle.Lifetime
	Raft     Raft

	// Events since the last check.
	suspected   atomic.Bool // see Suspect
	newTransfer atomic.Bool // Raft has accepted a new transfer, so the previous one does not hang
}

// Suspect records a sign of a hanging transfer: Raft refused a write because of a transfer, or a transfer failed.
func (w *TransferWatch) Suspect() { w.suspected.Store(true) }

func (w *TransferWatch) recordNewTransfer() { w.newTransfer.Store(true) }

// Run checks for a hanging transfer, until the node closes or Run has failed it.
func (w *TransferWatch) Run(leader Leader) {
	ticker := time.Tick(w.Interval)

	var blocked lifecycle.Stopwatch // runs while every check finds writes refused
	for {
		select {
		case <-ticker:
		case <-w.Life.Closing():
			return
		}

		// Clients may write rarely. If none was refused since the last check, find out with a write of our own.
		if blocked.Running() && !w.suspected.Load() && leader.Leading() != nil {
			w.probe(leader)
		}

		suspected := w.suspected.Swap(false)
		if !suspected || !w.Raft.IsLeader() {
			blocked.Reset()
			continue
		}
		if w.newTransfer.Swap(false) {
			blocked.Reset()
		}

		maxGap := 2 * w.Interval // a longer gap between two checks is a process pause, and counts only in part
		if elapsed := blocked.Lap(time.Now(), maxGap); elapsed > w.Timeout {
			w.Life.Fail(fmt.Errorf("a leadership transfer has not ended after %s, and is blocking all writes: "+
				"the node must be restarted", elapsed.Round(time.Millisecond)))
			return
		}
	}
}

// probe attempts a write: a tick, which is an entry without a client's command. The result can be ignored, because AppendTick
// itself calls Suspect if Raft refuses the write because of a transfer.
func (w *TransferWatch) probe(leader Leader) {
	ctx, cancel := context.WithTimeout(context.Background(), w.Interval)
	defer cancel()
	_, _ = leader.AppendTick(ctx)
}
