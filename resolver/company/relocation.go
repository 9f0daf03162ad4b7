package company

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file detects that a provider has changed its gate's URL. The cached record and the tokens keep the old URL for
// minutes, so the company queries the registry again when a request to the gate fails.

const (
	// recheckEvery is the minimum time between two rechecks of one provider. It keeps a vault outage from overloading the
	// registry.
	recheckEvery   = 5 * time.Second
	recheckTimeout = 5 * time.Second
)

// mayHaveRelocated reports whether err could be caused by using a gate's former URL. At such a URL, nothing may be
// listening, another server may respond, or the gate may reject the URL.
func mayHaveRelocated(err error) bool {
	reasons := []grant.Reason{vault.Unreachable, vault.WrongGate, vault.Unauthorised, vault.NotFound}
	return slices.ContainsFunc(reasons, func(reason grant.Reason) bool { return errors.Is(err, reason) })
}

// relocated reports whether the provider's verified record lists a gate URL other than url.
func (c *Company) relocated(ctx context.Context, provider registry.ID, url string) bool {
	if ctx.Err() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()

	// Query the registry at most once per recheckEvery, and otherwise use only the cache. An ordinary 404 for a missing file
	// triggers this lookup too. Without the limit, an unresponsive registry would delay every such 404.
	query := resolver.Query{RecordOnly: true, Fresh: c.takeRecheck(provider)}
	if !query.Fresh {
		query.Miss = func(registry.Country) error { return resolver.Unreachable }
	}

	p := resolver.Party(c.resolver.Find(ctx, string(provider), query))
	if query.Fresh {
		c.rechecked.Store(provider, time.Now()) // the interval starts when the lookup ends
	}
	return p.ActiveProvider() && p.Record.Endpoints[0].URL != url
}

// takeRecheck reports whether the caller may bypass the resolver's cache for this provider. It allows one caller per
// recheckEvery.
func (c *Company) takeRecheck(provider registry.ID) bool {
	now := time.Now()
	last, known := c.rechecked.LoadOrStore(provider, now)
	if !known {
		return true
	}
	if now.Sub(last.(time.Time)) < recheckEvery {
		return false
	}
	return c.rechecked.CompareAndSwap(provider, last, now)
}

// atGate runs a callback with a provider's gate. If the callback fails and the gate has moved to a new URL, atGate retries once.
// The parameter "life" is a function that returns how long to cache the gate's metadata.
func (c *Company) atGate(ctx context.Context, provider registry.ID, life func(*vault.Gate) time.Duration,
	do func(discovered) error) error {
	for attempt := 1; ; attempt++ {
		record, err := c.activeProvider(ctx, provider)
		if err != nil {
			return err
		}

		d, err := c.discover(ctx, provider, record, life)
		if err == nil {
			err = do(d)
		}
		if attempt == 2 || !mayHaveRelocated(err) {
			return err
		}
		if !c.relocated(ctx, provider, record.Endpoints[0].URL) {
			return err
		}
	}
}

// checkRelocation reports whether the gate has a new URL. Call it after a request has failed, and pass that request's state as s.
// If the URL has changed, the next Access.current reconnects. If ctx has expired, the check is deferred to the next request.
func (a *Access) checkRelocation(ctx context.Context, s *state) bool {
	relocated := a.company.relocated(ctx, s.grant.Aud, s.session.Gate.Issuer)
	s.suspect.Store(relocated || ctx.Err() != nil)
	return relocated
}
