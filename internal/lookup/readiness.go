package lookup

import (
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry/wire"
)

// The method report builds the readiness report for /readyz and the home page.
func (s *Server) report(checks readiness.CheckList) readiness.Report {
	server := readiness.ServerInfo{Version: s.config.Version}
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

// ready serves GET /readyz. It reports a failure as a problem document, unless the client has requested the JSON report.
func (s *Server) ready(c *echo.Context) error {
	checks := s.config.Checks()
	if !readiness.WantsJSON(c.Request()) {
		if err := checks.Err(); err != nil {
			return NewNotReadyError(err)
		}
		if err := CheckPreconditions(c.Request()); err != nil {
			return err
		}
	}
	SetCommonHeaders(c.Response().Header())
	s.report(checks).Write(c.Response(), c.Request(), readiness.Public)
	return nil
}

func (s *Server) registerReadiness() {
	rt := s.AddRoute([]string{http.MethodGet, http.MethodHead}, wire.PathReady, s.ready)
	rt.unlimited = true

	// HAProxy probes with OPTIONS by default, so OPTIONS must fail like GET when the server is not ready. A browser's preflight
	// request is exempt.
	preflight := s.preflight(wire.PathReady)
	s.Echo.OPTIONS(wire.PathReady, func(c *echo.Context) error {
		if c.Request().Header.Get("Origin") != "" {
			return preflight(c)
		}

		describeRequest(c, rt)
		if err := s.config.Checks().Err(); err != nil {
			s.reply(c, rt, NewNotReadyError(err))
			return nil
		}
		return preflight(c)
	})
}
