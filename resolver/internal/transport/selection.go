package transport

import (
	"context"
	"slices"

	"github.com/dcann/dcann/internal/plumbing/silence"
)

// Outcome is the caller's classification of an attempt at one node.
type Outcome int

// The outcomes.
const (
	Succeeded Outcome = iota
	Failed            // another node may do better
	Fatal             // no other node can do better
)

// Attempt does the caller's work at urls[node]. It returns soon after ctx ends. Attempts at different nodes can overlap.
type Attempt func(ctx context.Context, node int) Outcome

// Try makes attempts at the nodes in turn, from urls[first] on. If an attempt is slow, the next one runs beside it. Try returns the
// node whose attempt has succeeded or was fatal, or -1. All attempts have ended by then.
func (c *Country) Try(ctx context.Context, urls []string, first int, attempt Attempt) (winner int) {
	outcomes := make([]Outcome, len(urls))
	winner = silence.Hedge(ctx, len(urls), first, func(ctx context.Context, i int, _ func()) bool {
		// The nodes before this one were slow or have failed. Let later calls start here, so that even callers with short
		// deadlines get past several unresponsive nodes over time.
		if i != first {
			c.prefer(urls[i])
		}

		outcomes[i] = attempt(ctx, i)
		if outcomes[i] != Succeeded && ctx.Err() == nil {
			c.Skip(urls, i)
		}
		return outcomes[i] != Failed
	})

	if winner >= 0 && outcomes[winner] == Succeeded {
		c.prefer(urls[winner])
	}
	return winner
}

// Preferred returns the index of the node to try first.
func (c *Country) Preferred(urls []string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(0, slices.Index(urls, c.preferred))
}

// Skip makes later calls start at the node after urls[i].
func (c *Country) Skip(urls []string, i int) { c.prefer(urls[(i+1)%len(urls)]) }

func (c *Country) prefer(url string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.preferred = url
}
