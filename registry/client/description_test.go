package client

import (
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
)

// Concurrent calls of Client.Registry wait for a single request, and all get its error. A later call makes a new request.
func TestConcurrentCallersAllReceiveFetchError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int64
		server := memnet.Serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			<-r.Context().Done()
		}))
		c, err := New(server.URL, Options{Transport: memnet.Transport(), DescriptionAge: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		for round := range int64(2) {
			var calls sync.WaitGroup
			for range 3 {
				calls.Go(func() {
					if _, err := c.Registry(t.Context()); !errors.Is(err, registry.Unavailable) {
						t.Errorf("got %v, want %v", err, registry.Unavailable)
					}
				})
			}
			calls.Wait()
			if got := requests.Load(); got != round+1 {
				t.Errorf("after round %d: got %d requests, want one for each round", round, got)
			}
		}
	})
}
