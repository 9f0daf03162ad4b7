package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file sends a provider's statements about strands to registries of other countries.
//
// Such a registry needs the provider's bundle, which has its whole history. The registry's leader remembers a bundle for some
// minutes. So an AcceptanceSender tries each statement alone, and attaches the bundle only after a 404.

// bundleLife is for how long statements share a fetched bundle. A registry takes one of up to proof.MaxAge.
const bundleLife = 30 * time.Second

// FetchProviderBundle returns the pages of the provider's bundle. It returns no pages if the registry needs none, as in the
// provider's own country.
type FetchProviderBundle func(context.Context) (pages []byte, err error)

// AcceptanceSender sends statements. The zero value is ready, and safe for concurrent use.
type AcceptanceSender struct {
	routes sync.Map // *route, by provider and registry
}

// acceptanceRoute is the state of one provider at one registry.
type acceptanceRoute struct {
	uploads atomic.Int64 // how often the bundle was sent while lock was held

	lock    chan struct{} // has a value while a statement fetches or uploads the bundle for all
	pages   []byte
	fetched time.Time
}

// Submit sends a statement of provider to the registry c. The errors are those of Client.Submit, and of fetch.
func (s *AcceptanceSender) Submit(ctx context.Context, c *Client, provider registry.ID, statement []byte,
	fetch FetchProviderBundle) (Result, error) {
	stored, _ := s.routes.LoadOrStore(string(provider)+" "+c.Base(), &acceptanceRoute{lock: make(chan struct{}, 1)})
	r := stored.(*acceptanceRoute)

	uploads := r.uploads.Load()
	result, refusal := c.Submit(ctx, statement)
	if !errors.Is(refusal, registry.NotFound) {
		return result, refusal
	}

	select {
	case r.lock <- struct{}{}:
	case <-ctx.Done():
		return result, ctx.Err()
	}
	unlock := sync.OnceFunc(func() { <-r.lock })
	defer unlock()

	pages, err := r.bundle(ctx, fetch)
	if err != nil {
		return result, err
	}
	if len(pages) == 0 {
		return result, refusal
	}

	// Of the statements that were refused together, the first uploads the bundle while the others wait.
	if r.uploads.Load() == uploads {
		defer r.uploads.Add(1)
		return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), pages)
	}
	unlock()

	result, err = c.Submit(ctx, statement)
	if errors.Is(err, registry.NotFound) { // a new leader remembers no bundle
		return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), pages)
	}
	return result, err
}

// bundle returns recent pages of the provider's bundle. The caller holds r.lock.
func (r *acceptanceRoute) bundle(ctx context.Context, fetch FetchProviderBundle) ([]byte, error) {
	if timeutil.Since(r.fetched) <= bundleLife {
		return r.pages, nil
	}

	pages, err := fetch(ctx)
	if err != nil {
		return nil, err
	}
	r.pages = pages
	r.fetched = time.Now()
	return pages, nil
}
