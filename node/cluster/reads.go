package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// The reads type implements linearizable reads with Raft's read index. The leader notes its commit index, and then confirms its
// leadership with a majority (confirm.go). A follower requests that index from the leader. The read may proceed once this node
// has applied the index. The type is safe for concurrent use.
type reads struct {
	cfg        *Config
	life       *lifecycle.Lifetime
	raft       *lifecycle.Raft
	others     *startup.Peers
	machine    *fsm.StateMachine
	leadership *leadership

	leaderRounds   *readRounds // each round calls confirmedCommitIndex
	followerRounds *readRounds // each round calls askLeader
	termQueries    termQueries
}

type readIndexReply struct {
	Index uint64 `cbor:"1,keyasint"`
}

// ReadIndex returns nil once the state holds everything that was acknowledged before the call. It works on any node.
func (r *reads) ReadIndex(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.ProposeTimeout)
	defer cancel()

	return r.leadership.RetryUntilLeader(ctx, func() error {
		if r.raft.IsLeader() {
			return r.ReadAsLeader(ctx)
		}
		return r.read(ctx, r.followerRounds)
	})
}

// ReadAsLeader is ReadIndex for the leader. On any other node it returns an error.
func (r *reads) ReadAsLeader(ctx context.Context) error { return r.read(ctx, r.leaderRounds) }

func (r *reads) read(ctx context.Context, rounds *readRounds) error {
	index, err := r.awaitRound(ctx, rounds)
	if err != nil {
		return err
	}
	return r.WaitIndex(ctx, index)
}

// awaitRound joins the next round of readers, and returns that round's read index.
func (r *reads) awaitRound(ctx context.Context, rounds *readRounds) (uint64, error) {
	round := rounds.join()
	select {
	case <-round.done:
		return round.index, round.err
	case <-ctx.Done():
		return 0, cause.Timeout.Attach(peerrpc.Unavailablef("leadership was not confirmed in time"))
	case <-r.life.Closing():
		return 0, lifecycle.ErrClosing
	}
}

// WaitIndex returns nil once this node has applied the entry at index.
func (r *reads) WaitIndex(ctx context.Context, index uint64) error {
	err := r.machine.WaitUntilApplied(ctx, r.life.Closing(), index)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fsm.ErrClosed):
		return lifecycle.ErrClosing
	case errors.Is(err, context.Canceled):
		return peerrpc.Unavailablef("the wait for index %d was given up", index)
	}
	return cause.Timeout.Attach(peerrpc.Unavailablef("this node has applied index %d: expected %d, which did not come in time",
		r.machine.AppliedIndex(), index))
}

// serveRounds runs one round after another, until the node closes. findIndex returns the read index of a round.
func (r *reads) serveRounds(rounds *readRounds, findIndex func(context.Context) (uint64, error)) {
	for {
		select {
		case <-rounds.wake:
		case <-r.life.Closing():
			return
		}

		if round := rounds.begin(); round != nil {
			round.index, round.err = findIndex(r.life.Context())
			close(round.done)
		}
	}
}

// confirmedCommitIndex returns the leader's read index, which covers every entry that was acknowledged before the call.
func (r *reads) confirmedCommitIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.ProposeTimeout)
	defer cancel()

	// A new leader's commit index is up to date only after it has committed an entry of its own term. Until then, Leading returns
	// nil.
	term := r.leadership.Leading()
	if term == nil {
		return 0, r.leadership.Explain(peerrpc.ErrNoLeader)
	}
	index := r.raft.CommitIndex()

	if err := r.confirmLeadership(ctx, term); err != nil {
		return 0, err
	}
	if r.leadership.Leading() != term {
		return 0, r.leadership.Explain(peerrpc.ErrNoLeader)
	}
	return index, nil
}

// askLeader requests the read index from the leader.
func (r *reads) askLeader(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.LeaderWait)
	defer cancel()

	leader := r.raft.LeaderName()
	if leader == "" || leader == r.cfg.Name {
		return 0, r.leadership.Explain(peerrpc.ErrNoLeader)
	}

	var reply readIndexReply
	err := r.others.Call(ctx, leader, peerrpc.MethodReadIndex, peerrpc.EmptyMessage{}, &reply)
	if err == nil {
		return reply.Index, nil
	}

	// Return ErrNoLeader whatever the cause, because a retry may find another leader. Include the leader's reason, if it gave
	// one.
	var retry error = peerrpc.ErrNoLeader
	answered := !errors.As(err, new(*peerrpc.UnreachableError))
	if answered && errors.Is(err, registry.Unavailable) && !errors.Is(err, peerrpc.ErrNoLeader) {
		retry = fmt.Errorf("%w; the leader, node %s, has answered: %v", retry, leader, err)
	}
	return 0, r.leadership.Explain(retry)
}

// handleReadIndex handles the request that a follower sends in askLeader. The request shares a round with the leader's own
// readers.
func (r *reads) handleReadIndex(ctx context.Context, _ peerrpc.EmptyMessage) (readIndexReply, error) {
	if r.leadership.Leading() == nil {
		return readIndexReply{}, r.leadership.Explain(peerrpc.ErrNoLeader)
	}
	index, err := r.awaitRound(ctx, r.leaderRounds)
	return readIndexReply{Index: index}, err
}

// readRounds batches readers into rounds, so that one confirmation of leadership serves many readers. A reader never joins a
// round that has begun, because leadership must be confirmed after the reader's request arrived. The type is safe for concurrent
// use.
type readRounds struct {
	wake chan struct{} // signals serveRounds that a round is waiting

	mu   sync.Mutex
	next *readRound // the round that new readers join; nil if no reader waits
}

type readRound struct {
	done  chan struct{} // closed when index and err are set
	index uint64
	err   error
}

func newReadRounds() *readRounds { return &readRounds{wake: make(chan struct{}, 1)} }

// join returns the round that has not begun yet, and creates that round if necessary.
func (r *readRounds) join() *readRound {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.next == nil {
		r.next = &readRound{done: make(chan struct{})}
		select {
		case r.wake <- struct{}{}:
		default: // an earlier signal is still pending
		}
	}
	return r.next
}

// The method begin closes the next round to further readers, and returns that round. It returns nil if no reader waits.
func (r *readRounds) begin() *readRound {
	r.mu.Lock()
	defer r.mu.Unlock()

	round := r.next
	r.next = nil
	return round
}
