package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry/wire"
)

// httpCall sends a request once, reads the whole response, and records its progress.
type httpCall struct {
	sender   HedgingTransport
	activity *stall.PeerActivity // shared by the original request and its hedges
	isHedge  bool
	sent     time.Time
	cancel   context.CancelFunc

	mu       sync.Mutex
	progress progress

	// These fields are set when httpCall.run returns.
	response *http.Response
	err      error
	panicked any
}

// progress is the transfer state of an httpCall.
type progress struct {
	at     time.Time // time of the last progress
	bytes  int
	failed bool
}

func (t *httpCall) status() progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress
}

func (t *httpCall) advance(bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress.at = time.Now()
	t.progress.bytes += bytes
}

func (t *httpCall) fail() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress.failed = true
}

// The method "decides" reports whether a finished call has a final response. If it has, the other calls for the same request can
// be cancelled.
func (t *httpCall) decides() bool { return !t.status().failed }

func (t *httpCall) run(ctx context.Context, r *http.Request) {
	defer func() { t.panicked = recover() }() // HedgingTransport.RoundTrip re-panics on the caller's goroutine

	t.response, t.err = t.roundTrip(ctx, r)
	if t.err != nil {
		t.fail()
	}
}

func (t *httpCall) roundTrip(ctx context.Context, r *http.Request) (_ *http.Response, err error) {
	r = r.WithContext(httptrace.WithClientTrace(ctx, t.trace()))
	if t.isHedge && r.Body != nil {
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}

	response, err := t.sender.Next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	latency := time.Since(t.status().at)

	fromNode := response.StatusCode < http.StatusInternalServerError // a 5xx response may come from a proxy
	served := outbound.IsSuccessfulAPIResponse(response) || isFinalRefusal(response)
	if !served {
		t.fail()
	}

	body := &bufferedBody{buffers.Get().(*bytes.Buffer)}
	watched := watchedBody{response.Body, t, fromNode}
	watched.note(0)
	if _, err := body.buffer.ReadFrom(io.LimitReader(watched, t.sender.MaxBytes)); err != nil {
		return nil, err
	}

	if served {
		t.sender.Node.completed(t.sender.Kind, t.sent, latency)
	}
	if response.StatusCode == http.StatusTooManyRequests {
		problem := wire.ReadProblem(response.StatusCode, response.Header, body.buffer.Bytes(), time.Now())
		t.sender.Node.refused(problem.RetryAfter)
	}

	whole := *response
	whole.Body = body
	return &whole, nil
}

// isFinalRefusal reports whether the node itself has rejected a request. The node would then reject a hedge too. A 429 response
// is not final.
func isFinalRefusal(response *http.Response) bool {
	isProblem := strings.HasPrefix(response.Header.Get("Content-Type"), "application/problem+json")
	return isProblem && response.StatusCode < http.StatusInternalServerError && response.StatusCode != http.StatusTooManyRequests
}

// trace returns hooks that count each step of connection setup as progress of this request, but not of the node. A hedge's DNS
// lookup and TCP connection do not reset the request's idle timeout, because the kernel accepts connections even for a hung
// process.
func (t *httpCall) trace() *httptrace.ClientTrace {
	connecting := func() {
		t.advance(0)
		if !t.isHedge {
			t.activity.Touch()
		}
	}

	return &httptrace.ClientTrace{
		DNSDone:     func(httptrace.DNSDoneInfo) { connecting() },
		ConnectDone: func(string, string, error) { connecting() },
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			if err == nil {
				t.advance(0)
				t.activity.Touch()
			}
		},
	}
}

// watchedBody is a response body that records progress whenever bytes arrive.
type watchedBody struct {
	body     io.Reader
	call     *httpCall
	fromNode bool
}

func (b watchedBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	if n > 0 {
		b.note(n)
	}
	return n, err
}

func (b watchedBody) note(bytes int) {
	b.call.advance(bytes)
	if s := b.call.sender; b.fromNode {
		s.Node.received(s.Kind)
	}
}

var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// bufferedBody is a body in memory. Close recycles its buffer.
type bufferedBody struct{ buffer *bytes.Buffer }

func (b *bufferedBody) Read(p []byte) (int, error) {
	if b.buffer == nil {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.buffer.Read(p)
}

func (b *bufferedBody) Close() error {
	if b.buffer != nil {
		b.buffer.Reset()
		buffers.Put(b.buffer)
		b.buffer = nil
	}
	return nil
}
