package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file lets other packages, such as the explorer, add routes to a Server.

// Handle adds a route for GET and HEAD, with the limits and metrics of all routes. A path that ends in * matches by prefix.
// An error of handle is sent as a problem document. Call Handle before the first request.
func (s *Server) Handle(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle)
}

// HandleFiles is Handle for small files that are in memory anyway. A web page consists of many of them, so each counts
// as a twentieth of a request.
func (s *Server) HandleFiles(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle).cost = fileCost
}

func (s *Server) customRoute(path string, handle func(http.ResponseWriter, *http.Request) error) *route {
	return s.route([]string{http.MethodGet, http.MethodHead}, path, func(c *echo.Context) error {
		c.Response().Header()["Cache-Control"] = valueNoStore // unless handle sets another
		return handle(c.Response(), c.Request())
	})
}

// Find looks up and verifies a record for a handler that was added with Handle. fresh bypasses the resolver's cache. The
// resolver's deadline and the client's rate limit apply. A deactivated or erased record is a result, not an error. Find works
// only on a Server from NewResolver.
func (s *Server) Find(r *http.Request, id registry.ID, fresh bool) (*resolver.Result, error) {
	p, ok := s.resolves.records.(*resolverRecords)
	if !ok {
		return nil, errors.New("this server is a registry node: only a resolver can look up records and verify their proofs")
	}

	ctx, cancel := context.WithTimeout(r.Context(), p.Deadline)
	defer cancel()
	query := p.query(r, lookup{id: id, fresh: fresh}, nil)
	query.RecordOnly = true
	found, err := p.Resolver.Find(ctx, string(id), query)
	if e, failed := errors.AsType[*resolver.Error](err); failed && e.Kind == resolver.Gone {
		return e.Result, nil
	}
	return found, resolverRefusal(id, err)
}
