package transport

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/stall"
)

// AttemptOutcome is the caller's classification of an attempt at one node.
type AttemptOutcome int

const (
	Succeeded AttemptOutcome = iota
	Failed                   // another node may succeed
	Fatal                    // trying another node would not help
)

// AttemptFunc does the caller's work at urls[node]. It must return soon after ctx ends. Attempts at different nodes can overlap.
type AttemptFunc func(ctx context.Context, node int) AttemptOutcome

// TryNodes tries the nodes in turn, starting at urls[firstIndex]. If an attempt is slow and the hedging budget allows it, the
// next attempt runs in parallel. TryNodes returns the index of the node whose attempt succeeded or failed fatally. It returns -1
// if there is no such node. It waits for all attempts to end.
func (c *CountryState) TryNodes(ctx context.Context, urls []string, firstIndex int, attempt AttemptFunc) (winnerIndex int) {
	began := time.Now()
	hedges := claim{budget: &c.attempts}
	mayHedge := func(slow int) bool { return hedges.take(c.hangs(urls, slow, began)) }

	outcomes := make([]AttemptOutcome, len(urls))
	try := func(ctx context.Context, i int, _ func()) bool {
		// The nodes before this one were slow or have failed, so let later calls start at this node. Over several calls, even a
		// caller with a short deadline then gets past all the unresponsive nodes.
		if i != firstIndex {
			c.prefer(urls[i])
		}

		outcomes[i] = attempt(ctx, i)
		if outcomes[i] != Succeeded && ctx.Err() == nil {
			c.PreferNextNode(urls, i)
		}
		return outcomes[i] != Failed
	}

	winnerIndex = stall.TryNodesHedgingIfAllowed(ctx, len(urls), firstIndex, try, mayHedge)
	wonByChance := winnerIndex >= 0 && c.Node(urls[firstIndex]).isSlow(Ordinary) // among slow nodes, a hedge often wins by chance
	hedges.settle(winnerIndex == firstIndex || wonByChance)
	if winnerIndex >= 0 && outcomes[winnerIndex] == Succeeded {
		c.prefer(urls[winnerIndex])
	}
	return winnerIndex
}

// hangsAfter is how long a node must be unresponsive to be considered failed, even if no other node is known to be faster.
const hangsAfter = 10 * time.Second

// The method "hangs" reports whether the node at urls[i] has probably failed. If so, trying another node is a failover and needs
// no hedging budget. The parameter "began" is the time at which the caller started waiting for the node.
func (c *CountryState) hangs(urls []string, i int, began time.Time) bool {
	silent := min(c.Node(urls[i]).activity.IdleFor(), time.Since(began))
	if silent >= hangsAfter || c.Node(urls[i]).hasTimedOut() {
		return true
	}

	silentSince := time.Now().Add(-silent)
	overtakes := func(url string) bool { return c.Node(url).hasCompletedSince(silentSince) }
	return silent >= stall.HedgeDelay && slices.ContainsFunc(urls, overtakes)
}

// PreferredNodeIndex returns the index of the node to try first.
func (c *CountryState) PreferredNodeIndex(nodeURLs []string) int {
	c.mu.Lock()
	preferred := max(0, slices.Index(nodeURLs, c.preferred))
	c.mu.Unlock()

	if len(nodeURLs) < 2 {
		return preferred
	}
	return c.leastLimited(nodeURLs, preferred)
}

// PreferNextNode makes later calls start at the node after nodeURLs[nodeIndex].
func (c *CountryState) PreferNextNode(nodeURLs []string, nodeIndex int) {
	c.prefer(nodeURLs[(nodeIndex+1)%len(nodeURLs)])
}

func (c *CountryState) prefer(url string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.preferred = url
}
