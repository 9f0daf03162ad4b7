package transport

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/resolver/internal/flight"
)

// This file repeats the requests that a node's rate limit has refused. A first request is always sent, so the quota is used.
// Retries are paid for by good responses, so they cannot multiply the load.

const (
	retryBurst        = 16 // as many as a list has rows under way
	responsesPerRetry = 4

	// One retry in this time needs no token. It finds out whether the limit has ended, if all callers are waiting.
	freeRetryEvery = time.Second

	// A node counts as rate-limited for this long after its Retry-After, and as responding for this long after a good response.
	limitMemory = 3 * time.Second
)

// WithinQuota is an http.RoundTripper for requests without a body. After a 429 with Retry-After, it waits for that time and for the
// country's budget, and repeats the request. It returns the 429 once no caller waits any more, or the request's time is too short.
type WithinQuota struct{ Sender Sender }

// RoundTrip implements http.RoundTripper.
func (w WithinQuota) RoundTrip(r *http.Request) (*http.Response, error) {
	node := w.Sender.Node
	response, err := w.Sender.RoundTrip(r)

	for isRefused(response) {
		last := node.lastRefusal()
		if last.retryAfter <= 0 || !node.awaitRetry(r.Context(), last) {
			break
		}

		response.Body.Close()
		response, err = w.Sender.RoundTrip(r)
		if !isRefused(response) {
			node.country.retries.refund()
		}
	}
	return response, err
}

// isRefused reports whether a response is a 429. It may be nil.
func isRefused(response *http.Response) bool {
	return response != nil && response.StatusCode == http.StatusTooManyRequests
}

// refusal is a 429. retryAfter is 0 if it names no time.
type refusal struct {
	at         time.Time
	retryAfter time.Duration
}

// end returns when the node has asked to be tried again.
func (r refusal) end() time.Time { return r.at.Add(r.retryAfter) }

func (n *Node) refused(retryAfter time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refusal = refusal{time.Now(), retryAfter}
}

func (n *Node) lastRefusal() refusal {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.refusal
}

// IsRateLimited reports whether the node has recently refused a request with status 429.
func (n *Node) IsRateLimited() bool {
	last := n.lastRefusal()
	return time.Since(last.at) < min(last.retryAfter, LongestPause)+limitMemory
}

// IsThrottled reports whether one of these nodes accepts some requests, while its rate limit refuses others.
func (c *Country) IsThrottled(urls []string) bool {
	return slices.ContainsFunc(urls, func(url string) bool {
		n := c.Node(url)
		return n.IsRateLimited() && n.hasJustResponded()
	})
}

func (n *Node) hasJustResponded() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Since(n.all.lastDone) < limitMemory
}

// leastLimited returns the index of the node whose rate limit ends first, if that of urls[preferred] refuses requests. So new fetches
// use the quota of each URL. A node that has sent nothing lately may be down, and is left to hedging.
func (c *Country) leastLimited(urls []string, preferred int) int {
	best := preferred
	if !c.Node(urls[best]).IsRateLimited() {
		return best
	}

	for i, url := range urls {
		n := c.Node(url)
		isUp := n.IsRateLimited() || n.hasJustResponded()
		if isUp && n.lastRefusal().end().Before(c.Node(urls[best]).lastRefusal().end()) {
			best = i
		}
	}
	return best
}

// MayFollow reports whether a fetch that began at first may make a further attempt at n. If both are rate-limited, that is a retry, and
// waits like one.
func (n *Node) MayFollow(ctx context.Context, first *Node) bool {
	if !first.IsRateLimited() || !n.IsRateLimited() {
		return true
	}
	return n.awaitRetry(ctx, n.lastRefusal())
}

// awaitRetry waits for the Retry-After of a refusal, and then for a token. It reports whether the request may be sent.
func (n *Node) awaitRetry(ctx context.Context, after refusal) bool {
	wait := time.Until(after.end())
	if deadline, ok := ctx.Deadline(); ok && wait > time.Until(deadline) {
		return false
	}

	// Short sleeps free the fetch's slot soon after its callers have left.
	for ; wait > 0; wait -= checkEvery {
		if flight.Abandoned(ctx) || !sleep.For(ctx, min(wait, checkEvery)) {
			return false
		}
	}
	return n.country.retries.await(ctx)
}

// retryBudget is a token bucket for the retries of one country.
type retryBudget struct {
	turn chan struct{} // semaphore for the one request that waits for the next token. The others queue for it, so that none starves

	mu        sync.Mutex
	debt      int // in responses
	lastRetry time.Time
}

func newRetryBudget() *retryBudget { return &retryBudget{turn: make(chan struct{}, 1)} }

// await takes a token. It returns false if ctx ends first, or if the request's callers leave.
func (b *retryBudget) await(ctx context.Context) bool {
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	case <-ctx.Done():
		return false
	}

	for !flight.Abandoned(ctx) {
		if b.take() {
			return true
		}
		if !sleep.For(ctx, checkEvery) {
			break
		}
	}
	return false
}

func (b *retryBudget) take() bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.debt+responsesPerRetry <= retryBurst*responsesPerRetry {
		b.debt += responsesPerRetry
	} else if time.Since(b.lastRetry) < freeRetryEvery {
		return false
	}
	b.lastRetry = time.Now()
	return true
}

// earn counts a good response.
func (b *retryBudget) earn() { b.repay(1) }

// refund returns the token of a retry that was not refused. So when a limit ends, each round trip frees more of the waiting requests.
func (b *retryBudget) refund() { b.repay(responsesPerRetry) }

func (b *retryBudget) repay(responses int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.debt = max(0, b.debt-responses)
}
