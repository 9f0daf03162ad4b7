package cluster

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// maxAttempts limits how often a write is validated and proposed. Validation takes no lock, so the record may change after a
// write is validated and before it is applied. Apply then rejects the write, and the write is validated again.
const maxAttempts = 16

// The writes type accepts clients' writes. The leader validates each write against its state, in the caller's goroutine and
// without a lock, and hands the write to the proposer. Any other node forwards the write to the leader (forward.go).
type writes struct {
	cfg        *Config
	life       *lifecycle.Lifetime
	raft       *lifecycle.Raft
	state      *state.Store
	others     *startup.Peers
	machine    *fsm.StateMachine
	leadership *leadership
	reads      *reads
	proposer   *proposer
	reports    *report.LatestReports
	clocks     *health.Clocks
	space      *health.FreeSpaceGuard
	backups    *backupCheck

	forwarded     atomic.Uint64 // reported as Status.Forwarded
	forwardErrors atomic.Uint64 // reported as Status.ForwardErrors
}

// submission is one write of a client.
type submission struct {
	kind     state.CommandType
	bytes    func() []byte // the client's original bytes, for forwarding
	validate validateFunc
	priority health.WritePriority // decides whether the write is accepted when disk space is low

	alwaysInvalid bool // the write is invalid in any state, so a follower may reject it locally
}

// validateFunc validates a write against the current state. It returns one of three results:
//
//	p      the command to propose
//	known  the original result, if the same write was applied before
//	err    the reason for rejecting the write
type validateFunc func(now registry.Millis) (p state.Proposal, known *state.Result, err error)

// signedSubmission returns the submission that writes a signed object.
func (w *writes) signedSubmission(object registry.Signed) submission {
	op, isOperation := object.(*registry.Operation)
	return submission{
		kind:          state.CommandTypeOf(object),
		bytes:         object.Bytes,
		priority:      priorityOf(object),
		alwaysInvalid: isOperation && op.Hopeless() != nil, // a create operation that its own keys did not sign
		validate: func(now registry.Millis) (state.Proposal, *state.Result, error) {
			return w.state.ValidateAndBuildProposal(object, now)
		},
	}
}

// priorityOf returns the priority that decides whether a client's write is still accepted when disk space is low.
func priorityOf(object registry.Signed) health.WritePriority {
	switch object := object.(type) {
	case *registry.StatusStatement:
		return health.PriorityUrgent
	case *registry.Operation:
		if object.Act == registry.Recover {
			return health.PriorityUrgent
		}
	}
	return health.PriorityOrdinary
}

// clusterVersionSubmission returns the submission that raises the cluster version.
func (w *writes) clusterVersionSubmission(clusterVersion uint32) submission {
	return submission{
		kind:  state.ClusterVersionCommand,
		bytes: func() []byte { return binary.BigEndian.AppendUint32(nil, clusterVersion) },
		validate: func(registry.Millis) (state.Proposal, *state.Result, error) {
			p, err := w.state.ClusterVersionProposal(clusterVersion)
			if err != nil {
				return p, nil, err
			}
			return p, nil, w.checkClusterVersion(clusterVersion)
		},
	}
}

// checkClusterVersion returns an error unless all members are ready for the cluster version.
func (w *writes) checkClusterVersion(clusterVersion uint32) error {
	return membership.CheckClusterVersionUpgrade(clusterVersion, w.cfg.Name, w.state.EntriesLeftToBackfill(),
		w.raft.Members(), w.reports.All(), time.Now())
}

// The method submit executes the write s, on this node or through the leader. If there is no leader, the method waits for one.
func (w *writes) submit(ctx context.Context, s submission) (state.Result, error) {
	release, err := w.life.KeepStateStoreOpen()
	if err != nil {
		return state.Result{}, err
	}
	defer release()

	// If the write can never be valid, reject it here, to spare the leader. A node without a policy skips this step, because it
	// cannot validate anything yet.
	//
	// This node's result differs from the leader's in one harmless case. Suppose that a client sends a badly signed copy of a
	// valid write, and this node has not applied the original yet. The leader would return the original's result, whereas this
	// node returns an error.
	if s.alwaysInvalid && w.state.Policy() != nil {
		_, known, err := s.validate(w.clocks.Now())
		if known != nil {
			return *known, known.Err
		}
		if err != nil {
			return state.Result{}, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, w.cfg.ProposeTimeout)
	defer cancel()

	var result state.Result
	err = w.leadership.RetryUntilLeader(ctx, func() (err error) {
		result, err = w.submitOnce(ctx, s)
		return err
	})
	return result, err
}

func (w *writes) submitOnce(ctx context.Context, s submission) (state.Result, error) {
	if w.raft.IsLeader() {
		return w.submitAsLeader(ctx, s.priority, s.validate)
	}

	leader := w.raft.LeaderName()
	if leader == "" || leader == w.cfg.Name {
		return state.Result{}, w.leadership.Explain(peerrpc.ErrNoLeader)
	}
	return w.forward(ctx, leader, s)
}

// submitAsLeader validates a write, proposes it, and waits for its result.
func (w *writes) submitAsLeader(ctx context.Context, priority health.WritePriority, validate validateFunc) (state.Result, error) {
	for attempts := 0; attempts < maxAttempts; {
		term := w.leadership.Leading()
		if err := w.checkWritable(term, priority); err != nil {
			return state.Result{}, err
		}

		// This validation does not check that the clock is correct. The proposer does so before it proposes the write, and
		// w.revalidate does so before the write is rejected.
		p, known, err := validate(w.clocks.Now())
		if err != nil {
			p, known, err = w.revalidate(ctx, validate)
		}
		if err != nil {
			return state.Result{}, err
		}
		if known != nil {
			return *known, known.Err
		}

		out := w.enqueueAndWait(ctx, term, p)
		switch {
		case out.result.PinChanged: // a record changed between validation and Apply
			attempts++
		case out.result.MorePages:
			// The write imports a record from another country's registry, and the record's history is too long for one command.
			// One page of the history was applied. The next round proposes the next page, and does not count as an attempt.
		default:
			return out.result, out.err
		}
	}

	return state.Result{}, cause.Overloaded.Attach(peerrpc.Unavailablef("the records that this depends on changed %d times "+
		"meanwhile: nothing was written, try again", maxAttempts))
}

// revalidate repeats a failed validation after a read barrier. A lagging or deposed leader may lack the latest records, and
// would otherwise refuse a valid write.
func (w *writes) revalidate(ctx context.Context, validate validateFunc) (state.Proposal, *state.Result, error) {
	if err := w.reads.ReadAsLeader(ctx); err != nil {
		return state.Proposal{}, nil, err
	}
	now, err := w.leadership.checkedTime()
	if err != nil {
		return state.Proposal{}, nil, err
	}
	return validate(now)
}

// CheckWritable returns an error if this node cannot currently propose an internal command, such as a tick. The argument "term"
// is the result of leadership.Leading.
func (w *writes) CheckWritable(term *lifecycle.LeaderTerm) error {
	return w.checkWritable(term, health.PriorityEssential)
}

func (w *writes) checkWritable(term *lifecycle.LeaderTerm, priority health.WritePriority) error {
	select {
	case <-w.proposer.closing:
		return lifecycle.ErrClosing
	case <-w.life.Failed():
		return lifecycle.ErrStopped
	default:
	}

	if err := w.space.CheckRoomForWrite(priority); err != nil {
		return err
	}
	if err := w.state.DiskError(); err != nil {
		return diskError(err)
	}
	if term == nil {
		return w.leadership.Explain(peerrpc.ErrNoLeader)
	}
	return w.backups.err()
}

// CheckSpace returns an error while less than Config.MinFree is free on the disk.
func (w *writes) CheckSpace() error { return w.space.CheckRoomForWrite(health.PriorityOrdinary) }

// enqueueAndWait hands a command to the proposer and waits for its outcome. If the wait ends after the command was queued, the
// outcome is unknown: the command may still be applied at any later time.
func (w *writes) enqueueAndWait(ctx context.Context, term *lifecycle.LeaderTerm, p state.Proposal) outcome {
	done := make(chan outcome, 1)
	timeout := time.NewTimer(w.cfg.ProposeTimeout)
	defer timeout.Stop()

	select {
	case w.proposer.queue <- proposal{command: p.Command(), term: term, outcome: done}:
	case <-ctx.Done():
		return outcome{err: queueFullError()}
	case <-timeout.C:
		return outcome{err: queueFullError()}
	case <-w.life.Closing():
		return outcome{err: lifecycle.ErrClosing}
	}

	select {
	case out := <-done:
		return out
	case <-ctx.Done():
	case <-timeout.C:
	case <-w.life.Closing():
		return outcome{err: w.leadership.Explain(outcomeUnknownBecause(lifecycle.ErrClosing))}
	}
	return outcome{err: w.leadership.Explain(errOutcomeUnknown)}
}

func queueFullError() error {
	return cause.Overloaded.Attach(peerrpc.Unavailablef("too many writes are waiting: nothing was written, try again"))
}

// Propose proposes an internal command, such as a tick, and waits until it is applied.
func (w *writes) Propose(ctx context.Context, term *lifecycle.LeaderTerm, p state.Proposal) error {
	return w.enqueueAndWait(ctx, term, p).err
}

// proposeDueTick proposes a tick if this node leads and scheduled work is due. A tick is an entry without a client's command. The
// state machine learns the time only from entries, so without a tick that work would wait for the next client's write.
func (w *writes) proposeDueTick() {
	term := w.leadership.Leading()
	if term == nil {
		return
	}
	registryTime := max(w.clocks.Now(), w.state.LastLogEntryTime())
	if !w.state.IsTickDue(registryTime) || w.CheckWritable(term) != nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), w.cfg.ProposeTimeout)
	defer cancel()
	_ = w.Propose(ctx, term, state.TickProposal()) // after an error, the tick is still due at the next call
}
