package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
)

type confirmReply struct {
	Term uint64 `cbor:"1,keyasint"` // the newest term that the node knows of
}

// confirmLeadership returns nil if t is still the newest term that a majority of the voters knows of. Then no
// node had been elected in a later term when the call began, and no entry of a later term had been committed.
// A voter that knows only an earlier term does not count, since it may have lost its data.
//
// Raft's own VerifyLeader proves less. It counts every answer that arrives after the call, even if the
// heartbeat was sent before. A leader that was stopped finds old answers in its buffers when it goes on,
// while another node leads (DESIGN 9). confirmLeadership only counts answers to questions that were asked
// after the call.
func (q *reads) confirmLeadership(ctx context.Context, t *leaderTerm) error {
	others, missing := q.votersToConfirm()
	if missing <= 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*q.confirmTimeout()) // for the question under way, then ours
	defer cancel()
	answers := make(chan uint64, len(others))
	for _, name := range others {
		q.confirmations.ask(name, answers, q.askTerm)
	}
	ends := time.NewTicker(tickEvery)
	defer ends.Stop()
	for answered := 0; answered < len(others); {
		select {
		case term := <-answers:
			answered++
			if term != t.term {
				continue
			}
			missing--
			if missing == 0 {
				return nil
			}
		case <-ends.C:
			if q.leadership.leading() != t {
				return q.leadership.explain(calls.ErrNoLeader) // another node may lead: do not wait longer
			}
		case <-ctx.Done():
			return errUnconfirmed
		}
	}
	return errUnconfirmed
}

var errUnconfirmed = calls.Unavailable("leadership was not confirmed by a majority: try again")

// votersToConfirm returns the other voters, and how many of them form a majority together with this node.
func (q *reads) votersToConfirm() (others []string, missing int) {
	voters := 0
	self := 0
	for _, s := range q.members().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == raft.ServerID(q.cfg.Name) {
			self = 1
		} else {
			others = append(others, string(s.ID))
		}
	}
	return others, voters/2 + 1 - self
}

// confirmTimeout is how long one voter may take to answer.
func (q *reads) confirmTimeout() time.Duration { return 2 * q.cfg.HeartbeatTimeout }

// askTerm asks one voter for the newest term that it knows of. 0 means that it did not answer. The call goes
// on after a majority has answered: cancelling it would close its connection, and the next reader would wait
// for a new TLS handshake.
func (q *reads) askTerm(name string) (term uint64) {
	ctx, cancel := context.WithTimeout(q.ctx, q.confirmTimeout())
	defer cancel()
	var answer confirmReply
	if err := q.others.Call(ctx, name, calls.MethodConfirm, calls.None{}, &answer); err != nil {
		return 0
	}
	return answer.Term
}

// confirmations asks each voter one question at a time. All callers that come while a question is under way
// share the next one. An answer counts only for callers that came before its question was asked.
type confirmations struct {
	mu sync.Mutex
	// waiting holds, by voter, the callers of the next question. A key exists while its voter is being asked.
	waiting map[string][]chan<- uint64
	ended   bool
	asking  sync.WaitGroup
}

// ask adds a caller to the next question to a voter. The voter's answer is sent to the channel answers, which
// must have room for it. by puts the question to the voter and returns the answer.
func (q *confirmations) ask(name string, answers chan<- uint64, by func(name string) uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ended {
		answers <- 0
		return
	}
	if q.waiting == nil {
		q.waiting = make(map[string][]chan<- uint64)
	}
	next, busy := q.waiting[name]
	q.waiting[name] = append(next, answers)
	if !busy {
		q.asking.Go(func() { q.serve(name, by) })
	}
}

// serve asks voter name until no caller waits for an answer.
func (q *confirmations) serve(name string, by func(name string) uint64) {
	for {
		asked := q.take(name)
		if len(asked) == 0 {
			return
		}
		term := by(name)
		for _, answers := range asked {
			answers <- term
		}
	}
}

// take returns the callers that wait for the next question to voter name. If there are none, the voter is no
// longer asked.
func (q *confirmations) take(name string) []chan<- uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	asked := q.waiting[name]
	if len(asked) == 0 {
		delete(q.waiting, name)
		return nil
	}
	q.waiting[name] = nil
	return asked
}

// end waits for the questions under way. From then on ask answers 0 and asks nobody.
func (q *confirmations) end() {
	q.mu.Lock()
	q.ended = true
	q.mu.Unlock()
	q.asking.Wait()
}

// onConfirm answers with the newest term that this node knows of. Raft stores a term before it votes in it.
func (q *reads) onConfirm(context.Context, calls.None) (confirmReply, error) {
	return confirmReply{Term: q.raft.CurrentTerm()}, nil
}
