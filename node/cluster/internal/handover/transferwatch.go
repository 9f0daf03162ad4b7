package handover

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// TransferWatchdog stops the node with an error when a leadership transfer hangs.
//
// After an interrupted transfer, hashicorp/raft can reject all writes with ErrLeadershipTransferInProgress forever, and only a
// restart helps. TransferWatchdog is safe for concurrent use.
type TransferWatchdog struct {
	Interval time.Duration // time between checks
	Timeout  time.Duration // how long one transfer may block writes
	Life     *lifecycle.Lifetime
	Raft     Raft

	// These flags record what has happened since the last check.
	suspected   atomic.Bool // set by RecordPossibleHang
	newTransfer atomic.Bool // Raft has accepted a new transfer, so the previous one is not hung
}

// RecordPossibleHang records a sign of a hung transfer: Raft rejected a write because of a transfer, or a transfer failed.
func (w *TransferWatchdog) RecordPossibleHang() { w.suspected.Store(true) }

func (w *TransferWatchdog) recordNewTransfer() { w.newTransfer.Store(true) }

// Run checks periodically for a hung transfer. It returns when the node closes, or after it has stopped the node.
func (w *TransferWatchdog) Run(leader Leader) {
	ticker := time.Tick(w.Interval)

	var blocked lifecycle.Stopwatch // measures how long writes have been rejected without a break
	for {
		select {
		case <-ticker:
		case <-w.Life.Closing():
			return
		}

		// Client writes may be rare. If no write was rejected since the last check, probe with a write of our own.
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

		maxGap := 2 * w.Interval // caps the time counted between two checks, in case the process was paused
		if elapsed := blocked.UpdateElapsed(time.Now(), maxGap); elapsed > w.Timeout {
			w.Life.Fail(fmt.Errorf("a leadership transfer has not ended after %s, and is blocking all writes: "+
				"the node must be restarted", elapsed.Round(time.Millisecond)))
			return
		}
	}
}

// The method probe tries to append a tick, which is an entry without a client's command. It ignores the result, because
// AppendTick itself calls RecordPossibleHang if Raft rejects the write because of a transfer.
func (w *TransferWatchdog) probe(leader Leader) {
	ctx, cancel := context.WithTimeout(context.Background(), w.Interval)
	defer cancel()
	_, _ = leader.AppendTick(ctx)
}
