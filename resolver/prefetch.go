package resolver

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file prefetches the bundles (proofs) of the records in a Batch, many in one request. It verifies nothing: a lookup
// verifies a prefetched bundle like any other. If a bundle arrives late or not at all, its lookup fetches it with a request of
// its own.
//
// It works like read-ahead in a file system. The identifiers of each country form a queue. A lookup that misses the cache
// starts the request for the next run of identifiers, called a group. Each miss earns credit, and each prefetched bundle costs
// credit. So groups start small, and grow only while the caller really consumes them.

const (
	groupsKept    = 3                // per country and batch: the next group, the current one, and one for slow lookups
	groupsAtOnce  = 12               // per country, over all batches; a group has at most wire.MaxPageBytes
	groupMaxAge   = 10 * time.Second // maximum age of a prefetched bundle; Options.Refresh limits it too
	groupPause    = time.Second      // backoff after a failed request; nodes of earlier releases lack the route
	creditPerMiss = 2                // prefetch credit, in bundles, that each cache miss earns
)

// prefetcher holds the queues and the running requests of one Batch.
type prefetcher struct {
	*fetcher
	positions func() map[registry.ID]position
	wanted    func(id registry.ID, fresh bool) bool // predicts whether the lookup of id will miss the cache and ask id's country

	life    context.Context // cancelled by close, which aborts the requests
	end     context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex // also guards the queues
	queues map[*queue]bool
}

// position locates an identifier in the queue of its country.
type position struct {
	*queue
	index int
}

// queue has the identifiers of one country, in the order of the batch.
type queue struct {
	country registry.Country
	ids     []registry.ID
	groups  []*group // oldest first
	credit  int      // how many bundles may still be prefetched
	pause   period   // no request starts during this backoff
}

// group is one prefetch request, for the identifiers queue.ids[from:to].
type group struct {
	from, to int
	node     string
	signers  *proof.Trust
	fetched  time.Time       // when the request began
	waiting  context.Context // done when the request has finished, or lookups should stop waiting for it
	done     chan struct{}   // closed once the fields below are set

	policyFrom uint64        // entries of the country's policy that we had, and that the response omits
	head       *proof.Bundle // the part that all bundles have in common: checkpoint and policy
	shared     *sharedChecks // verifies head once for all of them
	parts      map[registry.ID]prefetched
}

// prefetched is the unparsed part of a response that is about one record. The lookup parses it, so parsing runs in parallel.
type prefetched struct {
	*group
	text       []byte
	generation generation // read before the request was sent; changes if Forget is called for the record
}

// positionsOf sorts the identifiers into one queue per country. It skips invalid identifiers and duplicates.
func positionsOf(dids []string) map[registry.ID]position {
	positions := make(map[registry.ID]position, len(dids))
	queues := map[registry.Country]*queue{}
	for _, did := range dids {
		id, err := registry.ParseID(did)
		if _, twice := positions[id]; err != nil || twice {
			continue
		}

		q := queues[id.Country()]
		if q == nil {
			q = &queue{country: id.Country()}
			queues[q.country] = q
		}

		positions[id] = position{q, len(q.ids)}
		q.ids = append(q.ids, id)
	}
	return positions
}

// take removes and returns the prefetched data of a record, or the zero value if there is none that can be used.
// It also starts the request for the next group when that is due.
func (r *prefetcher) take(ctx context.Context, country registry.Country, id registry.ID, home Registry, fresh bool) prefetched {
	at, listed := r.positions()[id]
	if !listed || at.country != country || len(home.Nodes) == 0 {
		return prefetched{}
	}

	g := r.advanceTo(at, home, fresh)
	if g == nil {
		return prefetched{}
	}

	// Wait briefly for the response. Give up if it has not arrived by then.
	select {
	case <-g.waiting.Done():
	case <-ctx.Done():
	}
	if g.waiting.Err() == context.DeadlineExceeded && r.patience(home) >= silence.Patience {
		r.skipNode(country, home.Nodes, slices.Index(home.Nodes, g.node)) // or the lookup would wait as long for it again
	}
	select {
	case <-g.done:
	default:
		return prefetched{}
	}

	r.mu.Lock()
	p := g.parts[id]
	delete(g.parts, id)
	r.mu.Unlock()

	life := groupMaxAge
	if r.options.Refresh > 0 {
		life = min(life, r.options.Refresh)
	}
	expired := !period{g.fetched, g.fetched.Add(life)}.has(r.options.Now())
	if expired || p.generation != r.store.generations.generation(id) {
		return prefetched{}
	}
	return p
}

// advanceTo returns the group that covers a position, or nil. It starts the following group, unless one has started already.
func (r *prefetcher) advanceTo(at position, home Registry, fresh bool) (covering *group) {
	r.mu.Lock()
	defer r.mu.Unlock()

	q := at.queue
	next := at.index + 1
	q.credit += creditPerMiss
	for _, g := range q.groups {
		switch {
		case at.index < g.from: // a later group has started already
			return covering
		case at.index < g.to:
			covering = g
			next = g.to
		}
	}

	guard := r.guardOf(q.country)
	now := r.options.Now()
	size := min(q.credit, wire.MaxBundles, len(q.ids)-next)
	if size < 2 || r.life.Err() != nil { // a single bundle is not worth a bulk request
		return covering
	}
	if q.pause.has(now) || guard.isOpen(now) {
		return covering
	}

	// Make room: replace the queue's oldest group, or else take one of the places that all batches of the country share.
	if len(q.groups) == groupsKept {
		q.groups = slices.Delete(q.groups, 0, 1)
	} else if guard.groups.Add(1) > groupsAtOnce {
		guard.groups.Add(-1)
		return covering
	}

	g := &group{from: next, to: next + size, node: home.Nodes[r.firstOf(q.country, home.Nodes)], signers: home.Signers,
		fetched: now, done: make(chan struct{})}
	var stopWaiting func()
	g.waiting, stopWaiting = context.WithTimeout(r.life, r.patience(home))
	q.groups = append(q.groups, g)
	q.credit -= size
	r.queues[q] = true

	r.running.Go(func() {
		defer stopWaiting()
		defer close(g.done)
		r.fill(q, g, home, fresh)
	})
	return covering
}

// patience returns how long lookups wait for a group. It leaves their callers the time for a second node.
func (r *prefetcher) patience(home Registry) time.Duration {
	if len(home.Nodes) > 1 || r.options.Silence > 0 {
		return min(r.options.Timeout/4, silence.Patience)
	}
	return r.options.Timeout / 4
}

// fill fetches the bundles of a group, except those that are cached. It refunds the credit for the skipped ones.
func (r *prefetcher) fill(q *queue, g *group, home Registry, fresh bool) {
	ids := slices.DeleteFunc(slices.Clone(q.ids[g.from:g.to]), func(id registry.ID) bool { return !r.wanted(id, fresh) })
	var err error
	if len(ids) > 1 {
		err = r.request(q.country, g, home, ids)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	q.credit += g.to - g.from - len(ids)
	if now := r.options.Now(); err != nil {
		q.pause = period{now, now.Add(groupPause)}
	}
}

// request sends the request for a group, within the country's concurrency limit, and stores the response in g.
func (r *prefetcher) request(country registry.Country, g *group, home Registry, ids []registry.ID) error {
	remote := r.remote(country, home, g.node)
	node, err := remote.client("")
	if err != nil {
		return err
	}

	select {
	case r.guardOf(country).slots <- struct{}{}:
		defer func() { <-r.guardOf(country).slots }()
	case <-g.waiting.Done():
		return timeoutError(country)
	}

	generations := make([]generation, len(ids))
	for i, id := range ids {
		generations[i] = r.store.generations.generation(id)
	}
	if policy := r.historyCache.get(merkle.PolicyKey(string(country))); policy.signers == g.signers {
		g.policyFrom = policy.From()
	}

	var texts [][]byte
	if g.head, texts, err = node.Bundles(r.life, ids, g.policyFrom); err != nil {
		return err
	}

	g.shared = remote.newSharedChecks(g.head)
	g.parts = make(map[registry.ID]prefetched, len(texts))
	for i, text := range texts {
		g.parts[ids[i]] = prefetched{g, text, generations[i]}
	}
	return nil
}

// close aborts all requests, releases the batch's share of groupsAtOnce, and waits for the goroutines.
func (r *prefetcher) close() {
	r.end()

	r.mu.Lock()
	for q := range r.queues {
		r.guardOf(q.country).groups.Add(-int64(len(q.groups)))
		q.groups = nil
	}
	r.mu.Unlock()

	r.running.Wait()
}

// takePrefetched returns the bundle that was prefetched for this lookup, if it is what the lookup's node would answer to q.
// Otherwise, and on any later call, it returns nil.
func (l *lookup) takePrefetched(id registry.ID, q proof.Query) *proof.Bundle {
	p := l.ahead
	l.ahead = prefetched{}
	if p.group == nil || q.Version != "" {
		return nil
	}
	sameSource := p.node == l.url && p.signers == l.signers
	policyFits := p.policyFrom == 0 || p.policyFrom == q.PolicyFrom && p.head.Seal.Epoch == l.epoch
	if !sameSource || !policyFits {
		return nil
	}

	b, err := p.head.WithPart(p.text)
	if err != nil || b.Record.ID != id {
		return nil
	}
	if incomplete := b.Record.More || b.Record.From > 0; incomplete {
		return nil
	}

	l.prefetchedBundle = b
	l.prefetchedGroup = p.group
	return b
}
