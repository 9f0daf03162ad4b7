package cluster

import (
	"errors"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// If a node fails while a write is in flight, the error must still say that the outcome is unknown, because the write may have
// been stored. Only writes that are submitted after the failure report the node's fault as their cause.
func TestWriteOutcomeIsUnknownIfNodeFails(t *testing.T) {
	for name, tc := range map[string]struct {
		strike  func(*testing.T, *node)
		refusal cause.Cause // expected cause for a write submitted after the fault
	}{
		"full disk": {refusal: cause.DiskFull, strike: func(t *testing.T, n *node) {
			n.disk.full.Store(true)
			n.raft.Barrier(0)
			testkit.Eventually(t, "the log is full", n.data.Log.IsDiskFull)
		}},
		"fatal error": {refusal: cause.Stopping, strike: func(_ *testing.T, n *node) { n.Fail(errors.New("a fault")) }},
		"shutdown":    {refusal: cause.Stopping, strike: func(_ *testing.T, n *node) { _ = n.Close() }},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				n := start(t, t.TempDir(), nil)
				w := n.newWrites() // the proposer of w is not started, so the write stays pending
				failed := make(chan error)
				go func() { failed <- w.Propose(timeoutContext(t), w.leadership.Leading(), state.TickProposal()) }()
				<-w.proposer.queue
				tc.strike(t, n)

				// NoLeader must not be set. A follower, whatever its release, takes that flag to mean that the write is safe to
				// resend.
				if p := peerrpc.NewWireError(<-failed); p.Cause != string(cause.OutcomeUnknown) || p.NoLeader {
					t.Errorf("the proposed write: got %+v, want an unknown outcome", p)
				}

				_, op := newPassport()
				if _, err := n.Submit(timeoutContext(t), op); cause.Of(err) != tc.refusal {
					t.Errorf("a later write: got %v with the cause %q, want %q", err, cause.Of(err), tc.refusal)
				}
			})
		})
	}
}

func TestWriteOutcomeIsUnknownIfReplyIsMalformed(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		if err := n.writes.forwardFailed(peerrpc.DecodeReply([]byte{0xff}, new(submitReply))); cause.Of(err) != cause.OutcomeUnknown {
			t.Errorf("got %v with the cause %q, want an unknown outcome", err, cause.Of(err))
		}
	})
}
