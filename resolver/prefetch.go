package resolver

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file prefetches the bundles (proofs) of the records in a Batch, many in one request. It verifies nothing: a lookup
// verifies a prefetched bundle like any other. A lookup waits for its bundle while the node is sending. If the node stalls or the
// request fails, the lookup fetches its bundle with a request of its own.
//
// Prefetching works like read-ahead in a file system. The identifiers of each country form a queue. A lookup that misses the
// cache starts the request for the next run of identifiers, called a group. Each miss earns credit, and each prefetched bundle
// costs credit. Credit limits a group's size, so groups start small and grow only while the caller uses the bundles.
//
// While lookups have to wait, several groups are in flight. On a slow link, transport.BulkRequestSizer makes the groups fewer and
// smaller, so that each arrives long before Options.Timeout.

const (
	// groupsKept is how many groups a batch keeps per country: the next group, the current one, and the previous one. Slow
	// lookups may still need the previous group.
	groupsKept = 3
	// groupsAtOnce is the maximum number of groups per country, over all batches. A group holds at most wire.MaxPageBytes.
	groupsAtOnce = 18
	groupsAhead  = groupsAtOnce / 2 // once a country has this many groups, no batch may exceed groupsKept
	// groupMaxAge is how long a bundle may be used after it has arrived. Options.Refresh also limits that time.
	groupMaxAge   = 10 * time.Second
	groupPause    = time.Second // backoff after a failed request
	creditPerMiss = 2           // prefetch credit, in bundles, that each cache miss earns
)

// prefetcher holds the queues and the running requests of one Batch.
type prefetcher struct {
	fetcher   *fetcher
	positions func() map[registry.ID]position
	wanted    func(id registry.ID, fresh bool) bool // predicts whether the lookup of id will miss the cache, and so query id's country

	life    context.Context // ends when prefetcher.close is called, which aborts the requests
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

// queue holds a batch's identifiers for one country, in batch order.
type queue struct {
	pace    transport.BulkRequestSizer
	country registry.Country
	ids     []registry.ID
	groups  []*group // oldest first
	misses  int      // lookups that have missed the cache
	credit  int      // how many bundles may still be prefetched
	pause   period   // no request starts during this backoff
}

// group is one prefetch request, for the identifiers queue.ids[from:to].
type group struct {
	linearizable bool // the group's bundles include every write acknowledged before the request

	from, to int
	pace     transport.BulkRequestSizer // a copy of queue.pace from when the request began
	node     string
	signers  *proof.Trust
	fetched  time.Time       // when the request began
	waiting  context.Context // done when the request has finished, or lookups should stop waiting for it
	done     chan struct{}   // closed once the fields below are set

	arrived    time.Time
	policyFrom uint64        // how many policy entries were already cached; the response omits them
	head       *proof.Bundle // the part that all bundles have in common: checkpoint and policy
	shared     *sharedChecks // lets the group's bundles share one verification of the field "head"
	parts      map[registry.ID]prefetched
}

// The type prefetched is one record's part of a prefetch response. The lookup parses that part, so that records are parsed in
// parallel.
type prefetched struct {
	*group
	text []byte
	// generation is the record's generation before the request was sent. A call of Forget changes the record's generation.
	generation generation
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
			q = &queue{country: id.Country(), pace: transport.NewBulkRequestSizer(wire.MaxBundles)}
			queues[q.country] = q
		}

		positions[id] = position{q, len(q.ids)}
		q.ids = append(q.ids, id)
	}
	return positions
}

// take removes and returns the prefetched data of a record, or the zero value if there is none that can be used.
// It also starts the request for the next group when that is due.
func (r *prefetcher) take(ctx context.Context, country registry.Country, id registry.ID, reg Registry, fresh bool) prefetched {
	at, listed := r.positions()[id]
	if !listed || at.country != country || len(reg.Nodes) == 0 {
		return prefetched{}
	}

	g := r.advanceTo(at, reg, fresh)
	if g == nil || reg.linearizable && !g.linearizable {
		return prefetched{}
	}

	select {
	case <-g.waiting.Done():
	case <-ctx.Done():
	}
	if stall.IsUnresponsiveError(context.Cause(g.waiting)) && r.idleTimeout(reg) >= stall.HedgeDelay {
		// Switch to the next node, so that the lookup's own request does not stall at the same node.
		r.fetcher.transportOf(country).PreferNextNode(reg.Nodes, slices.Index(reg.Nodes, g.node))
	}
	if !g.isDone() {
		return prefetched{}
	}

	r.mu.Lock()
	p := g.parts[id]
	delete(g.parts, id)
	r.mu.Unlock()

	usable := period{g.fetched, g.arrived.Add(groupMaxAge)}
	if refreshDue := g.fetched.Add(r.fetcher.options.Refresh); r.fetcher.options.Refresh > 0 && refreshDue.Before(usable.until) {
		usable.until = refreshDue
	}
	if !usable.has(r.fetcher.options.Now()) || p.generation != r.fetcher.store.generations.generation(id) {
		return prefetched{}
	}
	return p
}

// isStarting reports whether id's queue is in its start-up phase: no group has been slow, and few lookups have missed
// the cache.
func (r *prefetcher) isStarting(id registry.ID) bool {
	at, listed := r.positions()[id]
	if !listed {
		return false
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	return !at.pace.Slow && at.misses <= 2*wire.MaxBundles
}

func (g *group) isDone() bool {
	select {
	case <-g.done:
		return true
	default:
		return false
	}
}

// advanceTo records a cache miss at a position, and starts further groups if there is enough credit. It returns the group that
// covers the position, or nil.
func (r *prefetcher) advanceTo(at position, reg Registry, fresh bool) (covering *group) {
	r.mu.Lock()
	defer r.mu.Unlock()

	q := at.queue
	q.misses++
	q.credit += creditPerMiss
	next := at.index + 1
	for _, g := range q.groups {
		if g.from <= at.index && at.index < g.to {
			covering = g
		}
		next = max(next, g.to)
	}

	// If no group is ahead of this position, start one with the available credit.
	if len(q.groups) == 0 || q.groups[len(q.groups)-1].from <= at.index {
		r.startGroup(at, next, reg, fresh)
		return covering
	}

	// Start further groups only if this lookup has to wait for its bundle, and there is enough credit for a full-sized group.
	hasToWait := covering != nil && !covering.isDone()
	for hasToWait && q.credit >= q.pace.Size && !q.saturatesLink() {
		if !r.startGroup(at, q.groups[len(q.groups)-1].to, reg, fresh) {
			break
		}
	}
	return covering
}

// saturatesLink reports whether the network link is slow and already has enough groups in flight. Groups at an unresponsive node
// are not counted.
func (q *queue) saturatesLink() bool {
	underWay := 0
	for _, g := range q.groups {
		if g.waiting.Err() == nil {
			underWay++
		}
	}
	return q.pace.Slow && underWay >= transport.MaxGroupsOnSlowLink
}

// startGroup starts prefetching the queue's identifiers, beginning at the given index. It reports whether it started a request.
// The caller holds r.mu.
func (r *prefetcher) startGroup(at position, from int, reg Registry, fresh bool) bool {
	q := at.queue
	now := r.fetcher.options.Now()
	size := min(q.credit, q.pace.Size, len(q.ids)-from)
	if size < 2 || r.life.Err() != nil { // a single bundle is not worth a bulk request
		return false
	}
	t := r.fetcher.transportOf(q.country)
	if q.pause.has(now) || !t.Breaker.IsClosed() || !r.makeRoom(at) {
		return false
	}

	g := &group{from: from, to: from + size, node: reg.Nodes[t.PreferredNodeIndex(reg.Nodes)], signers: reg.Signers,
		linearizable: reg.linearizable, pace: q.pace, fetched: now, done: make(chan struct{})}
	var stopWaiting func()
	g.waiting, stopWaiting = t.CancelWhenNodesSilent(r.life, r.idleTimeout(reg), g.node)
	q.groups = append(q.groups, g)
	q.credit -= size
	r.queues[q] = true

	r.running.Go(func() {
		defer stopWaiting()
		defer close(g.done)
		r.fill(q, g, reg, fresh)
	})
	return true
}

// makeRoom reserves memory for one more group. If the lookups have advanced past the queue's two oldest groups, the new group
// replaces the oldest. Otherwise the new group counts against the country's limit on groups. All batches share that limit.
func (r *prefetcher) makeRoom(at position) bool {
	q := at.queue
	if len(q.groups) >= groupsKept && q.groups[1].to <= at.index {
		q.groups = slices.Delete(q.groups, 0, 1)
		return true
	}

	limit := groupsAtOnce
	if len(q.groups) >= groupsKept {
		limit = groupsAhead
	}
	return r.fetcher.transportOf(q.country).Limits.ReserveBulkResponse(limit)
}

// idleTimeout returns how long lookups wait for a group whose node has stalled. The timeout is short enough to leave time for a
// retry on another node.
func (r *prefetcher) idleTimeout(reg Registry) time.Duration {
	if len(reg.Nodes) > 1 || r.fetcher.options.Silence > 0 {
		return min(r.fetcher.options.Timeout/4, stall.HedgeDelay)
	}
	return r.fetcher.options.Timeout / 4
}

// fill fetches the bundles of a group, except those that are cached. It refunds the credit for the skipped ones.
func (r *prefetcher) fill(q *queue, g *group, reg Registry, fresh bool) {
	ids := slices.DeleteFunc(slices.Clone(q.ids[g.from:g.to]), func(id registry.ID) bool { return !r.wanted(id, fresh) })
	var err error
	if len(ids) > 1 {
		err = r.request(q.country, g, reg, ids)
	}
	g.arrived = r.fetcher.options.Now()

	r.mu.Lock()
	defer r.mu.Unlock()
	q.credit += g.to - g.from - len(ids)
	if len(ids) > 1 {
		q.pace.AdjustSize(len(g.parts), g.pace.Delivered, g.arrived.Sub(g.fetched))
	}
	if err != nil {
		q.pause = period{g.arrived, g.arrived.Add(groupPause)}
	}
}

// The method request fetches a group's bundles, within the country's concurrency limit, and stores the response in g.
func (r *prefetcher) request(country registry.Country, g *group, reg Registry, ids []registry.ID) error {
	remote := r.fetcher.remote(country, reg, g.node)
	remote.compress = g.pace.Slow
	var how wire.Consistency
	request := (*client.Client).Bundles
	if g.linearizable {
		how = wire.Linearizable
		request = (*client.Client).SealedBundles
	}
	node, err := remote.client(how)
	if err != nil {
		return err
	}

	freeSlot, err := remote.state.transport.Limits.TakeSlot(g.waiting, r.fetcher.options.Timeout)
	if err != nil {
		return timeoutError(country)
	}
	defer freeSlot()

	generations := make([]generation, len(ids))
	for i, id := range ids {
		generations[i] = r.fetcher.store.generations.generation(id)
	}
	g.policyFrom = r.fetcher.historyCache.get(merkle.PolicyKey(string(country)), country, g.signers).From()

	ctx := outbound.WithLargeResponseHint(r.life, outbound.LargeResponseHint{Weight: len(ids), Spread: g.pace.Slow})
	var texts [][]byte
	if g.head, texts, err = request(node, ctx, ids, g.policyFrom); err != nil {
		return err
	}

	g.shared = remote.state.proved.seal.checksOf(g.head, reg.Signers, remote.cache.of)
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
		r.fetcher.transportOf(q.country).Limits.ReleaseBulkResponses(len(q.groups))
		q.groups = nil
	}
	r.mu.Unlock()

	r.running.Wait()
}

// takePrefetched returns the bundle that was prefetched for this lookup. It returns nil if that bundle cannot replace a request
// for q, for example because it came from another node. Every call after the first also returns nil.
func (l *lookup) takePrefetched(id registry.ID, q proof.Query) *proof.Bundle {
	p := l.prefetch
	l.prefetch = prefetched{}
	if p.group == nil || q.Version != "" {
		return nil
	}
	sameSource := p.node == l.url && p.signers == l.signers
	policyFits := p.policyFrom == 0 || p.policyFrom == q.PolicyFrom && p.head.Seal.Epoch == l.timeline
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
