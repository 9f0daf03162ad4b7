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

// This file sends a provider's acceptances and withdrawals to the registries of other countries.
//
// Such a registry needs the provider's bundle, which contains the provider's whole history. The registry's leader caches a bundle
// for some minutes, so most statements need none. An AcceptanceSender first sends each statement alone, and attaches the bundle
// only after a 404.

// bundleLife is how long a fetched bundle is reused. A registry accepts a bundle that is up to proof.MaxAge old.
const bundleLife = 30 * time.Second

// FetchProviderBundle returns the pages of the provider's bundle. It returns no pages if the registry needs none, as in the
// provider's own country.
type FetchProviderBundle func(context.Context) (pages []byte, err error)

// AcceptanceSender sends a provider's acceptances and withdrawals, and attaches the provider's bundle when a registry needs it.
// The zero value is ready to use, and safe for concurrent use.
type AcceptanceSender struct {
	routes sync.Map // maps each pair of provider and registry to its *acceptanceRoute
}

// An acceptanceRoute caches one provider's bundle for one registry. It allows only one upload of that bundle at a time.
type acceptanceRoute struct {
	uploads atomic.Int64 // counts the bundle's uploads, so that a waiting Submit call can tell that another call made one

	lock    chan struct{} // held while one Submit call fetches or uploads the bundle for all callers
	pages   []byte
	fetched time.Time
}

// Submit sends a provider's statement to the registry c. The error comes from Client.Submit or from fetch.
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

	// If several statements were rejected at the same time, one Submit call uploads the bundle while the others wait.
	if r.uploads.Load() == uploads {
		defer r.uploads.Add(1)
		return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), pages)
	}
	unlock()

	result, err = c.Submit(ctx, statement)
	if errors.Is(err, registry.NotFound) { // a new leader has no cached bundle
		return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), pages)
	}
	return result, err
}

// The method bundle returns recent pages of the provider's bundle. The caller holds r.lock.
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
