package api

import (
	"net/http"

	"github.com/labstack/echo/v4"

	listener "github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry/wire"
)

// registerReadiness registers /readyz. ready answers a GET, or returns why the server is not ready.
func (s *Server) registerReadiness(ready echo.HandlerFunc) {
	probe := func(c echo.Context) error {
		if s.config.Stopping != nil && s.config.Stopping() {
			return notReady(listener.ErrStopping)
		}
		return ready(c)
	}
	rt := s.route([]string{http.MethodGet, http.MethodHead}, wire.PathReady, probe)
	rt.unlimited = true

	// HAProxy probes with OPTIONS by default. So that fails like a GET, unless it is a browser's preflight request.
	preflight := s.preflight(wire.PathReady)
	s.echo.OPTIONS(wire.PathReady, func(c echo.Context) error {
		if c.Request().Header.Get("Origin") != "" {
			return preflight(c)
		}

		get := &http.Request{Method: http.MethodGet, URL: c.Request().URL}
		if err := probe(s.echo.NewContext(get, discardedResponse{})); err != nil {
			s.reply(c, rt, err)
			return nil
		}
		return preflight(c)
	})
}

// discardedResponse is an http.ResponseWriter that sends nothing.
type discardedResponse http.Header

func (d discardedResponse) Header() http.Header       { return http.Header(d) }
func (discardedResponse) WriteHeader(int)             {}
func (discardedResponse) Write(b []byte) (int, error) { return len(b), nil }
