package client

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// maxEndpoints limits how many nodes of another country the client tries.
const maxEndpoints = 16

// Follow returns a client for the country that a Misdirected error refers to. It returns nil if the error has another kind, if
// the error lists no usable endpoints, or if Options.Abroad is not set.
func (c *Client) Follow(misdirectedErr error) *Client {
	e, ok := errors.AsType[*registry.Error](misdirectedErr)
	if !ok || e.Kind != registry.Misdirected {
		return nil
	}
	if c.options.Abroad == nil || c.hops > registry.MaxMoves {
		return nil
	}

	o := c.options
	o.Transport = o.Abroad
	next, _ := New(strings.Join(e.Endpoints[:min(len(e.Endpoints), maxEndpoints)], ","), o)
	if next != nil {
		next.hops = c.hops + 1
	}
	return next
}

// Home returns a client for the registry that currently holds a record: c itself, or a client found through Follow. The error's
// kind is Misdirected if no such registry is found, for example while a passport is moving between two countries.
func (c *Client) Home(ctx context.Context, recordID registry.ID) (*Client, error) {
	_, err := c.History(ctx, recordID, nil, 1)
	if next := c.Follow(err); next != nil {
		return next.Home(ctx, recordID)
	}
	if errors.Is(err, registry.Gone) {
		err = nil
	}
	return c, err
}

// followReferral takes one line of a batch response. If the line refers the client to another country, it returns the result from
// that country's registry. Otherwise it returns the line unchanged.
func (c *Client) followReferral(ctx context.Context, l wire.ResolveLine) wire.ResolveLine {
	var next *Client
	switch {
	case l.Problem != nil:
		next = c.Follow(l.Problem.Err())
	case l.Record != nil && l.Record.Status == registry.Moved && c.options.Abroad != nil:
		next = c
	}
	if next == nil {
		return l
	}

	record, err := next.Record(ctx, registry.ID(l.ID))
	if err != nil {
		p := wire.ProblemOf(err)
		return wire.ResolveLine{ID: l.ID, Status: p.Status, Problem: &p}
	}
	return wire.ResolveLine{ID: l.ID, Status: http.StatusOK, Record: &record}
}

// SubmitWith submits a statement together with another country's bundle, which the registry needs to verify the statement.
// apiPath is wire.PathAcceptances, wire.PathArrivals or wire.PathDepartures. foreignBundle is the text that Bundle returns.
// SubmitWith returns the same errors as Submit.
func (c *Client) SubmitWith(ctx context.Context, apiPath, statement string, foreignBundle []byte) (Result, error) {
	return c.submit(ctx, post(apiPath, wire.TypeJSON, proof.Attach(statement, foreignBundle)))
}
