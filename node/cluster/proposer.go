package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// minBatchBytes is the size of a batch with room for the largest command.
const minBatchBytes = registry.MaxOperation + 4<<10

// queueLength is how many commands can wait for a batch. Beyond that, submitters block.
const queueLength = 4096

// An entry costs every node two fsyncs and a message, as much processor time as several creates. So while a batch
// is under way, the next one fills: for at most batchWait, and not if largeBatch commands are waiting already.
const (
	batchWait  = 25 * time.Millisecond
	largeBatch = 256
)

// proposer collects the commands of many submitters in batches. A batch is sent at once if no other is under way,
// and else fills for a while. At most Config.Pipeline are under way. So batches are small under a light load and
// large under a heavy one.
type proposer struct {
	*core
	leadership *leadership
	clocks     *clocks

	queue    chan proposal
	slots    chan struct{} // each batch under way takes one
	finished chan struct{} // holds a value if a batch has ended since awaitCommands last looked
	outcomes sync.WaitGroup

	closing chan struct{} // closed when no more commands are accepted
	ended   chan struct{} // closed when no more batches are sent

	batches, commands atomic.Uint64
}

// proposal is a command on its way. It was checked in one leadership, and is not proposed in another.
type proposal struct {
	command state.Command
	term    *leaderTerm
	outcome chan<- outcome // buffered, so that the proposer never waits for the submitter
}

// outcome is how a command ended. err is the error in result, or says why there is no result.
type outcome struct {
	result state.Result
	err    error
}

func newProposer(l *leadership) *proposer {
	return &proposer{
		core: l.core, leadership: l, clocks: l.clocks, queue: make(chan proposal, queueLength), slots: make(chan struct{}, l.cfg.Pipeline),
		finished: make(chan struct{}, 1), closing: make(chan struct{}), ended: make(chan struct{}),
	}
}

func (p *proposer) run() {
	defer close(p.ended)
	var next []proposal
	for {
		if len(next) == 0 { // or the last batch was full, and its rest does not wait
			select {
			case first := <-p.queue:
				next = append(next, first)
			case <-p.closing:
				return
			}
			p.awaitCommands()
		}
		select {
		case p.slots <- struct{}{}:
		case <-p.closing:
			sendOutcome(next, outcome{err: errClosing})
			return
		}
		next = p.send(next)
	}
}

// awaitCommands lets the queue grow while other batches are under way.
func (p *proposer) awaitCommands() {
	var enough <-chan time.Time
	for len(p.slots) > 0 && len(p.queue) < min(largeBatch, p.cfg.BatchCommands-1) {
		if enough == nil {
			enough = time.After(batchWait)
		}
		select {
		case <-p.finished:
		case <-enough:
			return
		case <-p.closing:
			return
		}
	}
}

// send proposes the commands in carried and in the queue, up to the size of a batch. It returns the command
// that it took from the queue and that did not fit.
func (p *proposer) send(carried []proposal) (rest []proposal) {
	if p.data.State.LastTime() > p.clocks.now() {
		// Each entry takes at least a millisecond of registry time. More than a thousand entries a second
		// would push registry time ahead of the clock. Commands that arrive during this pause join the batch.
		time.Sleep(time.Millisecond)
	}
	batch, rest := p.fill(carried)
	t := p.leadership.leading()
	now, err := p.leadership.registryTime()
	if err != nil {
		<-p.slots
		sendOutcome(batch, outcome{err: err})
		return rest
	}
	sent := make([]proposal, 0, len(batch))
	b := state.Batch{Time: now, Commands: make([]state.Command, 0, len(batch))}
	for _, pr := range batch {
		if t == nil || pr.term != t {
			pr.outcome <- outcome{err: calls.ErrNoLeader}
			continue
		}
		sent = append(sent, pr)
		b.Commands = append(b.Commands, pr.command)
	}
	if len(sent) == 0 {
		<-p.slots
		return rest
	}
	_, _ = rand.Read(b.Seed[:]) // never fails
	data, err := p.data.State.Encode(&b)
	if err != nil {
		<-p.slots
		sendOutcome(sent, outcome{err: fmt.Errorf("cannot encode a batch of %d commands: %w", len(sent), err)})
		return rest
	}
	p.batches.Add(1)
	p.commands.Add(uint64(len(sent)))
	f := p.raft.Apply(data, p.cfg.ProposeTimeout)
	p.outcomes.Go(func() { p.finish(sent, f) })
	return rest
}

func (p *proposer) fill(batch []proposal) (full, rest []proposal) {
	size := 0
	for i := range batch {
		size += batch[i].command.Size()
	}
	for len(batch) < p.cfg.BatchCommands {
		select {
		case pr := <-p.queue:
			if size += pr.command.Size(); size > p.cfg.BatchBytes {
				return batch, []proposal{pr}
			}
			batch = append(batch, pr)
		default:
			return batch, nil
		}
	}
	return batch, nil
}

// finish waits for the outcome of one batch and tells it to the submitters.
func (p *proposer) finish(sent []proposal, f raft.ApplyFuture) {
	err := p.await(context.Background(), f)
	p.freeSlot()
	if err != nil {
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			p.leadership.transferring.Store(true)
		}
		sendOutcome(sent, outcome{err: p.leadership.explain(proposalError(err))})
		return
	}
	results, ok := f.Response().([]state.Result)
	if !ok || len(results) != len(sent) {
		sendOutcome(sent, outcome{err: errStopped})
		return
	}
	for i, pr := range sent {
		pr.outcome <- outcome{result: results[i], err: results[i].Err}
	}
}

// freeSlot notes that a batch has ended.
func (p *proposer) freeSlot() {
	<-p.slots
	select {
	case p.finished <- struct{}{}:
	default:
	}
}

func sendOutcome(to []proposal, f outcome) {
	for _, pr := range to {
		pr.outcome <- f
	}
}

// close stops accepting commands. It waits for the batches under way, but no longer than
// Config.ProposeTimeout.
func (p *proposer) close() {
	close(p.closing)
	<-p.ended
	enough := time.After(p.cfg.ProposeTimeout)
	for range cap(p.slots) {
		select {
		case p.slots <- struct{}{}:
		case <-enough:
			return
		case <-p.done:
			return
		}
	}
}
