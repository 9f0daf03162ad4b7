package node

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// While a node has no session (its data is not open), a request waits for up to openingWait. Probes do not wait, and no request
// waits while the node itself is waiting for other nodes. The stub handlers respond with 200 in a session, and with 503 without
// one. Status 0 means that neither handler ran.
func TestRequestsWaitWhileNodeOpensItsData(t *testing.T) {
	t.Parallel()
	others := errors.New("the other nodes")
	for _, tt := range []struct {
		name, path string
		meanwhile  func(n *Node, leave context.CancelFunc) // runs one second after the request arrives
		waits      *error
		status     int
		after      time.Duration
	}{
		{
			name: "opened",
			path: "/v1/x", meanwhile: func(n *Node, _ context.CancelFunc) { n.current.Store(new(session)) },
			status: http.StatusOK, after: time.Second,
		},
		{name: "readiness probe", path: wire.PathReady, status: http.StatusServiceUnavailable},
		{name: "liveness probe", path: wire.PathLive, status: http.StatusServiceUnavailable},
		{name: "waits for others", path: "/v1/x", waits: &others, status: http.StatusServiceUnavailable},
		{
			name: "begins to wait for others",
			path: "/v1/x", meanwhile: func(n *Node, _ context.CancelFunc) { n.waiting.Store(&others) },
			status: http.StatusServiceUnavailable, after: time.Second,
		},
		{
			name: "stopped",
			path: "/v1/x", meanwhile: func(n *Node, _ context.CancelFunc) { close(n.stopping) },
			status: http.StatusServiceUnavailable, after: time.Second,
		},
		{
			name: "the client gives up",
			path: "/v1/x", meanwhile: func(_ *Node, leave context.CancelFunc) { leave() }, after: time.Second,
		},
		{name: "takes long", path: "/v1/x", status: http.StatusServiceUnavailable, after: openingWait},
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
					t.Errorf("status %d after %s, want %d after %s", status, took, tt.status, tt.after)
				}
			})
		})
	}
}

// The service manager must not kill a node that is reopening a large state between two sessions.
func TestNodeIsAliveWhileReopeningItsData(t *testing.T) {
	t.Parallel()
	n := new(Node)
	if n.CheckLiveness(t.Context()) == nil {
		t.Error("alive before it has opened anything")
	}

	now := time.Now()
	n.sessionEnded.Store(&now)
	if err := n.CheckLiveness(t.Context()); err != nil {
		t.Errorf("Alive between two sessions: got %v, want nil", err)
	}

	before := now.Add(-2 * reopenTime)
	n.sessionEnded.Store(&before)
	if n.CheckLiveness(t.Context()) == nil {
		t.Error("alive although it has been opening its data for far too long")
	}
}

// A generic DID client looks for errors only in the resolution metadata. If the node sent only a problem document, such a client
// would mistake it for a DID document without keys.
func TestDIDLookupDuringStartupHasErrorInMetadata(t *testing.T) {
	t.Parallel()
	n := new(Node)
	n.waiting.Store(new(errors.New("the other nodes")))
	w := httptest.NewRecorder()
	n.publicHandler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, wire.PathIdentifiers+"did:dcann:xz:b", nil))

	var result wire.Resolution
	if err := wire.Decode(w.Body.Bytes(), &result); err != nil {
		t.Fatal(err)
	}
	if e := result.Metadata.Error; e == nil || e.Type != wire.ResolutionBase+string(wire.InternalError) {
		t.Errorf("got %s, want INTERNAL_ERROR in the metadata", w.Body)
	}
	if err := wire.ReadProblem(w.Code, w.Header(), w.Body.Bytes(), time.Now()); err.Kind != registry.Unavailable || err.RetryAfter == 0 {
		t.Errorf("got the problem %+v, want Unavailable with a time to retry", err)
	}
}
