package client_test

import (
	"context"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// distantRegistry is a fake foreign registry that accepts a statement with an attached bundle. If its "remembers" field is set,
// it caches the bundle, and then also accepts statements without one.
type distantRegistry struct {
	remembers bool
	bundles   atomic.Int64
}

func (d *distantRegistry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	time.Sleep(300 * time.Millisecond) // virtual time
	if r.Header.Get("Content-Type") == wire.TypeJSON {
		d.bundles.Add(1)
	} else if !d.remembers || d.bundles.Load() == 0 {
		rogue.WriteProblem(w, registry.NotFound)
		return
	}

	w.Header().Set("Content-Type", wire.TypeJSON)
	w.WriteHeader(http.StatusCreated)
	_, _ = io.WriteString(w, `{"op":"stored"}`)
}

func TestAcceptanceSenderReusesBundle(t *testing.T) {
	const statements = 20
	for remembers, want := range map[bool]int64{true: 1, false: statements} {
		synctest.Test(t, func(t *testing.T) {
			node := &distantRegistry{remembers: remembers}
			c := rogue.Must(client.New(memnet.Serve(t, node).URL, client.Options{Transport: memnet.Transport()}))
			defer c.Close()

			var fetches atomic.Int64
			fetch := func(context.Context) ([]byte, error) {
				fetches.Add(1)
				return []byte("{}\n"), nil
			}

			var sender client.AcceptanceSender
			var all sync.WaitGroup
			for range statements {
				all.Go(func() {
					if _, err := sender.Submit(t.Context(), c, "provider", []byte("statement"), fetch); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()

			if fetches.Load() != 1 || node.bundles.Load() != want {
				t.Errorf("the registry remembers bundles: %t: got %d fetches and %d uploads, want 1 and %d",
					remembers, fetches.Load(), node.bundles.Load(), want)
			}
		})
	}
}
