package cluster

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// Resubmitting an operation returns its original result, marked as a duplicate, and adds nothing to the Raft log.
func TestSubmitIsIdempotent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		p, op := newPassport()
		first := n.mustSubmit(t, op)
		if first.ID != p.id || first.Op != op.Name || first.Duplicate {
			t.Fatalf("first submit: got %+v, want a new record %s with the operation %s", first, p.id, op.Name)
		}

		n.waitIdle(t)
		applied := n.AppliedIndex()
		again := n.mustSubmit(t, op)
		if !again.Duplicate || again.Position != first.Position || again.ID != first.ID {
			t.Errorf("the second result is %+v, want the first, known", again)
		}
		if n.AppliedIndex() != applied {
			t.Error("a known operation was proposed")
		}
	})
}

func TestBackToBackUpdatesOfOnePassportAreAccepted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				p, op := newPassport()
				for i := 0; ; i++ {
					if _, err := n.Submit(t.Context(), op); err != nil {
						t.Errorf("operation %d of a chain: %v", i, err)
						return
					}
					p.setHead(op)
					if i == 10 {
						return
					}
					op = p.next(registry.Update)
				}
			})
		}
		wg.Wait()
	})
}

// Of several updates that follow the same head, one is accepted. The others get a conflict that names the winner.
func TestExactlyOneOfConcurrentUpdatesWins(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		p, op := newPassport()
		n.mustSubmit(t, op)
		for range 3 {
			const racers = 16
			ops := make([]*registry.Operation, racers)
			for i := range ops {
				ops[i] = p.next(registry.Update)
			}

			errs := make([]error, racers)
			var wg sync.WaitGroup
			for i := range ops {
				wg.Go(func() { _, errs[i] = n.Submit(t.Context(), ops[i]) })
			}
			wg.Wait()
			winner := -1
			for i, err := range errs {
				if err == nil {
					if winner >= 0 {
						t.Fatalf("both %d and %d won", winner, i)
					}
					winner = i
				}
			}

			if winner < 0 {
				t.Fatalf("nobody won: %v", errs)
			}
			for i, err := range errs {
				var e *registry.Error
				if i != winner && (!errors.As(err, &e) || e.Kind != registry.Conflict || e.Head != ops[winner].Name) {
					t.Errorf("loser got %v, want a conflict with head %s", err, ops[winner].Name)
				}
			}
			p.setHead(ops[winner])
		}
	})
}

// Concurrent writes are batched, at least four to a batch on average, and each caller gets its own result.
func TestConcurrentWritesAreBatched(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		const submitters, each = 64, 2
		ops := make([][]*registry.Operation, submitters)
		for i := range ops {
			for range each {
				_, op := newPassport()
				ops[i] = append(ops[i], op)
			}
		}

		n.waitIdle(t)
		before := n.Status()
		seals := n.seals(t)
		var wg sync.WaitGroup
		for i := range ops {
			wg.Go(func() {
				for _, op := range ops[i] {
					result, err := n.Submit(t.Context(), op)
					if err != nil || result.ID != op.ID {
						t.Errorf("the create of %s got the result of %s, %v", op.ID, result.ID, err)
					}
				}
			})
		}
		wg.Wait()
		n.waitIdle(t)
		sealed := n.seals(t)
		s := n.Status()
		commands := s.Commands - before.Commands
		batches := s.Batches - before.Batches

		// Seals that the node proposed in the meantime also count as commands.
		if want := uint64(submitters*each + sealed - seals); commands != want {
			t.Errorf("%d commands proposed, want %d", commands, want)
		}

		if batches*4 > commands {
			t.Errorf("%d commands went out in %d batches, want at least 4 in each", commands, batches)
		}
		if len(n.writes.proposer.slots) != 0 || s.Queued != 0 {
			t.Errorf("%d batches and %d commands left behind, want none", len(n.writes.proposer.slots), s.Queued)
		}
	})
}

func TestBatchRespectsCommandLimit(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), func(c *Config) { c.BatchCommands, c.Pipeline = 3, 1 })
		var wg sync.WaitGroup
		before := n.Status()
		for range 30 {
			_, op := newPassport()
			wg.Go(func() {
				if _, err := n.Submit(t.Context(), op); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if s := n.Status(); s.Batches-before.Batches < 10 {
			t.Errorf("30 commands went out in %d batches of at most 3, want at least 10 batches", s.Batches-before.Batches)
		}
	})
}

// The proposer waits for more commands only while another batch is in flight. It waits at most batchWait, and not at all if many
// commands are queued. The test simulates a batch in flight by sending to p.slots.
func TestBatchIsDelayedOnlyWhileAnotherIsPending(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		p := n.newProposer() // not started
		expectWait := func(when string, want time.Duration) {
			t.Helper()
			began := time.Now()
			p.awaitCommands()
			if time.Since(began) != want {
				t.Errorf("%s: waited %v, want %v", when, time.Since(began), want)
			}
		}
		expectWait("nothing under way", 0)

		p.slots <- struct{}{}
		expectWait("a batch that takes long", batchWait)
		time.AfterFunc(time.Millisecond, p.freeSlot)
		expectWait("a batch that ends", time.Millisecond)

		p.slots <- struct{}{}
		for range largeBatch {
			p.queue <- proposal{}
		}
		expectWait("many commands", 0)
	})
}

// Each command is just over a third of the limit, so two commands fit into a batch, and the next one is carried over.
func TestBatchRespectsByteLimit(t *testing.T) {
	const limit = registry.MaxOperation + 4<<10
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), func(c *Config) { c.BatchBytes = limit })
		p := n.newProposer() // the proposer is not started, so only the test reads its queue
		big := proposal{command: state.Command{Bytes: make([]byte, limit/3+1)}}
		for range 3 {
			p.queue <- big
		}
		if batch, rest := p.fill([]proposal{big}); len(batch) != 2 || len(rest) != 1 {
			t.Errorf("%d proposals in the batch, %d carried over, want 2 and 1", len(batch), len(rest))
		}
	})
}

// A write may depend on an earlier write that another node has acknowledged, but that this node has not applied yet. To avoid
// rejecting such a write, a node returns a rejection only after a read barrier and a second validation.
func TestWriteIsRecheckedBeforeItIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		stale := errors.New("refused by a state of the past")
		calls := 0
		_, err := n.writes.submitAsLeader(t.Context(), health.PriorityOrdinary, func(registry.Millis) (state.Proposal, *state.Result, error) {
			calls++
			if calls == 1 {
				return state.Proposal{}, nil, stale
			}
			return state.Proposal{}, &state.Result{Duplicate: true}, nil
		})
		if err != nil || calls != 2 {
			t.Errorf("%v after %d checks, want the second, confirmed check to count", err, calls)
		}

		n.leadership.current.Store(nil) // simulate a loss of leadership in the meantime
		if _, err := n.writes.submitAsLeader(t.Context(), health.PriorityOrdinary, func(registry.Millis) (state.Proposal, *state.Result, error) {
			return state.Proposal{}, nil, stale
		}); registry.KindOf(err) != registry.Unavailable {
			t.Errorf("submit after leadership was lost: got %v, want Unavailable", err)
		}
	})
}

// Submit must return even if the disk of the Raft log hangs.
func TestSubmitReturnsAtDeadline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		release := n.blockLog(t)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		p, op := newPassport()
		_, err := n.Submit(ctx, op)
		release()
		if registry.KindOf(err) != registry.Unavailable {
			t.Fatalf("got %v, want unavailable", err)
		}
		n.mustSubmit(t, op) // a retry is safe, whatever the outcome of the first attempt
		n.mustHavePassports(t, p)
	})
}

func TestSubmitReturnsWhenClusterCloses(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var wg sync.WaitGroup
		for range 64 {
			wg.Go(func() {
				for {
					_, op := newPassport()
					if _, err := n.Submit(t.Context(), op); err != nil {
						if registry.KindOf(err) != registry.Unavailable {
							t.Errorf("got %v, want unavailable", err)
						}
						return
					}
				}
			})
		}
		testkit.Eventually(t, "some writes", func() bool { return n.Status().Commands > 100 })
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		wg.Wait()
	})
}

// A write that is still queued when the leader shuts down must fail with an error that identifies the shutdown as planned.
// Otherwise the follower that forwarded the write would log a warning.
func TestQueuedWriteFailsWhenLeaderShutsDown(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		w := n.newWrites() // the proposer of w is not started, so the write stays queued
		var closer sync.WaitGroup
		defer closer.Wait()
		closer.Go(func() {
			<-w.proposer.queue
			_ = n.Close()
		})

		err := w.Propose(t.Context(), w.leadership.Leading(), state.TickProposal())
		if cause.Of(err) != cause.OutcomeUnknown || !peerrpc.IsPlannedStop(err) {
			t.Errorf("got %v, want an unknown outcome because of the shutdown", err)
		}
	})
}

// A command that was validated in an earlier term is not proposed, because another leader may have changed the state since. The
// submitter must validate it again.
func TestWriteValidatedInEarlierTermIsNotProposed(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		current := n.writes.leadership.Leading()
		earlier := &lifecycle.LeaderTerm{Term: current.Term - 1}

		for term, want := range map[*lifecycle.LeaderTerm]error{current: nil, earlier: peerrpc.ErrNoLeader} {
			result := make(chan outcome, 1)
			n.writes.proposer.queue <- proposal{command: state.TickProposal().Command(), term: term, outcome: result}
			if got := (<-result).err; !errors.Is(got, want) {
				t.Errorf("validated in term %d, and proposed in %d: got %v, want %v", term.Term, current.Term, got, want)
			}
		}
	})
}

// Validation may rely on a record that changes before the command is applied. The command is then validated again, and the second
// result is returned.
func TestWriteIsRevalidatedIfReferencedRecordIsModified(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		w := n.newWrites() // the proposer of w is not started, so the test supplies the outcome
		go func() {
			pr := <-w.proposer.queue
			moved := &registry.Error{Kind: registry.Conflict}
			pr.outcome <- outcome{result: state.Result{PinChanged: true, Err: moved}, err: moved}
		}()

		calls := 0
		_, err := w.submitAsLeader(t.Context(), health.PriorityOrdinary, func(registry.Millis) (state.Proposal, *state.Result, error) {
			calls++
			if calls == 1 {
				return state.TickProposal(), nil, nil
			}
			return state.Proposal{}, &state.Result{Duplicate: true}, nil
		})
		if err != nil || calls != 2 {
			t.Errorf("%v after %d checks, want the second to count", err, calls)
		}
	})
}
