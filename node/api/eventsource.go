package api

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry/wire"
)

// This file keeps browsers connected during an outage. An EventSource (HTML standard, section 9.2) reconnects when its stream
// ends. But it gives up permanently if it gets an unexpected media type, or a status other than 200. Instead of 429 or 503, a
// node therefore sends an empty stream whose "retry" field says when to reconnect.

// reconnectDelay returns how long an EventSource should wait before it reconnects. It has jitter, so that the clients of a
// stopped node do not all return at once.
func reconnectDelay() time.Duration { return time.Second + rand.N(2*time.Second) }

func appendRetry(dst []byte, after time.Duration) []byte {
	return fmt.Appendf(dst, "retry: %d\n", after.Milliseconds())
}

// EventSourceRetryBody returns a text/event-stream body that makes an EventSource reconnect later. The caller sends this body in
// place of the problem document. The problem's detail appears in the body as a comment. The result is nil if r is not from an
// EventSource, or if the problem is permanent.
func EventSourceRetryBody(r *http.Request, problem wire.Problem) []byte {
	temporary := problem.Status == http.StatusServiceUnavailable || problem.Status == http.StatusTooManyRequests
	if !temporary || r.URL.Path != wire.PathEvents || !lookup.PrefersServerSentEvents(r.Header["Accept"]) {
		return nil
	}
	body := appendRetry(nil, time.Duration(problem.RetryAfter)*time.Second+reconnectDelay())
	return fmt.Appendf(body, ": %q\n\n", problem.Detail)
}
