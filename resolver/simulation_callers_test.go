package resolver_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file defines the simulation's callers. Each caller checks every result that it gets.

type workload string

const (
	steady     workload = "steady lookups"
	afterPause workload = "one lookup after a long pause"
	batches    workload = "batches"
	mixed      workload = "steady lookups and batches"
	cancelling workload = "steady lookups beside callers that cancel"
)

const batchSize = 30

// The type call records the outcome of one caller's lookup, including its retries.
type call struct {
	began time.Time
	took  time.Duration
	size  int
	stale bool  // at least one result was stale
	err   error // the error of the last attempt
}

func (c call) String() string {
	return fmt.Sprintf("a call for %d passports at %s took %s, stale: %t, error: %v", c.size, c.began.Format("04:05.0"), c.took, c.stale, c.err)
}

// The method idle waits until cached results and connections have expired, if that is part of the workload.
func (r *run) idle() {
	if r.workload == afterPause {
		time.Sleep(70 * time.Second)
	}
}

// The method load runs the workload's callers for the duration "lasts", and waits for them. Each retries for at most "retry".
func (r *run) load(lasts, retry time.Duration) (calls []call) {
	const tick = 500 * time.Millisecond
	if r.workload == afterPause {
		return []call{r.lookUpWithRetries(r.take(1), retry)}
	}

	var mu sync.Mutex
	var callers sync.WaitGroup
	begin := func(ids []registry.ID) {
		callers.Go(func() {
			c := r.lookUpWithRetries(ids, retry)
			mu.Lock()
			defer mu.Unlock()
			calls = append(calls, c)
		})
	}

	for i := range int(lasts / tick) {
		if (r.workload == batches || r.workload == mixed) && i%20 == 0 {
			begin(r.take(batchSize))
		}
		if r.workload == cancelling && i%3 == 0 {
			ids := r.take(pick(r.random, 1, 1, 5))
			ctx, cancel := context.WithTimeout(r.Context(), between(r.random, 0, 2*r.roundTrip))
			callers.Go(func() {
				defer cancel()
				r.lookUp(ctx, ids)
			})
		}
		if r.workload != batches {
			begin(r.take(1))
		}
		time.Sleep(tick)
	}

	callers.Wait()
	return calls
}

// uncachedLoad starts perSecond single lookups per second for the given duration, and waits for them. None is served from the
// cache, and none is retried.
func (r *run) uncachedLoad(perSecond float64, lasts time.Duration) []call {
	interval := time.Duration(float64(time.Second) / perSecond)
	calls := make([]call, lasts/interval)

	var callers sync.WaitGroup
	for i := range calls {
		ids := r.take(1)
		delay := between(r.random, 0, interval)
		callers.Go(func() {
			time.Sleep(delay)
			if err := r.resolver.Forget(ids[0]); err != nil {
				r.Error(err)
			}
			calls[i] = r.lookUpWithRetries(ids, 0)
		})
		time.Sleep(interval)
	}

	callers.Wait()
	return calls
}

// lookUpWithRetries looks up the identifiers. If a lookup returns no endpoint, it is retried until the retry duration has passed.
// The retries honour Retry-After.
func (r *run) lookUpWithRetries(ids []registry.ID, retry time.Duration) call {
	c := call{began: time.Now(), size: len(ids)}
	for {
		c.err = nil
		wait := time.Second
		var missing []registry.ID
		for i, got := range r.lookUp(r.Context(), ids) {
			if got.err == nil {
				c.stale = c.stale || got.record.Proof.Stale
				continue
			}

			c.err = got.err
			missing = append(missing, ids[i])
			if e, ok := errors.AsType[*registry.Error](got.err); ok {
				wait = max(wait, e.RetryAfter)
			}
		}

		c.took = time.Since(c.began)
		if missing == nil || c.took+wait > retry {
			return c
		}
		ids = missing
		time.Sleep(wait)
	}
}

type row struct {
	record *wire.Record
	err    error
}

// lookUp makes one attempt to resolve ids, as a batch if there are several, and checks the results.
func (r *run) lookUp(ctx context.Context, ids []registry.ID) (rows []row) {
	floors := r.home.floor(ids)
	switch {
	case r.frontEnd != httpServer:
		rows = r.find(ctx, ids)
	case len(ids) > 1:
		rows = resolveList(ctx, r.client, ids)
	default:
		record, err := r.client.Record(ctx, ids[0])
		rows = []row{{&record, err}}
	}

	for i, got := range rows {
		if got.err != nil {
			if !errors.Is(got.err, registry.Unavailable) && !errors.Is(got.err, registry.Stale) {
				r.Errorf("WRONG: an outage of an honest registry is reported as %s: %v", registry.KindOf(got.err), got.err)
			}
		} else if err := r.home.check(ids[i], got.record, floors[i]); err != nil {
			r.Errorf("WRONG: %v: %s", err, rogue.Must(wire.Encode(got.record)))
		} else if got.record.Strands[0].Withheld != "" {
			rows[i].err = errors.New("the provider's country is unreachable")
		}
	}
	return rows
}

func resolveList(ctx context.Context, c *client.Client, ids []registry.ID) (rows []row) {
	err := c.Resolve(ctx, ids, func(line wire.ResolveLine) error {
		got := row{record: line.Record}
		if line.Problem != nil {
			got.err = line.Problem.Err()
		}
		rows = append(rows, got)
		return nil
	})

	for len(rows) < len(ids) {
		rows = append(rows, row{err: err})
	}
	return rows
}

// find resolves ids by calling Resolver.Find directly, without the HTTP server.
func (r *run) find(ctx context.Context, ids []registry.ID) []row {
	var dids []string
	for _, id := range ids {
		dids = append(dids, string(id))
	}

	var q resolver.Query
	if len(dids) > 1 {
		q.Batch = r.resolver.NewBatch(dids)
		defer q.Batch.Close()
	}

	rows := make([]row, len(dids))
	var work errgroup.Group
	work.SetLimit(16)
	for i, did := range dids {
		work.Go(func() error {
			found, err := r.resolver.Find(ctx, did, q)
			if err != nil {
				rows[i].err = err.(*resolver.Error).Refusal()
				return nil
			}
			rows[i].record = &wire.Record{ID: found.ID, Head: found.Head, Seq: found.Seq, Strands: found.Strands, Proof: &found.Proof}
			return nil
		})
	}
	_ = work.Wait() // the errors are in rows
	return rows
}

// The function late returns the calls that have failed, or have taken longer than the limit.
func late(calls []call, limit time.Duration) []call {
	return slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return c.err == nil && c.took <= limit })
}

// The function failed returns the calls that have no result.
func failed(calls []call) []call { return late(calls, forever) }

// The function "since" returns the calls that have started at t or later.
func since(calls []call, t time.Time) []call {
	return slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return c.began.Before(t) })
}

func (r *run) wantResults(calls []call, limit time.Duration) {
	r.Helper()
	if missed := late(calls, limit); len(missed) > 0 {
		r.Errorf("%d of %d callers have no result within %s. The first: %s", len(missed), len(calls), limit, missed[0])
	}
}
