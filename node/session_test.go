package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// TestRequestsWaitForASession checks that requests wait while a node opens its data, and are answered then.
// Probes are answered at once, without a session. So are all requests if the node itself waits for other
// nodes.
func TestRequestsWaitForASession(t *testing.T) {
	t.Parallel()
	others := "the other nodes"
	for _, tt := range []struct {
		name, path string
		meanwhile  func(n *Node, leave context.CancelFunc) // a second after the request came
		waits      *string
		status     int
		after      time.Duration
	}{
		{"opened", "/v1/x", func(n *Node, _ context.CancelFunc) { n.current.Store(new(session)) }, nil, http.StatusOK, time.Second},
		{"ready?", wire.PathReady, nil, nil, http.StatusServiceUnavailable, 0},
		{"alive?", wire.PathLive, nil, nil, http.StatusServiceUnavailable, 0},
		{"waits for others", "/v1/x", nil, &others, http.StatusServiceUnavailable, 0},
		{"finds that it waits", "/v1/x", func(n *Node, _ context.CancelFunc) { n.waiting.Store(&others) }, nil, http.StatusServiceUnavailable, time.Second},
		{"stopped", "/v1/x", func(n *Node, _ context.CancelFunc) { close(n.stopping) }, nil, http.StatusServiceUnavailable, time.Second},
		{"nobody waits any more", "/v1/x", func(_ *Node, leave context.CancelFunc) { leave() }, nil, 0, time.Second},
		{"takes long", "/v1/x", nil, nil, http.StatusServiceUnavailable, openingWait},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				n := &Node{stopping: make(chan struct{})}
				n.waiting.Store(tt.waits)
				ctx, leave := context.WithCancel(t.Context())
				defer leave()
				if tt.meanwhile != nil {
					time.AfterFunc(time.Second, func() { tt.meanwhile(n, leave) })
				}
				status := 0
				answer := func(code int) http.HandlerFunc { return func(http.ResponseWriter, *http.Request) { status = code } }
				began := time.Now()
				n.inSession(func(*session) http.Handler { return answer(http.StatusOK) }, answer(http.StatusServiceUnavailable)).
					ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, tt.path, nil))
				if took := time.Since(began); status != tt.status || took < tt.after || took > tt.after+2*openingPoll {
					t.Errorf("status %d after %s: expected %d after %s", status, took, tt.status, tt.after)
				}
			})
		})
	}
}

// TestNodeIsAliveWhileReopeningItsData checks that the service manager does not end a node that opens a
// large state between two sessions.
func TestNodeIsAliveWhileReopeningItsData(t *testing.T) {
	t.Parallel()
	n := new(Node)
	if n.Alive(t.Context()) == nil {
		t.Error("alive before it has opened anything")
	}
	now := time.Now()
	n.sessionEnded.Store(&now)
	if err := n.Alive(t.Context()); err != nil {
		t.Errorf("between two sessions: %v", err)
	}
	before := now.Add(-2 * reopenTime)
	n.sessionEnded.Store(&before)
	if n.Alive(t.Context()) == nil {
		t.Error("alive although it has been opening its data for far too long")
	}
}
