package cluster

import (
	"sync/atomic"
	"time"
)

// This file lets a batch wait for writes whose signatures are not yet verified. On a busy leader, most pending writes are still
// awaiting that verification, and have not reached the proposer's queue. If batches did not wait for them, batches would stay
// small under the heaviest load.

// While more than smallBacklog writes await signature verification, a batch waits until it has backlogBatch commands. It waits no
// longer than backlogWait. That limit also bounds the delay that a flood of invalid writes can cause.
const (
	smallBacklog = 4
	backlogBatch = 96
	backlogWait  = 50 * time.Millisecond
)

// A backlog counts the writes that have reached this node, but have not been parsed and verified yet.
type backlog struct {
	writes atomic.Int32
	queued func() int // returns the length of the proposer's queue
	enough int        // the queue length at which a batch stops waiting

	changed chan struct{} // wakes b.await
}

func newBacklog(queued func() int, batchCommands int) *backlog {
	// The proposer has taken the batch's first command from the queue already.
	enough := min(backlogBatch, batchCommands) - 1
	return &backlog{queued: queued, enough: enough, changed: make(chan struct{}, 1)}
}

// The method add registers a write that is about to be parsed. The caller must call b.done afterwards.
func (b *backlog) add() { b.writes.Add(1) }

func (b *backlog) done() {
	b.writes.Add(-1)
	if b.worthWaiting() {
		return
	}

	select {
	case b.changed <- struct{}{}:
	default:
	}
}

func (b *backlog) worthWaiting() bool { return b.writes.Load() > smallBacklog && b.queued() < b.enough }

// await delays a batch while many writes await verification. Its first argument is the time when the batch got its first command.
func (b *backlog) await(began time.Time, closing <-chan struct{}) {
	for b.worthWaiting() {
		select {
		case <-b.changed:
		case <-time.After(backlogWait - time.Since(began)):
			return
		case <-closing:
			return
		}
	}
}
