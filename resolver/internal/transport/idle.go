package transport

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/stall"
)

// This file adapts a request's idle timeout to its node. A fixed timeout would cancel every request to a slow but working node.
// The node would then look dead until it became fast again.

// idleStretch is the maximum factor by which a request's idle timeout may exceed HedgingTransport.IdleTimeout. The timeout is
// never extended beyond hangsAfter.
const idleStretch = 5

// idleState tracks a node's idle timeouts. Node.mu guards it.
type idleState struct {
	lastTimeout time.Time
	measuring   bool // a request is using the longest timeout, to find out whether the node is slow or dead
}

// withIdleTimeout returns a context for one request. The context is cancelled once both the node and the request have been idle
// for the timeout. The timeout adapts to the node's response times, but is never below the given minimum.
//
// After a request has timed out, the node's measured response times cannot be trusted. One request at a time then gets the
// longest timeout, to measure the node again. The other requests keep the normal timeout.
func (n *Node) withIdleTimeout(ctx context.Context, least time.Duration, request *stall.PeerActivity) (_ context.Context, stop func()) {
	limit, measures := n.takeIdleLimit(least)
	ctx, stopTimer := stall.CancelWhenPeersIdle(ctx, limit, request, &n.activity)

	return ctx, func() {
		stopTimer()

		n.mu.Lock()
		defer n.mu.Unlock()
		if measures {
			n.idle.measuring = false
		}
		if stall.IsUnresponsiveError(context.Cause(ctx)) {
			n.idle.lastTimeout = time.Now()
		}
	}
}

func (n *Node) takeIdleLimit(least time.Duration) (limit time.Duration, measures bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	longest := max(least, min(idleStretch*least, hangsAfter))

	// After a timeout, distrust the measured response times for at least slowMemory, even if the node responds. The node may be
	// slow only for some requests.
	inDoubt := n.idle.lastTimeout.After(n.all.lastDone) || time.Since(n.idle.lastTimeout) < slowMemory
	if inDoubt && !n.idle.measuring && longest > least {
		n.idle.measuring = true
		return longest, true
	}

	expected := 2*n.all.latency + 4*n.all.variation
	return min(max(expected, least), longest), false
}

// hasTimedOut reports whether a request has timed out since the node's last response.
func (n *Node) hasTimedOut() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.idle.lastTimeout.After(n.all.lastDone)
}
