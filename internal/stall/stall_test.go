package stall

import (
	"context"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
)

// LivenessTransport lets a call take any time while the server still responds to pings. Once the server freezes, the call fails
// within the limit.
func TestSlowCallFailsOnlyIfServerFreezes(t *testing.T) {
	t.Parallel()
	const (
		limit = 30 * time.Second // how long the server may be unresponsive
		step  = 5 * time.Minute  // how long the server works before it sends each of two response bytes
	)

	// The server freezes at once, before the first byte, between the two bytes, or long after the response.
	for _, freezeAfter := range []time.Duration{0, step / 2, 3 * step / 2, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			server := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				for range 2 {
					if r.URL.Path == "/long" {
						sleep(r.Context().Done(), step)
					}
					if time.Since(began) >= freezeAfter {
						<-r.Context().Done()
					}
					_, _ = io.WriteString(w, "x")
					w.(http.Flusher).Flush()
				}
			}))

			res, err := (&http.Client{Transport: LivenessTransport{memnet.Transport(), limit}}).Get(server.URL + "/long")
			if err == nil {
				_, err = io.ReadAll(res.Body)
				res.Body.Close()
			}

			took := time.Since(began)
			if freezeAfter > 2*step { // the response is complete by then
				if err != nil {
					t.Errorf("responsive server: got %v after %s, want success", err, took)
				}
				return
			}

			earliest := freezeAfter + limit/2
			latest := freezeAfter + limit
			if !IsUnresponsiveError(err) || took < earliest || took > latest {
				t.Errorf("frozen after %s: got %v after %s, want a silence error after %s to %s", freezeAfter, err, took, earliest, latest)
			}
		})
	}
}

func TestHedgePropagatesPanicToCaller(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		defer func() {
			if p := recover(); p != "defect" {
				t.Errorf("recovered %v, want the second attempt's panic", p)
			}
		}()

		// There are two nodes. The attempt at node 0 is slow, so TryNodesWithHedging also tries node 1, in another goroutine.
		TryNodesWithHedging(t.Context(), 2, 0, func(ctx context.Context, node int, _ func()) bool {
			if node == 1 {
				panic("defect")
			}
			return sleep(ctx.Done(), time.Minute)
		})
	})
}
