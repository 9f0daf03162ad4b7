package resolver

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// This file sends a request to the nodes of one country, and picks the outcome. No node is trusted, so a failure at one node
// usually means trying the next. The work at a single node is a lookup (lookup.go). Throughout, home is the country's
// registry: its nodes, and the keys that are trusted for it.

// fetcher is the lowest layer: it asks the nodes of one country, and verifies their answers. It reads and writes
// what detects a dishonest log: checkpoints, the proved number of entries of each record ("counts"), and evidence of forks.
// It knows nothing of cached answers or of passports that move.
type fetcher struct {
	options      Options
	store        *store
	background   *background
	steps        flights[*lookup]               // see lookup.share
	followers    map[registry.Country]*follower // not changed after New
	historyCache historyCache
	checked      sync.Map // country -> *checkedLog
	first        sync.Map // country -> URL of the node to ask first
	activity     sync.Map // URL of a node -> *silence.Activity
	zones        sync.Map // country -> loggedZone, the version of the root zone that it follows
	guards       sync.Map // country -> *guard
	consulted    sync.Map // country -> Unix time of the last witness check: see mayConsult
}

// fetch asks the nodes of a country for a record, and passes the answer to keep, which caches it. A passport's answer includes
// the records of its vault providers. If an outage prevents only the proof of a provider, keep still gets the partial answer.
func (f *fetcher) fetch(ctx context.Context, country registry.Country, id registry.ID, home Registry, q Query,
	keep answerSaver) (*answer, *Error) {
	// A Batch may have prefetched the proof. Only the first attempt gets it; the pointer is atomic since attempts can overlap.
	var ahead atomic.Pointer[prefetched]
	if q.Batch != nil && !q.byHash && !q.past() {
		prefetch := q.Batch.ahead.take(ctx, country, id, home, q.Fresh)
		ahead.Store(&prefetch)
		if prefetch.group != nil { // only a lookup at the node that has sent the proof can use it
			home.startAt = prefetch.node
		}

		// The first lookups of a batch come all at once, and many precede its groups. They share one connection: each new one
		// would cost a handshake for a single proof, and a handshake that loses packets looks like a silent node.
		if q.Batch.ahead.isStarting(id) {
			ctx = outbound.WithBulk(ctx, outbound.Bulk{Weight: 1})
		}
	}

	found, failure := f.askGuarded(ctx, country, id, home, func(ctx context.Context, l *lookup) error {
		l.keep = keep
		if prefetch := ahead.Swap(nil); prefetch != nil {
			l.ahead = *prefetch
		} else {
			l.ahead = prefetched{}
		}

		a, err := l.resolve(ctx, id, q)
		if err == nil && !l.caughtUp() && f.suggestsLag(a, q) {
			return errBehind // askNode asks again
		}

		l.found.answer = a
		if a != nil && (err == nil || classify(err).Kind.outage()) {
			const asked = true // the requested record, not one that was proved on the side
			commitErr := l.commit(a, asked)
			return cmp.Or(err, commitErr)
		}
		return err
	})
	if failure != nil {
		return nil, failure
	}

	found.answer.Refused = found.refused
	return found.answer, nil
}

// suggestsLag reports whether an answer is worth asking for again, once the node has caught up.
func (f *fetcher) suggestsLag(a *answer, q Query) bool {
	return a.Status == "" && q.confirmsAbsence() || f.newsOf(a, nil).changed()
}

// askGuarded calls ask within the country's concurrency limit and circuit breaker. id is the record that q is about.
func (f *fetcher) askGuarded(ctx context.Context, country registry.Country, id registry.ID, home Registry,
	q nodeRequest) (*nodeResult, *Error) {
	g := f.guardOf(country)
	defer g.queued.Add(-1)
	if g.queued.Add(1) > fetchesQueued {
		return nil, errorf(Unreachable, "more than %d requests are waiting for country %s", fetchesQueued, country)
	}
	if !g.takeSlot(ctx, max(f.options.Timeout, GenerousTimeout)) {
		return nil, timeoutError(country)
	}
	freeSlot := sync.OnceFunc(func() { <-g.slots })
	defer freeSlot()

	if failure := g.admit(id, home.Signers, f.options.Now()); failure != nil {
		return nil, failure
	}

	began := f.store.generations.generation(id)
	found, failure := f.ask(ctx, country, home, func(ctx context.Context, l *lookup) error {
		l.freeSlot = freeSlot
		return q(ctx, l)
	})
	if failure != nil && failure.Kind == Unreachable && ctx.Err() != nil { // not the country's fault
		return nil, failure
	}

	if f.options.Backoff {
		// Skipped if Forget was called for the record during the fetch.
		began.ifCurrent(func() { g.recordResult(id, home.Signers, failure, f.options.Now()) })
	}
	if f.options.OnFetch != nil {
		f.options.OnFetch(country, failure)
	}
	return found, failure
}

// severity ranks the failures after which the next node is tried. All other kinds have severity 0, and are fatal.
var severity = map[Kind]int{Unreachable: 1, Stale: 2, Unverifiable: 3}

// nodeRequest is the work to do against one node. It may run for several nodes at once, so it stores its results in
// lookup.found and not in shared variables.
type nodeRequest func(context.Context, *lookup) error

// nodeResult is the output of a nodeRequest. Each request sets only the fields that its caller reads.
type nodeResult struct {
	answer *answer
	pages  []byte // of a bundle
	lost   bool   // the pages lack a change that was lost when the registry was restored from a backup
	proof  Proof
	zone   registry.ZoneVersion

	checkpoint proof.Checkpoint
	leaves     follow.Range

	refused []error // the wrong answers of other nodes
}

// ask runs q against the country's nodes until one succeeds. It hedges: if a node is slow, the next is tried in parallel.
func (f *fetcher) ask(ctx context.Context, country registry.Country, home Registry, q nodeRequest) (*nodeResult, *Error) {
	first := slices.Index(home.Nodes, home.startAt)
	if first < 0 {
		first = f.firstOf(country, home.Nodes)
	}

	n := len(home.Nodes)
	found := make([]*nodeResult, n)
	failures := make([]*Error, n)

	// The function makes one attempt, at node i. It returns true to end the whole fetch. Its context try is cancelled once the
	// fetch has ended.
	winner := silence.Hedge(ctx, n, first, func(try context.Context, i int, _ func()) bool {
		// The nodes before this one were slow or have failed. Let later calls start here, so that even callers with short
		// deadlines get past several unresponsive nodes over time.
		if i != first {
			f.first.Store(country, home.Nodes[i])
		}

		l := f.remote(country, home, home.Nodes[i]).newLookup()
		err := l.askNode(try, q)
		if err == nil {
			found[i] = &l.found
			return true
		}

		e := new(*classify(err)) // a copy, since other lookups may have the same error from a shared step
		e.partial = l.found.answer != nil
		if try.Err() == nil { // the node itself has failed, so later calls start at the next one
			f.skipNode(country, home.Nodes, i)
		} else if ctx.Err() == nil && e.Lie == nil { // cancelled because another node was faster: no failure
			return false
		}

		if failures[i] == nil || isFatal(e) || severity[e.Kind] >= severity[failures[i].Kind] {
			failures[i] = e
		}
		return isFatal(e)
	})

	if i := slices.IndexFunc(failures, isFatal); i >= 0 {
		return nil, failures[i]
	}
	refused, worst := summarizeFailures(home.Nodes, failures, first)
	if winner < 0 {
		return nil, cmp.Or(worst, errorf(Unreachable, "no node of country %s is known", country))
	}

	f.first.Store(country, home.Nodes[winner])
	found[winner].refused = refused
	return found[winner], nil
}

// isFatal reports whether a failure ends the fetch, whatever other nodes would answer. e may be nil.
func isFatal(e *Error) bool {
	if e == nil {
		return false
	}

	// Lie is signed evidence against the log, so no other node can do better. A wrong clock is the exception.
	logMisbehaved := e.Lie != nil && e.Lie.Evidence.Claim != audit.Clock
	return logMisbehaved || severity[e.Kind] == 0
}

// summarizeFailures adds the node's URL to each failure. It returns the Unverifiable failures in the order in which the nodes
// were asked, and the most severe failure.
func summarizeFailures(nodes []string, failures []*Error, first int) (refused []error, worst *Error) {
	for offset := range nodes {
		i := (first + offset) % len(nodes)
		url := nodes[i]
		e := failures[i]
		if e == nil {
			continue
		}

		if !strings.Contains(e.Detail, url) {
			e.Detail = "node " + url + ": " + e.Detail
		}
		if e.Kind == Unverifiable {
			refused = append(refused, e)
		}
		if worst != nil && (worst.UnknownLog || worst.partial) && e.Kind == Unreachable { // a node that is down must not hide that cause
			continue
		}
		if worst == nil || severity[e.Kind] >= severity[worst.Kind] {
			worst = e
		}
	}
	return refused, worst
}

// firstOf returns the index of the node to ask first.
func (f *fetcher) firstOf(country registry.Country, nodes []string) int {
	first, _ := f.first.Load(country)
	return max(0, slices.IndexFunc(nodes, func(url string) bool { return url == first }))
}

// skipNode makes later calls start at the node after nodes[i].
func (f *fetcher) skipNode(country registry.Country, nodes []string, i int) {
	f.first.Store(country, nodes[(i+1)%len(nodes)])
}

// useNextNode makes later calls start at another node than now.
func (f *fetcher) useNextNode(ctx context.Context, trust Trust, country registry.Country) {
	if home, err := trust.Registry(ctx, country); err == nil && len(home.Nodes) > 0 {
		f.skipNode(country, home.Nodes, f.firstOf(country, home.Nodes))
	}
}

// askNode runs q against one node. If the node lags (errBehind), askNode retries twice with linearizable reads,
// which make the node catch up.
func (l *lookup) askNode(ctx context.Context, q nodeRequest) (err error) {
	ctx, cancel := context.WithTimeout(ctx, l.options.Timeout)
	defer cancel()

	for _, how := range []wire.Consistency{"", wire.Linearizable, wire.Linearizable} {
		if err := l.reset(how); err != nil {
			return err
		}

		for {
			err = q(ctx, l)
			zoneErr := l.awaitZoneCheck(ctx) // still open if q has failed before it had a bundle
			err = cmp.Or(zoneErr, err)
			err = l.flushCounts(err)
			if !waitedForQuota(ctx, err) {
				break
			}
		}
		if !errors.Is(err, errBehind) {
			break
		}
	}

	// The failure may be ours: our copy of the root zone, which lists each country's keys, may lack a new key.
	if l.zone != nil && err != nil {
		return l.diagnoseZone(ctx, err)
	}
	return err
}

// waitedForQuota sleeps for RetryAfter if err is a rate limit and ctx leaves enough time. It reports whether to retry.
func waitedForQuota(ctx context.Context, err error) bool {
	e, ok := errors.AsType[*registry.Error](err)
	if !ok || e.Kind != registry.Quota {
		return false
	}
	if deadline, _ := ctx.Deadline(); e.RetryAfter <= 0 || e.RetryAfter > time.Until(deadline) {
		return false
	}

	return sleep.For(ctx, e.RetryAfter)
}
