package client

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// delayed returns a handler that waits for d before it calls the given handler.
func delayed(d time.Duration, then http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-time.After(d):
			then(w, r)
		case <-r.Context().Done():
		}
	}
}

// Each case sets how three nodes behave, calls every client method twice, and measures the calls on a fake clock. The client
// tries the next node after 2 seconds without a response.
func TestClientTriesNextNodeAfterTwoSecondStall(t *testing.T) {
	t.Parallel()
	const s = time.Second

	// A healthy node responds with Forbidden, an error that no method retries.
	healthy := refuseWith(registry.Forbidden)
	down := refuseWith(registry.Unavailable)
	silent, slow := delayed(time.Hour, healthy), delayed(21*s, healthy)

	var began atomic.Pointer[time.Time]

	// This handler is unavailable for the first 5 seconds, like a node during an election.
	electing := func(w http.ResponseWriter, r *http.Request) {
		if time.Since(*began.Load()) < 5*s {
			down(w, r)
			return
		}
		healthy(w, r)
	}

	cases := map[string]struct {
		nodes       [3]http.HandlerFunc
		wantKind    registry.Kind
		first, next time.Duration // expected duration of the first and the second call
	}{
		"one is silent": {
			nodes:    [3]http.HandlerFunc{silent, healthy, healthy},
			wantKind: registry.Forbidden,
			first:    2 * s,
			next:     0,
		},
		"two are silent": {
			nodes:    [3]http.HandlerFunc{silent, silent, healthy},
			wantKind: registry.Forbidden,
			first:    4 * s,
			next:     0,
		},
		"all are silent": {
			nodes:    [3]http.HandlerFunc{silent, silent, silent},
			wantKind: registry.Unavailable,
			first:    34 * s, // the client tries the third node after 4 s and gives up 30 s later
			next:     34 * s,
		},
		"all are slow": {
			nodes:    [3]http.HandlerFunc{slow, slow, slow},
			wantKind: registry.Forbidden,
			first:    21 * s,
			next:     21 * s,
		},
		"only a slow one": {
			nodes:    [3]http.HandlerFunc{down, slow, abortConnection},
			wantKind: registry.Forbidden,
			first:    21 * s,
			next:     21 * s,
		},
		"the leader is silent": {
			nodes:    [3]http.HandlerFunc{electing, electing, silent},
			wantKind: registry.Forbidden,
			first:    6 * s,
			next:     0,
		},
		"a proxy answers 404 for one": {
			nodes:    [3]http.HandlerFunc{http.NotFound, healthy, healthy},
			wantKind: registry.Forbidden,
			first:    0,
			next:     0,
		},
	}

	for scenario, tt := range cases {
		testkit.RunInVirtualTime(t, func(t *testing.T) {
			for name, call := range everyCall(t) {
				nodes, c := startNodes(t, 3, Options{})
				for i, n := range nodes {
					n.setHandler(tt.nodes[i])
				}

				began.Store(new(time.Now()))
				for _, want := range []time.Duration{tt.first, tt.next} {
					asked := time.Now()
					if err := call(c); !errors.Is(err, tt.wantKind) || time.Since(asked) != want {
						t.Errorf("%s, %s: %v after %s, want %s after %s", scenario, name, err, time.Since(asked), tt.wantKind, want)
					}
				}
			}
		})
	}
}

// The client stays with a slow node that is making progress, and fails over once the node stalls for 2 seconds. The country in
// the response identifies the node that sent it.
func TestClientKeepsSlowNodeUntilItStalls(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 2, Options{})
		var stalls atomic.Bool

		// The first node responds to liveness probes at once, to writes after 10 seconds, and to reads at one byte a second.
		nodes[0].setHandler(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == wire.PathLive:
			case r.Method == http.MethodPost:
				time.Sleep(10 * time.Second)
				acceptOperation(w, r)
			default:
				for _, b := range []byte(`{"country":"xa"}`) {
					_, _ = w.Write([]byte{b})
					w.(http.Flusher).Flush()
					time.Sleep(time.Second)
					if stalls.Load() {
						<-r.Context().Done()
						return
					}
				}
			}
		})

		nodes[1].setHandler(fixedResponse(200, wire.TypeJSON, `{"country":"xb"}`))
		if done, err := c.Submit(t.Context(), []byte("op~")); err != nil || done.Tries != 1 {
			t.Errorf("slow write: got %+v, %v, want success in one try", done, err)
		}
		if info, err := c.Registry(t.Context()); err != nil || info.Country != "xa" || nodes[1].calls.Load() > 0 {
			t.Errorf("slow read: got country %s, %v and calls %v, want xa and no call to the second node",
				info.Country, err, callCounts(nodes))
		}

		stalls.Store(true)
		began := time.Now()
		if info, err := c.Registry(t.Context()); err != nil || info.Country != "xb" || time.Since(began) != 2*time.Second {
			t.Errorf("stalled read: got country %s, %v after %s, want xb after 2s", info.Country, err, time.Since(began))
		}
	})
}

// The first node hangs. The second node sends its headers at once, and four events 10 seconds later. The client must receive all
// four events.
func TestStreamStaysOpenAfterFailover(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 2, Options{})
		nodes[0].setHandler(delayed(time.Hour, serveRestoredEvents))
		nodes[1].setHandler(func(w http.ResponseWriter, r *http.Request) {
			w.(http.Flusher).Flush()
			delayed(10*time.Second, serveRestoredEvents)(w, r)
		})

		events := 0
		err := c.Events(t.Context(), Follow{}, func(wire.Event) error {
			events++
			return nil
		})

		if err != nil || events != 4 {
			t.Errorf("got %d events, %v, want 4", events, err)
		}
	})
}
