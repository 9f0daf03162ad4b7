package lookup

import (
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry/wire"
)

// report returns what /readyz and the home page say.
func (s *Server) report(checks readiness.List) readiness.Report {
	server := readiness.Server{Version: s.config.Version}
	if s.config.Role != nil {
		server.Role = s.config.Role()
	}
	if s.options.Staleness != nil {
		if age, known := s.options.Staleness(); known {
			server.LagSeconds = new(float64(age.Milliseconds()) / 1000)
		}
	}
	return checks.Report(server)
}

// ready answers GET /readyz. A failure is a problem document like any other error, unless the request asks for the JSON form.
func (s *Server) ready(c *echo.Context) error {
	checks := s.config.Checks()
	if !readiness.Requested(c.Request()) {
		if err := checks.Err(); err != nil {
			return NotReady(err)
		}
		if err := CheckPreconditions(c.Request()); err != nil {
			return err
		}
	}
	SetCommonHeaders(c.Response().Header())
	s.report(checks).Write(c.Response(), c.Request(), readiness.Public)
	return nil
}

// registerReadiness registers /readyz.
func (s *Server) registerReadiness() {
	rt := s.Route([]string{http.MethodGet, http.MethodHead}, wire.PathReady, s.ready)
	rt.unlimited = true

	// HAProxy probes with OPTIONS by default. So that fails like a GET, unless it is a browser's preflight request.
	preflight := s.preflight(wire.PathReady)
	s.Echo.OPTIONS(wire.PathReady, func(c *echo.Context) error {
		if c.Request().Header.Get("Origin") != "" {
			return preflight(c)
		}

		describeRequest(c, rt)
		if err := s.config.Checks().Err(); err != nil {
			s.reply(c, rt, NotReady(err))
			return nil
		}
		return preflight(c)
	})
}
