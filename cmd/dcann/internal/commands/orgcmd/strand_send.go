package orgcmd

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// acceptanceSender sends statements to the registries of their passports. It is safe for concurrent use.
type acceptanceSender struct{ client.AcceptanceSender }

// The method submit sends a statement. If the provider is unknown to the registry, it also sends the provider's bundle.
func (s *acceptanceSender) submit(c *client.Client, ctx context.Context, statement []byte) (client.Result, error) {
	said, err := registry.ParseAcceptance(statement)
	if err != nil {
		return client.Result{}, err
	}

	result, err := s.Submit(ctx, c, said.Iss, statement, func(ctx context.Context) ([]byte, error) {
		return foreignBundle(ctx, c, said.Iss)
	})
	if next := c.Follow(err); next != nil {
		return s.submit(next, ctx, statement)
	}
	return result, err
}

// foreignBundle fetches the bundle of a provider that is registered in another country. The result is empty if c gives no
// referral for the provider.
func foreignBundle(ctx context.Context, c *client.Client, provider registry.ID) ([]byte, error) {
	home, err := c.Home(ctx, provider)
	if home != c {
		_, pages, err := home.Bundle(ctx, provider, proof.Query{}, true)
		return pages, err
	}

	if errors.Is(err, registry.Unavailable) || errors.Is(err, registry.Quota) {
		return nil, err
	}
	return []byte{}, nil
}
