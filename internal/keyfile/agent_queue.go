package keyfile

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
)

// maxAgentCalls limits the open connections for one key. An agent signs one input at a time, and a full backlog refuses.
const maxAgentCalls = 16

// ErrAgentBusy says that an agent works, but is asked for more signatures than it can make.
var ErrAgentBusy error = registry.Errorf(registry.Unavailable,
	"ssh-agent is asked for more signatures than its device can make: lower the load, or use a faster device")

// agentQueue admits as many calls as an agent can answer in time. OpenSSH's agent signs a request even if its client has gone.
// So under overload, an agent without this queue would work only for callers that have given up.
type agentQueue struct {
	slots chan struct{} // has one element for each call that the agent has not answered

	mu       sync.Mutex
	admitted int           // calls that have a slot, or wait for one
	moved    time.Time     // when the agent last signed, or when a call found the queue empty
	interval time.Duration // the average time for one signature
}

func newAgentQueue() *agentQueue { return &agentQueue{slots: make(chan struct{}, maxAgentCalls)} }

// do calls sign in its turn, and waits for at most timeout. The call itself goes on until the agent answers.
func (q *agentQueue) do(timeout time.Duration, sign func(context.Context) ([]byte, error)) ([]byte, error) {
	if !q.admit(timeout) {
		return nil, ErrAgentBusy
	}

	expired := time.After(timeout)
	silent := registry.Errorf(registry.Unavailable, "ssh-agent gave no signature within %s", timeout)
	select {
	case q.slots <- struct{}{}:
	case <-expired:
		q.leave(false)
		return nil, silent
	}

	var signature []byte
	answered := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout+CommandTimeout) // for an agent that hangs for good
		defer cancel()

		var err error
		signature, err = sign(ctx)
		q.leave(err == nil)
		<-q.slots
		answered <- err
	}()

	select {
	case err := <-answered:
		if err != nil {
			return nil, registry.Errorf(registry.Unavailable, "%v", err)
		}
		return signature, nil
	case <-expired:
		return nil, silent
	}
}

// admit counts a call, unless the calls before it need over two fifths of its timeout. That leaves as much for its own
// signature, and a margin. An agent that has stopped is not busy: its calls are admitted, and end as an outage.
func (q *agentQueue) admit(timeout time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.admitted == 0 {
		q.moved = time.Now()
	}
	working := time.Since(q.moved) < timeout
	if working && time.Duration(q.admitted)*q.interval > timeout*2/5 {
		return false
	}

	q.admitted++
	return true
}

// leave ends a call that admit has counted.
func (q *agentQueue) leave(signed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.admitted--
	if signed {
		took := min(time.Since(q.moved), ServerTimeout) // a long pause says nothing about the speed
		q.interval += (took - q.interval) / 4
		q.moved = time.Now()
	}
}
