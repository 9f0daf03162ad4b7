//go:build e2e && linux

package hostile

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	chaosload "github.com/dcann/dcann/scripts/e2e/chaos/load"
)

// These are the intervals at which the honest client reads from every node, writes to the next node in turn, and reports its
// progress.
const (
	readEvery   = 50 * time.Millisecond
	writeEvery  = 500 * time.Millisecond
	reportEvery = 10 * time.Second
)

// honest is a well-behaved client that measures latencies. It starts each call on schedule, without waiting for the previous one.
// If the registry stalls, the delay therefore shows in every call that was due during the stall.
type honest struct {
	clients []*client.Client // one for each node
	ids     []registry.ID

	mu      sync.Mutex
	reads   []time.Duration
	writes  []time.Duration
	refused []error
}

// figures holds the results of one measurement. The read and write latencies are 99th percentiles.
type figures struct {
	reads, writes int
	read, write   time.Duration
	refused       []error
}

// The method measure sends requests to the nodes for the given duration, and reports its progress through the callback.
func (h *honest) measure(ctx context.Context, lasts time.Duration, say func(format string, args ...any)) (figures, error) {
	h.reads = nil
	h.writes = nil
	h.refused = nil

	began := time.Now()
	end := time.After(lasts)
	read := time.Tick(readEvery)
	write := time.Tick(writeEvery)
	tell := time.Tick(reportEvery)

	var toldReads, toldWrites int
	var all sync.WaitGroup
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			all.Wait()
			return figures{}, context.Cause(ctx)
		case <-end:
			all.Wait()
			return figures{len(h.reads), len(h.writes), percentile(h.reads), percentile(h.writes), h.refused}, nil
		case <-tell:
			h.mu.Lock()
			reads := slices.Clone(h.reads[toldReads:])
			writes := slices.Clone(h.writes[toldWrites:])
			refused := len(h.refused)
			toldReads = len(h.reads)
			toldWrites = len(h.writes)
			h.mu.Unlock()
			say("%6v  of late a read took %v and a write %v (99th percentile); %d refused so far",
				time.Since(began).Round(time.Second), percentile(reads).Round(time.Microsecond), percentile(writes).Round(time.Microsecond), refused)
		case at := <-read:
			for _, c := range h.clients {
				all.Go(func() {
					_, err := c.Record(ctx, h.ids[i%len(h.ids)])
					h.note(&h.reads, at, err)
				})
			}
		case at := <-write:
			all.Go(func() {
				op, err := chaosload.NewCreateOperation(fleet.Country)
				if err == nil {
					_, err = h.clients[i%len(h.clients)].Submit(ctx, op.Bytes())
				}
				h.note(&h.writes, at, err)
			})
		}
	}
}

func (h *honest) note(times *[]time.Duration, began time.Time, err error) {
	took := time.Since(began)
	h.mu.Lock()
	defer h.mu.Unlock()
	*times = append(*times, took)
	if err != nil && !errors.Is(err, context.Canceled) {
		h.refused = append(h.refused, err)
	}
}

func percentile(times []time.Duration) time.Duration {
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)*99/100]
}
