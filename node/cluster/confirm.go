package cluster

// This file has the client and the handler of peerrpc.MethodConfirmLeadership. A leader uses that method to confirm that it has
// not been deposed.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

var errUnconfirmed = peerrpc.Unavailablef("leadership was not confirmed by a majority: try again")

type confirmReply struct {
	Term uint64 `cbor:"1,keyasint"` // the voter's current term
}

// confirmLeadership returns nil if a majority of the voters is still in this leader's term. A voter stores a new term before it
// votes in that term, so such a majority proves that no newer leader had been elected when the call began. A voter in an older
// term does not count, since it may have lost its data.
//
// Raft's own VerifyLeader is weaker: it counts every heartbeat response that arrives after the call, even if the heartbeat was
// sent before the call. A leader that resumes from a process pause may find such old responses in its buffers, although another
// node already leads. In contrast, confirmLeadership counts only the replies to requests that were sent after the call.
func (r *reads) confirmLeadership(ctx context.Context, term *lifecycle.LeaderTerm) error {
	others, needed := r.otherVoters()
	if needed <= 0 {
		return nil
	}

	// termQueries sends one query at a time to each voter. The timeout must therefore cover two queries: one that is already in
	// flight, and the one for this call.
	ctx, cancel := context.WithTimeout(ctx, 2*r.termQueryTimeout())
	defer cancel()
	replies := make(chan uint64, len(others))
	for _, name := range others {
		r.termQueries.add(name, replies, r.queryTerm)
	}

	ticker := time.Tick(tickInterval)
	for pending := len(others); pending > 0; {
		select {
		case voterTerm := <-replies:
			pending--
			if voterTerm == term.Term {
				needed--
			}
			if needed == 0 {
				return nil
			}
		case <-ticker:
			if r.leadership.Leading() != term { // deposed meanwhile: stop waiting
				return r.leadership.Explain(peerrpc.ErrNoLeader)
			}
		case <-ctx.Done():
			return errUnconfirmed
		}
	}
	return errUnconfirmed
}

// otherVoters returns all voters but this node, and how many of them are needed for a majority.
func (r *reads) otherVoters() (others []string, needed int) {
	voters := startup.VoterNames(r.raft.Members())
	needed = len(voters)/2 + 1
	if self := slices.Index(voters, r.cfg.Name); self >= 0 {
		return slices.Delete(voters, self, self+1), needed - 1
	}
	return voters, needed
}

// termQueryTimeout is how long one voter may take to answer.
func (r *reads) termQueryTimeout() time.Duration { return 2 * r.cfg.ElectionTimeout }

// queryTerm asks one voter for its current term. It returns 0 if the voter does not answer.
//
// The query is independent of the read that caused it, and continues after a majority has answered. Cancelling the query would
// close its connection, and the next reader would wait for a new TLS handshake.
func (r *reads) queryTerm(name string) uint64 {
	ctx, cancel := context.WithTimeout(r.life.Context(), r.termQueryTimeout())
	defer cancel()

	var reply confirmReply
	if err := r.others.Call(ctx, name, peerrpc.MethodConfirmLeadership, peerrpc.EmptyMessage{}, &reply); err != nil {
		return 0
	}
	return reply.Term
}

func (r *reads) handleConfirm(context.Context, peerrpc.EmptyMessage) (confirmReply, error) {
	return confirmReply{Term: r.raft.CurrentTerm()}, nil
}

// termQueries batches term queries, so that at most one is in flight to each voter. Callers that arrive while a query is in
// flight share the next query. A caller therefore never gets the reply to a query that was sent before the caller arrived. Safe
// for concurrent use.
type termQueries struct {
	mu sync.Mutex
	// The map "waiting" lists, for each voter, the callers that wait for the next query. A voter is in the map if and only if its
	// goroutine (termQueries.serve) is running. The voter's list may be empty.
	waiting map[string][]chan<- uint64
	closed  bool
	serving sync.WaitGroup
}

// The method add registers a caller for the next query to a voter. The voter's term is sent on the reply channel, which must have
// buffer space for one value.
func (q *termQueries) add(name string, reply chan<- uint64, query func(name string) uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.closed {
		reply <- 0
		return
	}

	if q.waiting == nil {
		q.waiting = make(map[string][]chan<- uint64)
	}
	callers, isServed := q.waiting[name]
	q.waiting[name] = append(callers, reply)
	if !isServed {
		q.serving.Go(func() { q.serve(name, query) })
	}
}

// The method serve sends queries to one voter, until no caller is waiting.
func (q *termQueries) serve(name string, query func(name string) uint64) {
	for {
		callers := q.take(name)
		if len(callers) == 0 {
			return
		}

		term := query(name)
		for _, reply := range callers {
			reply <- term
		}
	}
}

// The method take removes and returns the callers that wait for a voter. If there are none, it deletes the voter's key, so that
// the next call to q.add starts a new q.serve goroutine.
func (q *termQueries) take(name string) []chan<- uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()

	callers := q.waiting[name]
	if len(callers) == 0 {
		delete(q.waiting, name)
		return nil
	}
	q.waiting[name] = nil
	return callers
}

// The method close waits for the queries in flight. Afterwards, q.add replies at once with the term 0, without querying the
// voter.
func (q *termQueries) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.serving.Wait()
}
