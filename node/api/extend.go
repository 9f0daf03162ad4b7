package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// Handle adds a route for GET and HEAD, with the limits and metrics of all routes. A path that ends in * covers all
// that begin so. An error of handle is answered with a problem document. Call it before the first request.
func (s *Server) Handle(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.route([]string{http.MethodGet, http.MethodHead}, path, func(c echo.Context) error { return handle(c.Response(), c.Request()) })
}

// Find proves a record for a handler of Handle, within the deadline and the limits of its client. A record that is
// gone is a result, not an error. Only the Server of NewResolver can do that.
func (s *Server) Find(r *http.Request, id registry.ID, fresh bool) (*resolver.Result, error) {
	p, ok := s.resolves.records.(*provedRecords)
	if !ok {
		return nil, errors.New("this server is a registry node: only a resolver can look up records and verify their proofs")
	}
	ctx, cancel := context.WithTimeout(r.Context(), p.Deadline)
	defer cancel()
	query := p.query(r, wanted{fresh: fresh}, nil)
	query.RecordOnly = true
	found, err := p.Resolver.Find(ctx, string(id), query)
	if e, failed := errors.AsType[*resolver.Error](err); failed && e.Kind == resolver.Gone {
		return e.Result, nil
	}
	return found, resolverRefusal(id, err)
}
