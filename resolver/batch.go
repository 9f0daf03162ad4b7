package resolver

import (
	"context"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Batch is a list of identifiers that a caller is about to resolve. It lets the resolver prefetch the proofs of uncached
// identifiers in bulk, and verify their checkpoint once. It changes no result. It is safe for concurrent use.
type Batch struct {
	ahead prefetcher
}

// NewBatch returns the Batch of these identifiers. It does no I/O. Call Find for each of them, roughly in their order,
// with Query.Batch set, and Close afterwards. Call Find from several goroutines: verification then uses all processors,
// and the cache's disk writes overlap.
//
// A proof may arrive a few seconds before its call of Find. It is not requested before NewBatch, nor longer ago than a
// positive Options.Refresh. That holds with Query.Fresh too.
func (r *Resolver) NewBatch(dids []string) *Batch {
	b := &Batch{prefetcher{fetcher: r.fetcher, queues: map[*queue]bool{}}}
	b.ahead.life, b.ahead.end = context.WithCancel(r.fetcher.runner.Context())
	b.ahead.positions = sync.OnceValue(func() map[registry.ID]position { return positionsOf(dids) }) // lazy: not needed if all are cached

	// A proof is worth prefetching if Find will ask for it, in the country that the identifier names. That excludes cached
	// answers, and passports that are known to have moved.
	b.ahead.wanted = func(id registry.ID, fresh bool) bool {
		home, err := r.home(id, nil)
		return err == nil && home == id.Country() && (fresh || !r.answers.hasRecent(home, id))
	}
	return b
}

// Close cancels the requests of the batch, and waits for them. Call it as soon as the last Find has returned, because an
// open batch counts against the prefetch limit that all batches share. It may be called more than once.
func (b *Batch) Close() { b.ahead.close() }
