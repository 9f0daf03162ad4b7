package transport

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/resolver/internal/flight"
)

// This file retries requests that a node's rate limit has rejected. The first attempt is always sent, so that no quota is left
// unused. Retries of single lookups also need a token (retrybudget.go), so that they cannot multiply the load.

// limitMemory is how long a node still counts as rate-limited after its Retry-After period ends. After a successful response, a
// node counts as reachable for the same length of time.
const limitMemory = 3 * time.Second

// RateLimitRetrier is an http.RoundTripper for requests without a body. After a 429 with Retry-After, it waits until that period
// has passed and the country's retry budget has a token. It then retries. It returns the 429 if all callers have given up, or if
// the wait would exceed the request's deadline.
type RateLimitRetrier struct {
	Node *Node
	Next http.RoundTripper // sends to Node
}

func (w RateLimitRetrier) RoundTrip(r *http.Request) (*http.Response, error) {
	node := w.Node
	response, err := w.Next.RoundTrip(r)

	for isRefused(response) {
		last := node.lastRefusal()
		if last.retryAfter <= 0 || !node.awaitRetry(r.Context(), last) {
			break
		}

		response.Body.Close()
		response, err = w.Next.RoundTrip(r)
		if !isRefused(response) && hasRetryBudget(r.Context()) {
			node.country.retries.refund()
		}
	}
	return response, err
}

func isRefused(response *http.Response) bool {
	return response != nil && response.StatusCode == http.StatusTooManyRequests
}

// refusal describes a 429 response. Its retryAfter field is 0 if the response had no Retry-After header.
type refusal struct {
	at         time.Time
	retryAfter time.Duration
}

// end returns the time at which the Retry-After period ends.
func (r refusal) end() time.Time { return r.at.Add(r.retryAfter) }

func (n *Node) refused(retryAfter time.Duration) {
	n.country.retries.noteRefusal()

	n.mu.Lock()
	defer n.mu.Unlock()
	n.refusal = refusal{time.Now(), retryAfter}
}

func (n *Node) lastRefusal() refusal {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.refusal
}

// IsRateLimited reports whether the node has recently returned a 429, or a request is still waiting to retry after a 429.
func (n *Node) IsRateLimited() bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.waiting > 0 || time.Since(n.lastGivenUp) < limitMemory {
		return true
	}
	return time.Since(n.refusal.at) < min(n.refusal.retryAfter, MaxBackoff)+limitMemory
}

// IsAnyNodeThrottling reports whether any of these nodes is serving some requests while its rate limit rejects others.
func (c *CountryState) IsAnyNodeThrottling(nodeURLs []string) bool {
	return slices.ContainsFunc(nodeURLs, func(url string) bool {
		n := c.Node(url)
		return n.IsRateLimited() && n.hasJustResponded()
	})
}

func (n *Node) hasJustResponded() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Since(n.all.lastDone) < limitMemory
}

// leastLimited returns the index of the preferred node, unless that node is rate-limited. In that case it picks the node whose
// rate limit ends first, so that new fetches use the quota of every URL. It skips nodes that have not responded recently, because
// they may be down. Hedging will still try those nodes.
func (c *CountryState) leastLimited(urls []string, preferred int) int {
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

// WaitUntilFailoverAllowed reports whether a fetch may fail over from firstNode to n. If both nodes are rate-limited, the attempt
// at n counts as a retry. WaitUntilFailoverAllowed then waits for n's Retry-After period and for a retry token. Only the deadline
// of ctx limits that wait.
func (n *Node) WaitUntilFailoverAllowed(ctx context.Context, firstNode *Node) bool {
	if !hasRetryBudget(ctx) || !firstNode.IsRateLimited() || !n.IsRateLimited() {
		return true
	}
	return n.awaitRetry(ctx, n.lastRefusal())
}

// awaitRetry waits until a 429's Retry-After has passed, and then for a retry token if ctx requires one. It reports whether the
// request may be sent.
func (n *Node) awaitRetry(ctx context.Context, after refusal) bool {
	wait := time.Until(after.end())
	if deadline, ok := ctx.Deadline(); ok && wait > time.Until(deadline) {
		return false
	}

	// Sleep in short steps, so that the fetch releases its slot soon after its callers give up.
	for ; wait > 0; wait -= checkEvery {
		if flight.HaveAllCallersLeft(ctx) || !timeutil.Sleep(ctx, min(wait, checkEvery)) {
			return false
		}
	}

	if !hasRetryBudget(ctx) {
		return true
	}
	return n.awaitToken(ctx)
}

func (n *Node) awaitToken(ctx context.Context) bool {
	n.mu.Lock()
	n.waiting++
	n.mu.Unlock()

	granted := n.country.retries.await(ctx)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting--
	if !granted {
		n.lastGivenUp = time.Now()
	}
	return granted
}
