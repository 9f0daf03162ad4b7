package cluster

import (
	"errors"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// A node's own fault explains why a write has failed, and must not hide that the write may have been stored.
func TestFaultOfNodeKeepsOutcomeUnknown(t *testing.T) {
	for name, tc := range map[string]struct {
		strike  func(*testing.T, *node)
		refusal cause.Cause // of a write that comes afterwards
	}{
		"full disk": {refusal: cause.DiskFull, strike: func(t *testing.T, n *node) {
			n.disk.full.Store(true)
			n.raft.Barrier(0)
			testkit.Eventually(t, "the log is full", n.data.Log.Full)
		}},
		"fatal error": {refusal: cause.Stopping, strike: func(_ *testing.T, n *node) { n.Fail(errors.New("a fault")) }},
		"shutdown":    {refusal: cause.Stopping, strike: func(_ *testing.T, n *node) { _ = n.Close() }},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				n := start(t, t.TempDir(), nil)
				w := n.newWrites() // its proposer does not run
				failed := make(chan error)
				go func() { failed <- w.Propose(timeoutContext(t), w.leadership.Leading(), state.TickProposal()) }()
				<-w.proposer.queue
				tc.strike(t, n)

				// A follower of any release resends a write only if its leader says NotWritten.
				if p := peerrpc.ProblemOf(<-failed); p.Cause != string(cause.OutcomeUnknown) || p.NotWritten {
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

func TestUnreadableReplyOfLeaderLeavesOutcomeUnknown(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		if err := n.writes.forwardFailed(peerrpc.Open([]byte{0xff}, new(submitReply))); cause.Of(err) != cause.OutcomeUnknown {
			t.Errorf("got %v with the cause %q, want an unknown outcome", err, cause.Of(err))
		}
	})
}
