package cluster

import (
	"context"
	"errors"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/fsm"
)

// reads says when the state shows everything that any node acknowledged.
type reads struct {
	*core
	leadership *leadership

	leaderReads   readRounds    // while this node leads
	followerReads readRounds    // while another node leads
	confirmations confirmations // the other voters confirm that this node still leads
}

func newReads(l *leadership) *reads {
	q := &reads{core: l.core, leadership: l}
	q.leaderReads.kick = make(chan struct{}, 1)
	q.followerReads.kick = make(chan struct{}, 1)
	return q
}

// readRounds answers many readers with one confirmation of leadership. A reader that arrives while a round is
// under way waits for the next: leadership must be confirmed after the request arrived (DESIGN 9). Safe for
// concurrent use.
type readRounds struct {
	kick chan struct{}

	mu   sync.Mutex
	next *readRound // not begun yet; nil if no reader waits
}

type readRound struct {
	done  chan struct{} // closed when index and err are set
	index uint64
	err   error
}

// ReadIndex is Cluster.ReadIndex.
func (q *reads) ReadIndex(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, q.cfg.ProposeTimeout)
	defer cancel()
	return q.retryUntilLeader(ctx, func() error {
		if q.raft.State() == raft.Leader {
			return q.readAsLeader(ctx)
		}
		return q.read(ctx, &q.followerReads)
	})
}

// readAsLeader is ReadIndex for the leader. On another node it returns an error.
func (q *reads) readAsLeader(ctx context.Context) error { return q.read(ctx, &q.leaderReads) }

func (q *reads) read(ctx context.Context, rounds *readRounds) error {
	index, err := q.joinRound(ctx, rounds)
	if err != nil {
		return err
	}
	return q.WaitIndex(ctx, index)
}

func (q *reads) joinRound(ctx context.Context, rounds *readRounds) (uint64, error) {
	r := rounds.join()
	select {
	case <-r.done:
		return r.index, r.err
	case <-ctx.Done():
		return 0, calls.Unavailable("leadership was not confirmed in time")
	case <-q.quit:
		return 0, errClosing
	}
}

func (r *readRounds) join() *readRound {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &readRound{done: make(chan struct{})}
		select {
		case r.kick <- struct{}{}:
		default: // the loop has yet to take the last kick, and will find this round
		}
	}
	return r.next
}

func (r *readRounds) begin() *readRound {
	r.mu.Lock()
	defer r.mu.Unlock()
	round := r.next
	r.next = nil
	return round
}

// serveRounds finds the index for one round after another, until the node closes.
func (q *reads) serveRounds(rounds *readRounds, find func(context.Context) (uint64, error)) {
	ctx, cancel := q.untilQuit()
	defer cancel()
	for {
		select {
		case <-rounds.kick:
		case <-q.quit:
			return
		}
		if r := rounds.begin(); r != nil {
			r.index, r.err = find(ctx)
			close(r.done)
		}
	}
}

// readIndex returns an index. All entries that were acknowledged before the call are at or before it.
// readIndex takes the commit index in a term in which this node has committed an entry. Then a majority
// confirms that it knows of no newer term.
func (q *reads) readIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, q.cfg.ProposeTimeout)
	defer cancel()
	t := q.leadership.leading()
	if t == nil {
		return 0, q.leadership.explain(calls.ErrNoLeader)
	}
	index := q.raft.CommitIndex()
	if err := q.confirmLeadership(ctx, t); err != nil {
		return 0, err
	}
	if q.leadership.leading() != t {
		return 0, q.leadership.explain(calls.ErrNoLeader)
	}
	return index, nil
}

// askLeader is readIndex on a node that does not lead.
func (q *reads) askLeader(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, q.cfg.LeaderWait)
	defer cancel()
	leader := q.leader()
	if leader == "" || leader == q.cfg.Name {
		return 0, q.leadership.explain(calls.ErrNoLeader)
	}
	var answer readIndexReply
	if err := q.others.Call(ctx, leader, calls.MethodReadIndex, calls.None{}, &answer); err != nil {
		return 0, q.leadership.explain(calls.ErrNoLeader) // whatever the cause, another leader may answer
	}
	return answer.Index, nil
}

type readIndexReply struct {
	Index uint64 `cbor:"1,keyasint"`
}

// onReadIndex answers the askLeader of another node. The question joins the readers' round here.
func (q *reads) onReadIndex(ctx context.Context, _ calls.None) (readIndexReply, error) {
	if q.leadership.leading() == nil {
		return readIndexReply{}, q.leadership.explain(calls.ErrNoLeader)
	}
	index, err := q.joinRound(ctx, &q.leaderReads)
	return readIndexReply{Index: index}, err
}

// WaitIndex is Cluster.WaitIndex.
func (q *reads) WaitIndex(ctx context.Context, index uint64) error {
	switch err := q.machine.Wait(ctx, q.quit, index); {
	case err == nil:
		return nil
	case errors.Is(err, fsm.ErrClosed):
		return errClosing
	case errors.Is(err, context.Canceled):
		return calls.Unavailable("the wait for index %d was given up", index)
	}
	return calls.Unavailable("this node has applied index %d: expected %d, which did not come in time", q.machine.Applied(), index)
}
