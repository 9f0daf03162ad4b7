package client

import (
	"context"

	"github.com/dcann/dcann/registry/wire"
)

// PostStatus sends a status statement, as a compact JWS.
//
// Deprecated: Use [Client.Submit].
func (c *Client) PostStatus(ctx context.Context, statement string) (Result, error) {
	return c.submit(ctx, post(wire.PathStatuses, wire.TypeStatement, []byte(statement)))
}

// PostAcceptance sends a provider's acceptance or withdrawal, as a compact JWS.
//
// Deprecated: Use [Client.Submit].
func (c *Client) PostAcceptance(ctx context.Context, statement string) (Result, error) {
	return c.submit(ctx, post(wire.PathAcceptances, wire.TypeStatement, []byte(statement)))
}
