// Package transport decides when and where a resolver sends its requests: node selection, hedging, stall detection, concurrency
// limits and the circuit breaker. It knows nothing about proofs, so its caller classifies each result.
//
// All state belongs to a Country, so that one country cannot slow down another. resolver/DESIGN.md has the reasons.
package transport

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/silence"
)

// Country is the transport state of one registry. It is safe for concurrent use.
type Country struct {
	Limits  *Limits
	Breaker *Breaker

	copies   budget // for copies of a stalled request
	attempts budget // for attempts beside a slow one

	mu        sync.Mutex
	nodes     map[string]*Node // by URL
	preferred string           // URL of the node to try first
}

// NewCountry returns the state of a registry that has not been contacted. now is the clock of its breaker.
func NewCountry(now func() time.Time) *Country {
	return &Country{Limits: newLimits(), Breaker: &Breaker{now: now}, nodes: map[string]*Node{}}
}

// Node returns the state of one of the country's servers.
func (c *Country) Node(url string) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()

	node := c.nodes[url]
	if node == nil {
		node = &Node{country: c}
		c.nodes[url] = node
	}
	return node
}

// UntilSilence returns a context that ends when none of these nodes has sent anything for limit.
func (c *Country) UntilSilence(ctx context.Context, limit time.Duration, urls ...string) (_ context.Context, stop func()) {
	all := make([]*silence.Activity, len(urls))
	for i, url := range urls {
		all[i] = &c.Node(url).activity
	}
	return silence.WithTimeout(ctx, limit, all...)
}

// ProbeSilence reports whether the breaker's probe is running, and for how long these nodes have sent it nothing.
func (c *Country) ProbeSilence(scope any, urls []string) (silent time.Duration, running bool) {
	silent, running = c.Breaker.probeAge(scope)
	if !running {
		return 0, false
	}

	for _, url := range urls {
		silent = min(silent, c.Node(url).activity.SilentFor())
	}
	return silent, true
}
