package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

const (
	// queueLength is how many commands can wait for a batch. Beyond that, submitters block.
	queueLength = 4096

	// While a batch is in flight, the next batch waits up to batchWait for more commands, unless largeBatch commands are queued.
	batchWait  = 25 * time.Millisecond
	largeBatch = 256
)

// proposer packs the commands of many submitters into batches. Raft appends each batch in one step. Batching matters because an
// append costs every node two fsyncs and a message. That overhead takes as much CPU time as applying several commands.
//
// The proposer waits briefly for more commands if another batch is in flight, or if many writes are waiting for their signature
// check. Otherwise it sends the batch at once. As a result, batches are small under a light load and large under a heavy one. At
// most Config.Pipeline batches are in flight.
type proposer struct {
	cfg        *Config
	life       *lifecycle.Lifetime
	raft       *lifecycle.Raft
	state      *state.Store
	leadership *leadership
	clocks     *health.Clocks

	backlog  *backlog
	queue    chan proposal
	slots    chan struct{}  // a semaphore in which each batch in flight holds one slot
	finished chan struct{}  // tells p.run that a batch has finished
	inFlight sync.WaitGroup // the goroutines that wait for the outcomes of batches

	approvals atomic.Int32 // number of approvals in flight; see proposer_approval.go

	closing chan struct{} // closed when no more commands are accepted
	stopped chan struct{} // closed when p.run has returned

	batches  atomic.Uint64 // reported as Status.Batches
	commands atomic.Uint64 // reported as Status.Commands
}

// proposal is a validated command that waits to be proposed.
type proposal struct {
	command state.Command
	// The field "term" is the term in which the command was validated. The command must not be proposed in any other term.
	term    *lifecycle.LeaderTerm
	outcome chan<- outcome // buffered, so that the proposer never waits for the submitter
}

// An outcome is what a proposal's submitter receives. The field err is result.Err, or the reason why there is no result.
type outcome struct {
	result state.Result
	err    error
}

// The method run sends batches until p.close is called.
func (p *proposer) run() {
	defer close(p.stopped)

	var batch []proposal // the first commands of the next batch
	entries := 0         // number of Raft entries in the previous batch
	for {
		// Wait for more commands, unless a command did not fit into the previous batch. That command has already waited.
		if len(batch) == 0 {
			select {
			case first := <-p.queue:
				batch = append(batch, first)
			case <-p.closing:
				return
			}

			began := time.Now()
			p.awaitCommands()
			p.backlog.await(began, p.closing)
		}

		select {
		case p.slots <- struct{}{}:
		case <-p.closing:
			failAll(batch, lifecycle.ErrClosing)
			return
		}

		p.keepPaceWithClock(entries)
		if batch[0].command.Approval() != nil {
			p.sendApproval(batch[0])
			entries = 1
			batch = nil
			continue
		}

		full, overflow := p.fill(batch)
		entries = p.send(full)
		batch = overflow
	}
}

// awaitCommands delays the next batch while other batches are in flight, so that more commands can be queued for it.
func (p *proposer) awaitCommands() {
	var timeout <-chan time.Time
	// The caller has already taken one command from the queue, so the batch has room for BatchCommands-1 more.
	enough := min(largeBatch, p.cfg.BatchCommands-1)
	for len(p.slots) > 0 && len(p.queue) < enough {
		if timeout == nil {
			timeout = time.After(batchWait)
		}

		select {
		case <-p.finished:
		case <-timeout:
			return
		case <-p.closing:
			return
		}
	}
}

// keepPaceWithClock pauses if registry time is ahead of the clock. Registry time is the time of the last applied entry, and each
// entry advances it by at least a millisecond. Without the pause, more than a thousand entries a second would push registry time
// ever further ahead. The pause is at most a millisecond for each of the entries that were just sent.
func (p *proposer) keepPaceWithClock(entries int) {
	ahead := p.state.LastLogEntryTime() - p.clocks.Now()
	if ahead > 0 {
		pause := min(int64(ahead), int64(entries))
		time.Sleep(time.Duration(pause) * time.Millisecond)
	}
}

// fill adds queued commands to the batch, until the queue is empty or the batch is full. The second result holds the command that
// was taken from the queue and did not fit, if any. An approval never fits, because it needs a batch of its own.
func (p *proposer) fill(batch []proposal) (full, overflow []proposal) {
	size := 0
	for i := range batch {
		size += batch[i].command.SizeBytes()
	}

	for len(batch) < p.cfg.BatchCommands {
		select {
		case next := <-p.queue:
			size += next.command.SizeBytes()
			if size > p.cfg.BatchBytes || next.command.Approval() != nil {
				return batch, []proposal{next}
			}
			batch = append(batch, next)
		default:
			return batch, nil
		}
	}
	return batch, nil
}

// The method send proposes a batch, and returns the number of Raft entries in the batch. The caller must have taken one of the
// slots that limit the batches in flight. The slot is released once the batch's outcome is known.
func (p *proposer) send(proposals []proposal) int {
	term := p.leadership.Leading()
	now, err := p.leadership.checkedTime()
	if err != nil {
		<-p.slots
		failAll(proposals, err)
		return 0
	}

	// Omit commands that were validated in an earlier leader term, because another leader may have changed the state since. Their
	// submitters get ErrNoLeader, and then validate the commands again.
	included := make([]proposal, 0, len(proposals))
	for _, pr := range proposals {
		if term == nil || pr.term != term {
			pr.outcome <- outcome{err: peerrpc.ErrNoLeader}
			continue
		}
		included = append(included, pr)
	}
	if len(included) == 0 {
		<-p.slots
		return 0
	}

	entries, err := encodeEntries(p.state, now, included)
	if err != nil {
		<-p.slots
		failAll(included, err)
		return 0
	}

	p.batches.Add(1)
	p.commands.Add(uint64(len(included)))

	// Submit the entries back to back, so that Raft usually finds them all queued and appends them together.
	deadline := time.Now().Add(p.cfg.ProposeTimeout)
	for _, e := range entries {
		timeout := max(time.Until(deadline), time.Nanosecond) // 0 would mean no timeout
		e.future = p.raft.Apply(e.data, timeout)
	}
	p.inFlight.Go(func() { p.finish(entries) })
	return len(entries)
}

// The method finish waits until a batch is applied, and sends each submitter its outcome. If leadership is lost, the first
// entries may succeed and the others fail.
func (p *proposer) finish(entries []*proposedEntry) {
	errs := make([]error, len(entries))
	for i, e := range entries {
		errs[i] = p.life.AwaitFuture(context.Background(), e.future)
	}
	p.freeSlot()

	for i, e := range entries {
		if errs[i] != nil {
			failAll(e.proposals, p.leadership.applyFailed(errs[i]))
			continue
		}
		e.deliverResults()
	}
}

// freeSlot releases the slot of a finished batch, and wakes awaitCommands or awaitOtherBatches.
func (p *proposer) freeSlot() {
	<-p.slots
	select {
	case p.finished <- struct{}{}:
	default:
	}
}

func failAll(proposals []proposal, err error) {
	for _, pr := range proposals {
		pr.outcome <- outcome{err: err}
	}
}

// The method close stops the proposer from accepting commands. It waits for the batches in flight, but no longer than
// Config.ProposeTimeout.
func (p *proposer) close() {
	close(p.closing)
	<-p.stopped

	// Once this method holds all slots, no batch is in flight.
	timeout := time.After(p.cfg.ProposeTimeout)
	for range cap(p.slots) {
		select {
		case p.slots <- struct{}{}:
		case <-timeout:
			return
		case <-p.life.Failed():
			return
		}
	}
}
