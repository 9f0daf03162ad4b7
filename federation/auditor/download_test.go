package auditor

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// The backup ends in tile 5, and the old and new logs diverge from there. The auditor's copy of tile 2 is damaged.
func TestAuditAfterRestoreFetchesOnlyChangedTiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.AppendFillerLeaves(5 * tileWidth)
	backup := f.Fork()
	f.UpdateAlice()
	f.AppendFillerLeaves(3 * tileWidth)
	f.expectAudit(f.SealAndSnapshot(), nil, "")

	leaves := rogue.Must(os.ReadFile(f.file(leavesFile)))
	leaves[3*tileWidth*merkle.LeafSize-1]++
	mustSucceed(os.WriteFile(f.file(leavesFile), leaves, 0o600))

	f.continueFrom(backup)
	f.AppendFillerLeaves(2 * tileWidth)
	restored := f.SealAndSnapshot()

	var mu sync.Mutex
	var fetched []string
	f.expectAudit(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if tile, ok := strings.CutPrefix(r.URL.Path, "/tile/entries/"); ok {
			mu.Lock()
			fetched = append(fetched, tile[:3])
			mu.Unlock()
		}
		restored.ServeHTTP(w, r)
	}), nil, "")

	slices.Sort(fetched)
	if want := []string{"002", "005", "006", "007"}; !slices.Equal(fetched, want) {
		t.Errorf("fetched the tiles %v, want %v", fetched, want)
	}

	// After a restart, the audit succeeds from the new log's own files.
	f.restart()
	f.expectAudit(restored, nil, "")
}

// Each response takes one round trip of virtual time. The checkpoint and the policy need one round trip each, and the log has 41
// tiles.
func TestAuditFetchesTilesConcurrentlyOnHighLatencyLink(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const roundTrip = 300 * time.Millisecond
		r := rogue.New()
		r.AppendFillerLeaves(40 * tileWidth)
		view := r.SealAndSnapshot()
		trust := rogue.Must(proof.ParseLogs([]byte("log " + r.VerifierKey())))

		// roundTrips audits a node that accepts only the given number of concurrent requests, and returns the number of round
		// trips taken.
		roundTrips := func(capacity int32) int {
			var running atomic.Int32
			node := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				overloaded := running.Add(1) > capacity
				time.Sleep(roundTrip - time.Millisecond)
				running.Add(-1)
				time.Sleep(time.Millisecond)

				if overloaded {
					rogue.WriteProblem(w, registry.Quota)
					return
				}
				view.ServeHTTP(w, r)
			}))
			c := rogue.Must(client.New(node.URL, client.Options{Transport: memnet.Transport()}))
			defer c.Close()
			a := New(Config{Data: t.TempDir(), Trust: trust, Nodes: []*client.Client{c}, Now: time.Now})
			defer a.Close()

			began := time.Now()
			if err := a.AuditPublishedCheckpoints(t.Context()); err != nil {
				t.Fatalf("at a node for %d requests at a time: %v", capacity, err)
			}
			return int(time.Since(began) / roundTrip)
		}

		if got := roundTrips(100); got > 3 {
			t.Errorf("took %d round trips, want at most 3", got)
		}
		if got := roundTrips(fewFetchers); got > 9 {
			t.Errorf("at a small node: took %d round trips, want at most 9", got)
		}
	})
}
