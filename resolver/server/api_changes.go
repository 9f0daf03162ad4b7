package server

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// The method changes handles GET /v1/changes, the change feed. A request is a long poll for changes in the logs of the followed
// countries.
func (p *resolverRecords) changes(c *echo.Context) error {
	r := c.Request()
	q, err := lookup.ParseQuery(r, wire.ParamAfter, wire.ParamWait)
	if err != nil {
		return err
	}
	after, err := changesCursor(q)
	if err != nil {
		return err
	}
	waits, err := lookup.ParseBool(q, wire.ParamWait, true)
	if err != nil {
		return err
	}
	if !p.FollowsLogs {
		return lookup.NewRouteNotFoundError("this resolver follows no country, so it knows no changes: " +
			"run a resolver with --follow all, or with a list of countries")
	}

	limits := p.resources.Limits
	from := limits.Identify(r)
	if err := limits.Streams.Acquire(from, 1); err != nil {
		return err
	}
	defer limits.Streams.Release(from, 1)

	var wait time.Duration
	if waits && r.Method != http.MethodHead {
		wait = wire.MaxWait
		requestlog.SuppressSlowRequestLog(lookup.ResponseOf(c).ResponseWriter)
	}
	waiting, endWait := p.untilClosed(r.Context(), wait)
	cursor := *cmp.Or(after, new(resolver.Cursor))
	p.Resolver.AwaitChanges(waiting, cursor)
	endWait()

	// ServePage lets only a few requests build their pages at a time.
	return p.resources.ServePage(c, lookup.FreshnessHeaders{}, lookup.NoEntryLimit, func(ctx context.Context, out *lookup.ThrottledPage) error {
		changes, _ := p.Resolver.Changes(waiting, cursor)                      // does not block, since the wait has ended
		limits.ChargeForExtraWork(from, len(changes.Changed)/wire.ResolveCost) // a long page counts as several requests in the rate limit
		out.Body = lookup.AppendJSON(nil, changes)
		return out.PauseIfOverloaded(ctx)
	})
}

// untilClosed returns a context that ends after the timeout, or when the server is closed.
func (p *resolverRecords) untilClosed(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(parent, timeout)
	go func() {
		select {
		case <-p.resources.Closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// changesCursor parses the query parameter "after". It returns nil if the parameter is absent. The error's kind is Invalid.
func changesCursor(q url.Values) (*resolver.Cursor, error) {
	if !q.Has(wire.ParamAfter) {
		return nil, nil
	}
	cursor, err := resolver.ParseCursor(q.Get(wire.ParamAfter))
	if err != nil {
		return nil, lookup.InvalidRequestf("%s: %v", wire.ParamAfter, err)
	}
	return &cursor, nil
}
