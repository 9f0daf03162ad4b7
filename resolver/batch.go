package resolver

import (
	"context"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Batch is a list of identifiers that a caller is about to resolve. It lets the resolver prefetch the proofs of uncached
// identifiers in bulk, and verify their shared checkpoint only once. Lookups return the same results with or without a Batch. A
// Batch is safe for concurrent use.
type Batch struct {
	prefetch prefetcher
}

// NewBatch returns a Batch for these identifiers. It does no I/O. Call Find for each identifier, roughly in order, with
// Query.Batch set, and then call Close. Call Find from several goroutines, so that verification uses all cores and the cache's
// disk writes overlap.
//
// Even with Query.Fresh, Find may use a proof that was prefetched a few seconds earlier. No proof is prefetched before the call
// of NewBatch. If Options.Refresh is positive, it limits the age of a prefetched proof.
func (r *Resolver) NewBatch(dids []string) *Batch {
	b := &Batch{prefetcher{fetcher: r.fetcher, queues: map[*queue]bool{}}}
	b.prefetch.life, b.prefetch.end = context.WithCancel(r.fetcher.runner.Context())
	b.prefetch.positions = sync.OnceValue(func() map[registry.ID]position { return positionsOf(dids) }) // built only on a cache miss

	// Prefetch a proof only if Find will request it from the country in the identifier. So skip records that are cached, and
	// passports that are known to have moved.
	b.prefetch.wanted = func(id registry.ID, fresh bool) bool {
		home, err := r.home(id, nil)
		return err == nil && home == id.Country() && (fresh || !r.answers.hasUnexpired(home, id))
	}
	return b
}

// Close cancels the requests of the batch, and waits for them to end. Call Close as soon as the last Find has returned, because
// an open batch counts against the prefetch limit that all batches share. Close may be called more than once.
func (b *Batch) Close() { b.prefetch.close() }
