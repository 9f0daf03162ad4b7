package keyfile

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// slowAgent is a fake ssh-agent. Like OpenSSH's, it signs one input at a time, even if the client has disconnected.
type slowAgent struct {
	each time.Duration
	turn chan struct{}
	work sync.WaitGroup
}

func newSlowAgent(each time.Duration) *slowAgent {
	return &slowAgent{each: each, turn: make(chan struct{}, 1)}
}

func (a *slowAgent) sign(ctx context.Context) ([]byte, error) {
	signed := make(chan struct{})
	a.work.Go(func() {
		a.turn <- struct{}{}
		time.Sleep(a.each)
		<-a.turn
		close(signed)
	})

	select {
	case <-signed:
		return []byte("signature"), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// drain waits until the agent has finished every request, including those whose callers timed out.
func (a *slowAgent) drain() {
	synctest.Wait()
	a.work.Wait()
}

type outcomes struct{ signed, busy, failed atomic.Int64 }

// The function load starts calls at intervals of "pause", for the duration given by "length". It then waits for all calls to end.
func load(q *agentQueue, a *slowAgent, pause, length time.Duration) *outcomes {
	o := new(outcomes)
	var calls sync.WaitGroup
	for range length / pause {
		calls.Go(func() {
			_, err := q.do(ServerTimeout, a.sign)
			switch {
			case err == nil:
				o.signed.Add(1)
			case errors.Is(err, ErrAgentBusy):
				o.busy.Add(1)
			default:
				o.failed.Add(1)
			}
		})
		time.Sleep(pause)
	}
	calls.Wait()
	return o
}

func TestSSHAgentKeepsSigningAtFullRateUnderOverload(t *testing.T) {
	for _, each := range []time.Duration{20 * time.Millisecond, 333 * time.Millisecond, 2 * time.Second, 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			q := newAgentQueue()
			a := newSlowAgent(each)
			defer a.drain()

			// The agent gets ten times as many calls as it can sign. The first round lets the queue measure the agent's speed.
			load(q, a, each/10, 30*each)
			o := load(q, a, each/10, 100*each)
			if o.signed.Load() < 90 || o.failed.Load() > 0 {
				t.Errorf("with %s for a signature, %d calls were answered and %d timed out, want about 100 and none",
					each, o.signed.Load(), o.failed.Load())
			}
		})
	}
}

// Calls to a stalled agent time out, and do not fail with ErrAgentBusy. Once the agent resumes, all calls succeed.
func TestStalledAgentIsNotReportedAsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newAgentQueue()
		a := newSlowAgent(300 * time.Millisecond)
		defer a.drain()
		load(q, a, time.Second, 10*time.Second)

		a.turn <- struct{}{}
		load(q, a, 100*time.Millisecond, 10*time.Second)
		if o := load(q, a, time.Second, 10*time.Second); o.failed.Load() != 10 {
			t.Errorf("%d of 10 calls timed out, and %d were refused as busy, want only time-outs", o.failed.Load(), o.busy.Load())
		}

		<-a.turn
		a.drain()
		if o := load(q, a, time.Second, 10*time.Second); o.signed.Load() != 10 {
			t.Errorf("%d of 10 calls were answered after the fault, want all", o.signed.Load())
		}
	})
}

// A node may sign a checkpoint while the server makes a test signature. Even with a very slow hardware module, both calls must be
// admitted if they fit in the timeout.
func TestTwoConcurrentCallsToSlowSSHAgentSucceed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newAgentQueue()
		a := newSlowAgent(1800 * time.Millisecond)
		load(q, a, 2*time.Second, time.Minute)

		if o := load(q, a, time.Millisecond, 2*time.Millisecond); o.signed.Load() != 2 {
			t.Errorf("%d of 2 calls were answered, want both", o.signed.Load())
		}
	})
}
