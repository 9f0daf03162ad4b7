package orgcmd

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// acceptanceSender sends statements to the registries of their passports. It is safe for concurrent use.
type acceptanceSender struct {
	bundles sync.Map // providerBundle, by provider and the registry that needs it
}

// providerBundle is the proof of a provider's record, for the registries of other countries.
type providerBundle struct {
	pages   []byte
	fetched time.Time
}

// bundleLife is for how long the statements of a list share a bundle. A registry takes one of up to proof.MaxAge.
const bundleLife = 30 * time.Second

// submit sends a statement. If the registry does not know the provider, it gets the provider's bundle too (DESIGN 14).
func (s *acceptanceSender) submit(c *client.Client, ctx context.Context, statement []byte) (client.Result, error) {
	result, refusal := c.Submit(ctx, statement)
	if next := c.Follow(refusal); next != nil {
		return s.submit(next, ctx, statement)
	}
	said, err := registry.ParseAcceptance(statement)
	if err != nil || !errors.Is(refusal, registry.NotFound) {
		return result, refusal
	}

	key := string(said.Iss) + " " + c.Base()
	kept, _ := s.bundles.Load(key)
	bundle, _ := kept.(providerBundle)
	if time.Since(bundle.fetched) > bundleLife {
		home, err := c.Home(ctx, said.Iss)
		if home == c && !errors.Is(err, registry.Unavailable) && !errors.Is(err, registry.Quota) {
			return result, refusal
		}
		if err != nil && home == c {
			return result, err
		}
		if _, bundle.pages, err = home.Bundle(ctx, said.Iss, proof.Query{}, true); err != nil {
			return result, err
		}
		s.bundles.Store(key, providerBundle{bundle.pages, time.Now()})
	}

	return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), bundle.pages)
}
