package keyfile

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
)

// maxAgentCalls limits the open agent connections per key. An agent signs one input at a time, and its socket refuses connections
// once the listen backlog is full.
const maxAgentCalls = 16

// ErrAgentBusy reports that the agent is working, but cannot keep up with the signing requests.
var ErrAgentBusy error = registry.Errorf(registry.Unavailable,
	"ssh-agent is asked for more signatures than its device can make: lower the load, or use a faster device")

// agentQueue admits only as many signing requests as the agent can complete in time. OpenSSH's agent signs a request even if the
// client has disconnected. Without this queue, an overloaded agent would spend all its time on requests that have already timed
// out.
type agentQueue struct {
	slots chan struct{} // semaphore for the calls in flight at the agent

	mu       sync.Mutex
	admitted int // calls that hold a slot or are waiting for one
	// moved is when the agent last returned a signature, or when a call last found the queue empty, whichever is later.
	moved    time.Time
	interval time.Duration // the average time for one signature
}

func newAgentQueue() *agentQueue { return &agentQueue{slots: make(chan struct{}, maxAgentCalls)} }

// The method do queues a call of the "sign" callback, and waits at most timeout for the result. After a timeout, a call that has
// started continues in the background until the agent responds.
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
		// This timeout ends the call if the agent hangs forever.
		ctx, cancel := context.WithTimeout(context.Background(), timeout+CommandTimeout)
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

// admit adds a call to the queue, unless its expected wait exceeds two fifths of timeout. That leaves two fifths for the
// signature itself, and one fifth as a margin. If the agent has signed nothing for a whole timeout, it is stalled rather than
// busy. The call is then admitted, and times out.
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

// leave removes an admitted call from the queue. If the call got a signature, leave updates the average signing time.
func (q *agentQueue) leave(signed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.admitted--
	if signed {
		// Cap the sample, so that a long stall does not skew the average.
		took := min(time.Since(q.moved), ServerTimeout)
		q.interval += (took - q.interval) / 4
		q.moved = time.Now()
	}
}
