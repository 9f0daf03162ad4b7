package transport

import (
	"context"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
)

// checkEvery is the polling interval for slow or waiting requests.
const checkEvery = 100 * time.Millisecond

// HedgingTransport is an http.RoundTripper for idempotent requests to one node. If a request stalls, the transport sends a
// duplicate (a hedge) on another connection, and returns the first complete response. The original request keeps running, so no
// progress is lost on a slow link.
type HedgingTransport struct {
	Node *Node
	Next http.RoundTripper
	Kind RequestKind

	// IdleTimeout is how long the node may be silent before this request fails. Data for any request to the node resets the
	// timer. The timeout is extended if the node may be slow: see idle.go. 0 means no limit.
	IdleTimeout time.Duration

	// MaxBytes is the size at which a response body is truncated. Bodies are buffered, because they can stall too.
	MaxBytes int64
}

// RoundTrip implements http.RoundTripper. A request with a body needs GetBody.
func (s HedgingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	x := &exchange{sender: s, request: r, ended: make(chan *httpCall), claim: claim{budget: &s.Node.country.hedges}}
	ctx := outbound.WithHedging(r.Context())
	if s.IdleTimeout > 0 {
		var stop func()
		ctx, stop = s.Node.withIdleTimeout(ctx, s.IdleTimeout, &x.activity)
		defer stop()
	}

	result := x.run(ctx)
	x.claim.settle(x.hedgesWereNeedless(result))
	s.Node.noteResult(result.err)
	if result.panicked != nil {
		panic(result.panicked)
	}

	if cause := context.Cause(ctx); result.err != nil && stall.IsUnresponsiveError(cause) && outbound.ClassifyDNSOrProxyError(result.err) == nil {
		return nil, cause
	}
	return result.response, result.err
}

// exchange is one request with its hedges. Only the original and the latest hedge are kept alive.
type exchange struct {
	sender   HedgingTransport
	request  *http.Request
	activity stall.PeerActivity // progress of this request only, such as connection setup
	ended    chan *httpCall

	original *httpCall
	latest   *httpCall // the newest hedge, or the original if there is no hedge yet
	hedges   int
	running  int
	claim    claim
}

// run returns the first call that gets a final response, or the original call if none does. It waits for all calls to end.
func (x *exchange) run(ctx context.Context) *httpCall {
	x.original = x.start(ctx)
	defer x.stop()

	timer := time.NewTimer(shortestStall)
	defer timer.Stop()
	for x.running > 0 {
		select {
		case t := <-x.ended:
			x.running--
			if t.decides() {
				return t
			}
		case <-timer.C:
			x.check(ctx)
			timer.Reset(checkEvery)
		}
	}
	return x.original
}

// check sends a hedge if the request has stalled, and cancels the hedge if the original has recovered.
func (x *exchange) check(ctx context.Context) {
	original := x.original.status()
	latest := x.latest.status()

	progress := latest.at
	if original.at.After(progress) {
		progress = original.at
		if original.bytes > latest.bytes && !original.failed {
			x.latest.cancel() // a second download would only slow down the original
		}
	}

	d := x.sender.Node.diagnose(x.sender.Kind, progress, x.hedges)
	if d == onItsWay || ctx.Err() != nil {
		return
	}
	if !x.claim.take(d == overtaken) {
		return
	}

	if x.latest != x.original {
		x.latest.cancel()
	}
	x.hedges++
	x.start(ctx)
}

// hedgesWereNeedless reports whether the original request would have succeeded without hedges. At a slow node, even a hedge that
// wins counts as needless, since it has probably only found a shorter queue.
func (x *exchange) hedgesWereNeedless(result *httpCall) bool {
	if !result.decides() {
		return false
	}
	return result == x.original || x.sender.Node.isSlow(x.sender.Kind)
}

func (x *exchange) start(ctx context.Context) *httpCall {
	now := time.Now()
	t := &httpCall{sender: x.sender, activity: &x.activity, isHedge: x.hedges > 0, sent: now, progress: progress{at: now}}
	ctx, t.cancel = context.WithCancel(ctx)
	x.latest = t
	x.running++

	go func() {
		t.run(ctx, x.request)
		x.ended <- t
	}()
	return t
}

func (x *exchange) stop() {
	x.original.cancel()
	x.latest.cancel()
	for range x.running {
		<-x.ended
	}
}
