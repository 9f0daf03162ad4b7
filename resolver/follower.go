package resolver

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// This file reads the log of a country in Options.Follow. A poll proves the newest checkpoint like any answer, under the quorum, and
// then reads and verifies the leaves up to it. answercache_follow.go applies the result to cached answers.

const (
	pollEvery      = 2 * time.Second
	followedLeaves = 1 << 20        // the capacity of a country's table
	leavesAtOnce   = 32 * tileWidth // read in one round trip
	backfillTakes  = 2 * pollEvery  // at most, since the next poll waits for it
	backfillPause  = time.Minute    // after a failure to read older leaves

	// A node can hide a public strand, and no leaf reveals that. So the daily fetches of an answer should not all go to one node.
	nextNodeEvery = time.Hour
)

// follower follows the log of one country.
type follower struct {
	fetcher *fetcher
	trust   Trust
	country registry.Country
	erased  func(subject merkle.Key) // deletes a cached answer
	slot    uint32                   // of store.versions; it rises with each new state, which ends the stamps

	state  atomic.Pointer[followed]
	wanted atomic.Int64 // the lowest log size of an answer that was older than the table; 0: none
}

// followed is how far a follower has come. It is immutable, except that its table grows.
type followed struct {
	table *follow.Table    // nil before the first poll
	home  Registry         // the trust under which the table was read
	head  proof.Checkpoint // the newest that was proved
	end   merkle.Log       // the log as far as its leaves are read; behind head while the follower catches up

	proof  Proof     // of the newest checkpoint up to which all leaves are verified
	polled time.Time // when the last poll began that reached the log's end; at first, when the follower started
	doubt  bool      // the log has been seen to go on since then, with leaves that are not verified
}

func newFollower(f *fetcher, trust Trust, country registry.Country, erased func(merkle.Key)) *follower {
	w := &follower{fetcher: f, trust: trust, country: country, erased: erased, slot: slotOf(keyOf(string(country) + "\nfollowed"))}
	w.state.Store(&followed{polled: f.options.Now()})
	return w
}

// FollowLag returns, for each country in Options.Follow, how long ago its log was last read to the end. That is usually less than
// three seconds. Beyond Options.Refresh, the country's answers expire as if it were not followed.
func (r *Resolver) FollowLag() map[registry.Country]time.Duration {
	lags := map[registry.Country]time.Duration{}
	for country, w := range r.fetcher.followers {
		lags[country] = max(r.options.Now().Sub(w.state.Load().polled), 0) // the clock may have been set back
	}
	return lags
}

// run polls until ctx ends.
func (w *follower) run(ctx context.Context) {
	polls := time.Tick(min(pollEvery, max(w.fetcher.options.Refresh, time.Second)/2))
	nextNode := time.Tick(nextNodeEvery)
	var failing bool
	var pause period // of the backfill

	for first := true; ; first = false {
		failure := w.poll(ctx)
		if ctx.Err() != nil {
			return
		}

		// The first poll is not reported: a new server may still be fetching its root zone.
		if w.fetcher.options.OnFetch != nil && !first && (failure != nil || failing) {
			w.fetcher.options.OnFetch(w.country, failure)
		}
		failing = failure != nil

		if now := time.Now(); !failing && !pause.has(now) {
			if err := w.backfill(ctx); err != nil {
				pause = period{now, now.Add(backfillPause)}
			}
		}

		select {
		case <-polls:
		case <-nextNode:
			w.fetcher.useNextNode(ctx, w.trust, w.country)
		case <-ctx.Done():
			return
		}
	}
}

// poll reads the log up to its newest checkpoint, or one step towards that.
func (w *follower) poll(ctx context.Context) *Error {
	home, err := w.trust.Registry(ctx, w.country)
	if err != nil {
		return errorf(classify(err).Kind, "cannot follow country %s: %v", w.country, err)
	}

	began := w.fetcher.options.Now()
	last := w.state.Load()
	var answered atomic.Bool
	found, failure := w.fetcher.ask(ctx, w.country, home, func(ctx context.Context, l *lookup) (err error) {
		defer recoverAs(&err, w.country)
		err = l.readNewLeaves(ctx, last, home.basis())
		if !errors.Is(err, registry.Unavailable) {
			answered.Store(true)
		}
		return err
	})

	// A silence only lets the last poll grow old. Any other failure ends the extensions at once.
	next := *last
	if failure != nil {
		next.doubt = next.doubt || answered.Load()
		w.publish(&next)
		return failure
	}

	w.fetcher.transportOf(w.country).Breaker.Reached(home.Signers)
	if !last.continuesAt(found.checkpoint, home.basis()) {
		next = followed{table: follow.NewTable(followedLeaves), home: home, polled: last.polled}
	}
	w.add(next.table, found.leaves)
	next.head = found.checkpoint
	next.end = found.leaves.End()
	next.doubt = next.end.Size() < next.head.Size
	if !next.doubt {
		next.proof = found.proof
		next.polled = began
	}
	w.publish(&next)
	return nil
}

// continuesAt reports whether the table can go on to a checkpoint. It cannot after a restore, a change of trust, or a gap that it
// could not hold.
func (f *followed) continuesAt(c proof.Checkpoint, b basis) bool {
	return f.head.Origin == c.Origin && f.home.basis() == b && c.Size-f.end.Size() <= followedLeaves
}

func (w *follower) publish(state *followed) {
	w.state.Store(state)
	w.fetcher.store.versions[w.slot].Add(1)
}

func (w *follower) add(table *follow.Table, leaves follow.Range) {
	table.Add(leaves)
	for _, subject := range leaves.Erased() {
		w.erased(subject)
	}
}

// want asks for the leaves from this position on.
func (w *follower) want(position int64) {
	for {
		wanted := w.wanted.Load()
		if wanted != 0 && wanted <= position {
			return
		}
		if w.wanted.CompareAndSwap(wanted, position) {
			return
		}
	}
}

// backfill reads one step of the leaves before the table, if a lookup has wanted them. So the answers on disk are of use again soon
// after a restart, and a resolver without such answers reads no old leaves.
func (w *follower) backfill(ctx context.Context) error {
	state := w.state.Load()
	wanted := w.wanted.Load()
	to := state.table.Facts().From
	from := max(wanted, to-leavesAtOnce, state.table.Oldest())
	if wanted == 0 || from >= to {
		w.wanted.CompareAndSwap(wanted, 0)
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, backfillTakes)
	defer cancel()
	found, failure := w.fetcher.ask(ctx, w.country, state.home, func(ctx context.Context, l *lookup) (err error) {
		defer recoverAs(&err, w.country)
		return l.readLeavesAt(ctx, state.head, from, to)
	})
	if failure != nil {
		return failure
	}
	w.add(state.table, found.leaves)
	return nil
}
