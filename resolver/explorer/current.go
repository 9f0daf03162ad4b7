package explorer

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file keeps a node's explorer pages consistent with its API. The API shows a write immediately. The pages can lag, because
// they use a resolver, which has a cache and cannot verify a write before the next checkpoint.

var errUnpublished = errors.New("the record's last change cannot be proved yet")

var unpublished = message(http.StatusServiceUnavailable, "Record has just changed",
	"This record has changed, and the registry can't prove the change yet. Try again in a minute.")

// current is like Resolver.Find, but its result includes every change that this server has applied. It returns errUnpublished if
// such a change cannot be proved yet.
func (e visit) current(ctx context.Context, id registry.ID, q resolver.Query) (*resolver.Result, error) {
	r, err := e.config.Resolver.Find(ctx, string(id), q)
	if !e.isOutdated(id, r, err) {
		return r, err
	}

	// Query.Fresh is not enough: between an erasure and the next checkpoint, the node has no proof of the record at all. The
	// lookup is therefore linearizable. If writes are not published in time, for example when the cluster has no leader, the
	// resolver calls Query.Late and falls back to a Fresh result. Accept that result only if it includes the last change that
	// this server has applied to the record.
	var late atomic.Bool
	q.Linearizable = true
	q.Late = func(registry.Country) { late.Store(true) }
	r, err = e.config.Resolver.Find(ctx, string(id), q)
	if errors.Is(err, resolver.Stale) || errors.Is(err, resolver.Unreachable) || late.Load() && e.isOutdated(id, r, err) {
		return nil, errUnpublished
	}
	return r, err
}

func (e visit) isOutdated(id registry.ID, r *resolver.Result, err error) bool {
	if refusal, ok := errors.AsType[*resolver.Error](err); ok {
		r = refusal.Result
	}
	return r != nil && e.config.IsOutdated != nil && e.config.IsOutdated(id, r)
}

// cachedStrands returns a passport's strands from the resolver's cache, or nil if they are not cached. It makes no request.
func (e visit) cachedStrands(ctx context.Context, id registry.ID) []wire.Strand {
	onlyCached := func(registry.Country) error { return errOutdated }
	r, err := e.config.Resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Miss: onlyCached})
	if err != nil {
		return nil
	}
	return r.Strands
}
