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

// This file notices that a provider has changed its gate's URL. The cached record and the tokens have the old URL for minutes,
// so a failure there makes the company ask the registry again.

const (
	recheckEvery   = 5 * time.Second // for each provider, so that a vault's outage does not load the registry
	recheckTimeout = 5 * time.Second
)

// mayHaveRelocated reports whether a gate's former URL could give this error: nobody answers there, another server does, or the
// gate no longer takes the URL for its own.
func mayHaveRelocated(err error) bool {
	reasons := []grant.Reason{vault.Unreachable, vault.WrongGate, vault.Unauthorised, vault.NotFound}
	return slices.ContainsFunc(reasons, func(reason grant.Reason) bool { return errors.Is(err, reason) })
}

// relocated reports whether the provider's proved record now has another URL than this one.
func (c *Company) relocated(ctx context.Context, provider registry.ID, url string) bool {
	if ctx.Err() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()

	// Between rechecks only the cache counts, or a silent registry would delay the answer for every missing file.
	query := resolver.Query{RecordOnly: true, Fresh: c.takeRecheck(provider)}
	if !query.Fresh {
		query.Miss = func(registry.Country) error { return resolver.Unreachable }
	}

	p := resolver.Party(c.resolver.Find(ctx, string(provider), query))
	if query.Fresh {
		c.rechecked.Store(provider, time.Now()) // the pause begins when the lookup has ended
	}
	return p.ActiveProvider() && p.Record.Endpoints[0].URL != url
}

// takeRecheck reports whether the caller may bypass the cache for this provider.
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

// atGate calls do with a provider's gate, and once more if it has failed at a former URL. life is as for discover.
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

// checkRelocation is called when a request with s has failed. It reports whether the gate has a new URL, to which current then
// connects. If the failure has used up ctx, the next request makes the check.
func (a *Access) checkRelocation(ctx context.Context, s *state) bool {
	relocated := a.company.relocated(ctx, s.grant.Aud, s.session.Gate.Issuer)
	s.suspect.Store(relocated || ctx.Err() != nil)
	return relocated
}
