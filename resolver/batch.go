package resolver

import (
	"context"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Batch is a list of identifiers that a caller is about to resolve. With it, the proofs of those that are not in the
// cache are fetched many at a time, and their checkpoint is verified once. It changes no result. It is safe for
// concurrent use.
type Batch struct {
	ahead readAhead
}

// NewBatch returns the Batch of these identifiers. It does no I/O. Call Find for each of them, roughly in their order,
// with Query.Batch set, and Close afterwards. Let several goroutines do that: they verify on all processors, and
// their writes share the waits for the disk.
//
// A proof may be fetched a few seconds before its call of Find, but not before NewBatch, and not longer ago than a
// positive Options.Refresh. That holds with Query.Fresh too.
func (r *Resolver) NewBatch(dids []string) *Batch {
	b := &Batch{readAhead{fetcher: r.fetcher, queues: map[*queue]bool{}}}
	b.ahead.life, b.ahead.end = context.WithCancel(r.answers.life)
	b.ahead.places = sync.OnceValue(func() map[registry.ID]place { return placesOf(dids) }) // a warm batch needs none
	b.ahead.wanted = func(id registry.ID, fresh bool) bool {
		home, err := r.home(id, nil) // a country that a passport has left is not asked for it
		return err == nil && home == id.Country() && (fresh || !r.answers.hasRecent(home, id))
	}
	return b
}

// Close ends the requests of the batch, and waits for them. Call it as soon as the last Find has returned: until then
// the batch limits how much others fetch ahead. It may be called again.
func (b *Batch) Close() { b.ahead.close() }
