package resolver

import (
	"context"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Batch is a list of identifiers that a caller is about to resolve. It lets the resolver prefetch the proofs of uncached
// identifiers in bulk, and verify their checkpoint once. It changes no result. It is safe for concurrent use.
type Batch struct {
	prefetch prefetcher
}

// NewBatch returns a Batch for these identifiers. It does no I/O. Call Find for each identifier, roughly in order, with
// Query.Batch set, and then call Close. Call Find from several goroutines, so that verification uses all cores and the cache's
// disk writes overlap.
//
// A proof may be fetched a few seconds before the Find call that uses it, even with Query.Fresh, but never before NewBatch. If
// Options.Refresh is positive, a prefetched proof is used only within that time.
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

// Close cancels the requests of the batch, and waits for them. Call it as soon as the last Find has returned, because an
// open batch counts against the prefetch limit that all batches share. It may be called more than once.
func (b *Batch) Close() { b.prefetch.close() }
