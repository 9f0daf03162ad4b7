package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// changes answers GET /v1/changes, a long poll for what the logs of the followed countries show.
func (p *resolverRecords) changes(c *echo.Context) error {
	r := c.Request()
	q, err := query(r, wire.ParamAfter, wire.ParamWait)
	if err != nil {
		return err
	}
	after, err := p.changesCursor(q)
	if err != nil {
		return err
	}
	waits, err := parseBool(q, wire.ParamWait, true)
	if err != nil {
		return err
	}
	if !p.Follows {
		return &httpError{problem: wire.BlankProblem(http.StatusNotFound, "this resolver follows no country, so it knows no changes: "+
			"run a resolver with --follow all, or with a list of countries")}
	}

	limits := p.sharedState.limits
	from := limits.Source(r)
	if err := limits.streams.Take(from, 1); err != nil {
		return err
	}
	defer limits.streams.Give(from, 1)

	var wait time.Duration
	if waits && r.Method != http.MethodHead {
		wait = wire.MaxWait
		requestlog.ExpectSlow(responseOf(c).ResponseWriter)
	}
	ctx, cancel := p.untilClosed(r.Context(), wait)
	defer cancel()

	changes, _ := p.Resolver.Changes(ctx, *cmp.Or(after, new(resolver.Cursor)))
	limits.charge(from, len(changes.Changed)/wire.ResolveCost) // a long page counts as several requests in the rate limit
	return p.sharedState.page(c, asOf{}, noEntryLimit, func(ctx context.Context, out *page) error {
		out.body = appendJSON(nil, changes)
		return out.checkIn(ctx)
	})
}

// changesNeedResolver answers GET /v1/changes at a node, whose own word would not show that a list is complete.
func changesNeedResolver(*echo.Context) error {
	return &httpError{problem: wire.BlankProblem(http.StatusNotFound, "only a resolver lists verified changes: "+
		"run dcann resolver --follow all, or read this node's unverified "+wire.PathEvents)}
}

// untilClosed returns a context that ends after the timeout, or when the server is closed.
func (p *resolverRecords) untilClosed(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(parent, timeout)
	go func() {
		select {
		case <-p.sharedState.closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// changesCursor implements recordSource.
func (*resolverRecords) changesCursor(q url.Values) (*resolver.Cursor, error) {
	if !q.Has(wire.ParamAfter) {
		return nil, nil
	}
	cursor, err := resolver.ParseCursor(q.Get(wire.ParamAfter))
	if err != nil {
		return nil, invalid("%s: %v", wire.ParamAfter, err)
	}
	return &cursor, nil
}
