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

// This file follows the log of a country. Each poll verifies the newest checkpoint and its witness
// quorum, and then reads and verifies the leaves up to that checkpoint. answercache_follow.go applies the result to
// cached answers.

const (
	pollEvery      = 2 * time.Second
	followedLeaves = 1 << 20 // the maximum number of leaves in a country's follow.LastChangeTable
	// backfillTimeout limits one backfill step. The next poll has to wait for that step.
	backfillTimeout = 2 * pollEvery
	backfillPause   = time.Minute // backoff after a failed backfill

	// nextNodeEvery is how often the follower switches the country's preferred node. A node can hide a public strand without any
	// trace in the log, so the daily refetches of a cached answer should not all go to the same node.
	nextNodeEvery = time.Hour
)

// follower follows the log of one country.
type follower struct {
	fetcher *fetcher
	trust   Trust
	country registry.Country
	erased  func(subject merkle.Key) // deletes a cached answer and history
	// slot is an index in store.versions. Each new state increments the counter there, which invalidates stamps.
	slot   uint32
	cancel func() // stops the polling goroutine

	state  atomic.Pointer[followed]
	wanted atomic.Int64 // the earliest leaf position requested for backfill; 0 if none

	pollStep, backfillStep stepSize // used only by the polling goroutine
}

// The type followed is a snapshot of a follower's progress. It is immutable, except that its table grows.
type followed struct {
	table *follow.LastChangeTable // nil before the first poll
	reg   Registry                // the trusted keys with which the table was verified
	head  proof.Checkpoint        // the newest verified checkpoint
	// The field "end" is the part of the log that has been read so far. While the follower catches up, its size is less than
	// head.Size.
	end merkle.Log

	proof    Proof       // describes the newest checkpoint whose leaves are all verified
	position logPosition // the same checkpoint, as a cursor position
	// The field "polled" is when the last complete poll started. Before the first poll, it is when the follower started.
	polled           time.Time
	unverifiedLeaves bool // the log may have gained unverified leaves since the last complete poll
}

func newFollower(f *fetcher, trust Trust, country registry.Country, erased func(merkle.Key)) *follower {
	w := &follower{fetcher: f, trust: trust, country: country, erased: erased, slot: slotOf(keyOf(string(country) + "\nfollowed")),
		pollStep: largestStep, backfillStep: largestStep}
	w.state.Store(&followed{polled: f.options.Now()})
	return w
}

// The method start begins polling in the background. Polling continues until w.stop is called or the resolver is closed.
func (w *follower) start() {
	ctx, cancel := context.WithCancel(w.fetcher.runner.Context())
	w.cancel = cancel
	w.fetcher.runner.Go(func(context.Context) { w.run(ctx) })
}

// The method stop ends the polling, and invalidates the stamps of the answers whose TTL the follower has extended.
func (w *follower) stop() {
	w.cancel()
	w.fetcher.store.versions[w.slot].Add(1)
}

// The method run polls until ctx ends.
func (w *follower) run(ctx context.Context) {
	interval := pollEvery
	if ttl := w.fetcher.options.Refresh; ttl > 0 { // poll often enough to extend a cached answer before it expires
		interval = min(interval, max(ttl, time.Second)/2)
	}
	polls := time.Tick(interval)
	nextNode := time.Tick(nextNodeEvery)
	var failing bool
	var pause period // backoff after a failed backfill

	for first := true; ; first = false {
		failure := w.poll(ctx)
		if ctx.Err() != nil {
			return
		}

		// Do not report a failure of the first poll: a new server may still be fetching its root zone.
		report := !first
		paused := pause.has(time.Now())
		if failure == nil && !paused {
			if failure = w.backfill(ctx); failure != nil {
				pause = period{time.Now(), time.Now().Add(backfillPause)}
				report = ctx.Err() == nil
			}
		}

		// After a failed backfill, report recovery only once the backfill has been retried.
		if failure != nil || failing && !paused {
			if report && w.fetcher.options.OnFetch != nil {
				w.fetcher.options.OnFetch(w.country, failure)
			}
			failing = failure != nil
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

// The method poll reads the log up to its newest checkpoint, but reads at most pollStep leaves.
func (w *follower) poll(ctx context.Context) *Error {
	reg, err := w.trust.Registry(ctx, w.country)
	if err != nil {
		return errorf(classify(err).Kind, "cannot follow country %s: %v", w.country, err)
	}

	began := w.fetcher.options.Now()
	last := w.state.Load()
	step := w.pollStep
	var answered atomic.Bool
	found, failure := w.fetcher.ask(ctx, w.country, reg, func(ctx context.Context, l *lookup) (err error) {
		defer recoverAs(&err, w.country)
		err = l.readNewLeaves(ctx, last, reg.trustVersion(), int64(step))
		if !errors.Is(err, registry.Unavailable) {
			answered.Store(true)
		}
		return err
	})
	w.pollStep = step.next(w.fetcher.options.Now().Sub(began), w.fetcher.options.Timeout, failure != nil)

	// If no node responded, cached answers keep the TTL extension from the last complete poll. Any other failure cancels all
	// extensions at once.
	next := *last
	if failure != nil {
		next.unverifiedLeaves = next.unverifiedLeaves || answered.Load()
		w.publish(&next)
		return failure
	}

	w.fetcher.transportOf(w.country).Breaker.ReportSuccess(reg.Signers)
	if !last.continuesAt(found.checkpoint, reg.trustVersion()) {
		next = followed{table: follow.NewLastChangeTable(followedLeaves), reg: reg, polled: last.polled}
	}
	w.add(next.table, found.leaves)
	next.head = found.checkpoint
	next.end = found.leaves.LogAtEnd()
	next.unverifiedLeaves = next.end.Size() < next.head.Size
	if !next.unverifiedLeaves {
		next.proof = found.proof
		next.position = logPosition{Log: identityOf(next.head.Origin, reg), Size: next.head.Size}
		next.position.Content, _ = next.table.Fingerprint(next.head.Size) // the table now ends at next.head.Size
		next.polled = began
	}
	w.publish(&next)
	return nil
}

// continuesAt reports whether the table can be extended to checkpoint c. The result is false after a restore, after a change of
// trusted keys, or if the number of new leaves exceeds the table's capacity.
func (f *followed) continuesAt(c proof.Checkpoint, trusted trustVersion) bool {
	return f.head.Origin == c.Origin && f.reg.trustVersion() == trusted && c.Size-f.end.Size() <= followedLeaves
}

func (w *follower) publish(state *followed) {
	w.state.Store(state)
	w.fetcher.store.versions[w.slot].Add(1)
	w.fetcher.followers.announce()
}

func (w *follower) add(table *follow.LastChangeTable, leaves follow.VerifiedRange) {
	table.AddRange(leaves)
	for _, subject := range leaves.ErasedSubjects() {
		w.erased(subject)
	}
}

// The method want requests a backfill of the leaves from this position onwards.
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

// backfill reads one batch of the leaves that precede the table's start, if a lookup or a cursor needs them. After a restart,
// these leaves show whether the answers cached on disk are still usable. A resolver without such answers reads no old leaves.
func (w *follower) backfill(ctx context.Context) *Error {
	state := w.state.Load()
	wanted := w.wanted.Load()
	to := state.table.SummarizeChanges().From
	step := w.backfillStep
	from := max(wanted, to-int64(step), state.table.OldestLeafToKeep())
	if wanted == 0 || from >= to {
		w.wanted.CompareAndSwap(wanted, 0)
		return nil
	}

	// The smallest step is exempt from backfillTimeout. A backfill can therefore make progress on any link that is fast enough
	// for a poll.
	began := time.Now()
	if step > smallestStep {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, backfillTimeout)
		defer cancel()
	}
	found, failure := w.fetcher.ask(ctx, w.country, state.reg, func(ctx context.Context, l *lookup) (err error) {
		defer recoverAs(&err, w.country)
		return l.readLeavesAt(ctx, state.head, from, to)
	})
	w.backfillStep = step.next(time.Since(began), backfillTimeout, failure != nil)

	if failure != nil && w.backfillStep < step { // the link is slow: retry with a smaller step after the next poll
		return nil
	}
	if failure != nil {
		failure.Detail = "cannot read the older log entries that a cursor or a cached result needs: " + failure.Detail
		return failure
	}
	w.add(state.table, found.leaves)
	w.fetcher.followers.announce()
	return nil
}
