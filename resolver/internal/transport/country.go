// Package transport decides when and where a resolver sends its requests: node selection, hedging, stall detection, concurrency
// limits, retries under a rate limit, and the circuit breaker. It does not inspect proofs, so its caller classifies each result.
//
// All state belongs to a CountryState, so that one country cannot slow down another. resolver/DESIGN.md explains the design.
package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/stall"
)

// CountryState is the transport state of one registry. It is safe for concurrent use.
type CountryState struct {
	Limits  *FetchLimiter
	Breaker *Breaker

	hedges   budget // for duplicates of stalled requests
	attempts budget // for attempts at another node while the first is slow
	retries  retryBudget

	mu        sync.Mutex
	nodes     map[string]*Node // by URL
	preferred string           // URL of the node to try first
}

// NewCountryState returns the initial transport state for a registry. The parameter "now" is the circuit breaker's clock.
func NewCountryState(now func() time.Time) *CountryState {
	return &CountryState{Limits: newLimits(), Breaker: &Breaker{now: now}, nodes: map[string]*Node{}}
}

// Node returns the state of one of the country's servers.
func (c *CountryState) Node(url string) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()

	node := c.nodes[url]
	if node == nil {
		node = &Node{country: c}
		c.nodes[url] = node
	}
	return node
}

// HedgeCounts returns the number of duplicates sent for stalled requests, and the number of parallel attempts started
// because a node was slow.
func (c *CountryState) HedgeCounts() (duplicateRequests, parallelAttempts uint64) {
	return c.hedges.hedges(), c.attempts.hedges()
}

// CancelWhenNodesSilent returns a context that is cancelled once all these nodes have been silent for the given duration.
func (c *CountryState) CancelWhenNodesSilent(ctx context.Context, maxSilence time.Duration, nodeURLs ...string) (_ context.Context, stop func()) {
	all := make([]*stall.PeerActivity, len(nodeURLs))
	for i, url := range nodeURLs {
		all[i] = &c.Node(url).activity
	}
	return stall.CancelWhenPeersIdle(ctx, maxSilence, all...)
}

// SilenceDuringProbe reports whether the breaker's probe is running. If so, it also returns how long these nodes have sent
// nothing during the probe.
func (c *CountryState) SilenceDuringProbe(configID any, nodeURLs []string) (idle time.Duration, running bool) {
	idle, running = c.Breaker.probeAge(configID)
	if !running {
		return 0, false
	}

	for _, url := range nodeURLs {
		idle = min(idle, c.Node(url).activity.IdleFor())
	}
	return idle, true
}

// SilentProbeTimeout is how long a caller waits for a probe that is expected to fail and has received nothing. The timeout is not
// zero, because the outage may have just ended. Within this timeout, a distant node can respond on a new connection, and a nearby
// node can respond to the first duplicate request.
const SilentProbeTimeout = shortestStall + 250*time.Millisecond

// WithProbeTimeout returns a context that is cancelled after SilentProbeTimeout, if the breaker expects its probe to fail and
// these nodes have sent nothing meanwhile.
func (c *CountryState) WithProbeTimeout(ctx context.Context, configID any, nodeURLs []string) (_ context.Context, stop func()) {
	if !c.Breaker.expectsFailure(configID) {
		return ctx, func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(SilentProbeTimeout, func() {
		responds := func(url string) bool { return c.Node(url).activity.IdleFor() < SilentProbeTimeout }
		if c.Breaker.expectsFailure(configID) && !slices.ContainsFunc(nodeURLs, responds) {
			cancel()
		}
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}
