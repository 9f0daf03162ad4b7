package cluster

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// writes accepts the writes of clients. This node proposes them if it leads, and else sends them to the
// leader.
type writes struct {
	*core
	leadership *leadership
	reads      *reads
	clocks     *clocks

	proposer *proposer
	space    *freeSpace

	forwarded, forwardErrors atomic.Uint64 // Status.Forwarded and Status.ForwardErrors
}

func newWrites(l *leadership, r *reads) *writes {
	return &writes{core: l.core, leadership: l, reads: r, clocks: l.clocks, proposer: newProposer(l), space: &l.fitness.storage.space}
}

// Submit is Cluster.Submit.
func (w *writes) Submit(ctx context.Context, o registry.Signed) (state.Result, error) {
	return w.submit(ctx, w.signed(o))
}

// SubmitLevel is Cluster.SubmitLevel.
func (w *writes) SubmitLevel(ctx context.Context, level uint32) (state.Result, error) {
	return w.submit(ctx, w.level(level))
}

// submission is something to write: the check that the leader makes, and the bytes that another node sends to
// the leader.
type submission struct {
	kind  state.CommandType
	bytes func() []byte // as received
	check check

	hopeless bool // no state allows it, so this node's state can refuse it
}

type check func(now registry.Millis) (state.Proposal, *state.Result, error)

func (w *writes) signed(o registry.Signed) submission {
	op, ok := o.(*registry.Operation)
	return submission{
		kind: state.CommandFor(o), bytes: o.Bytes, hopeless: ok && op.Hopeless() != nil,
		check: func(now registry.Millis) (state.Proposal, *state.Result, error) { return w.data.State.Check(o, now) },
	}
}

func (w *writes) level(level uint32) submission {
	bytes := func() []byte { return binary.BigEndian.AppendUint32(nil, level) }
	return submission{kind: state.LevelCommand, bytes: bytes, check: func(registry.Millis) (state.Proposal, *state.Result, error) {
		p, err := w.data.State.LevelProposal(level)
		if err == nil {
			err = w.leadership.reports.checkLevelKnown(level)
		}
		return p, nil, err
	}}
}

// submit writes s if this node leads, and else sends it to the leader.
func (w *writes) submit(ctx context.Context, s submission) (r state.Result, err error) {
	done, err := w.acquireState()
	if err != nil {
		return r, err
	}
	defer done()
	// If this node lags, it may refuse a forged copy of a create that other nodes know already. The others
	// would return the result of the original.
	if s.hopeless && w.data.State.Policy() != nil {
		if _, known, err := s.check(w.clocks.now()); known != nil {
			return *known, known.Err
		} else if err != nil {
			return r, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, w.cfg.ProposeTimeout)
	defer cancel()
	err = w.retryUntilLeader(ctx, func() (err error) {
		r, err = w.submitOnce(ctx, s)
		return err
	})
	return r, err
}

func (w *writes) submitOnce(ctx context.Context, s submission) (state.Result, error) {
	if w.raft.State() == raft.Leader {
		return w.submitAsLeader(ctx, s.check)
	}
	leader := w.leader()
	if leader == "" || leader == w.cfg.Name {
		return state.Result{}, w.leadership.explain(calls.ErrNoLeader)
	}
	return w.forward(ctx, leader, s)
}

// maxAttempts is how often a command is checked at most. It is checked again when a record that the check
// relied on has changed before the command was applied. Each time, another write succeeded.
const maxAttempts = 16

// submitAsLeader is submit on the leader.
func (w *writes) submitAsLeader(ctx context.Context, check check) (state.Result, error) {
	for attempts := 0; attempts < maxAttempts; {
		t := w.leadership.leading()
		if err := w.checkWritable(t); err != nil {
			return state.Result{}, err
		}
		// The clock may be wrong here. The proposer checks the clock before it writes anything, and
		// checkAgain checks it before a write is refused.
		p, known, err := check(w.clocks.now())
		if err != nil {
			p, known, err = w.checkAgain(ctx, check)
		}
		if err != nil {
			return state.Result{}, err
		}
		if known != nil {
			return *known, known.Err
		}
		switch f := w.propose(ctx, t, p); {
		case f.result.Moved:
			attempts++
		case !f.result.More:
			return f.result, f.err
		}
	}
	return state.Result{}, calls.Unavailable("the records that this depends on changed %d times meanwhile: nothing was written, try again", maxAttempts)
}

// checkAgain repeats a refused check once this node is sure to hold all that was acknowledged. A lagging or
// deposed leader may not know the newest records, and would refuse falsely.
func (w *writes) checkAgain(ctx context.Context, check check) (state.Proposal, *state.Result, error) {
	if err := w.reads.readAsLeader(ctx); err != nil {
		return state.Proposal{}, nil, err
	}
	now, err := w.leadership.registryTime()
	if err != nil {
		return state.Proposal{}, nil, err
	}
	return check(now)
}

// checkWritable returns an error if nothing can be proposed now.
func (w *writes) checkWritable(t *leaderTerm) error {
	select {
	case <-w.proposer.closing:
		return errClosing
	case <-w.done:
		return errStopped
	default:
	}
	if err := w.space.check(); err != nil {
		return err
	}
	if err := w.data.State.DiskError(); err != nil {
		return stateWriteError(err)
	}
	if t == nil {
		return w.leadership.explain(calls.ErrNoLeader)
	}
	return nil
}

// propose queues the command and waits for its outcome. If ctx or ProposeTimeout ends when the command is in
// the queue, the outcome is unknown: the command may still be applied at any later time.
func (w *writes) propose(ctx context.Context, t *leaderTerm, p state.Proposal) outcome {
	answer := make(chan outcome, 1)
	deadline := time.NewTimer(w.cfg.ProposeTimeout)
	defer deadline.Stop()
	select {
	case w.proposer.queue <- proposal{command: p.Command(), term: t, outcome: answer}:
	case <-ctx.Done():
		return outcome{err: calls.Unavailable("too many writes are waiting: nothing was written, try again")}
	case <-deadline.C:
		return outcome{err: calls.Unavailable("too many writes are waiting: nothing was written, try again")}
	case <-w.quit:
		return outcome{err: errClosing}
	}
	select {
	case f := <-answer:
		return f
	case <-ctx.Done():
	case <-deadline.C:
	case <-w.quit:
	}
	return outcome{err: w.leadership.explain(errUnknown)}
}
