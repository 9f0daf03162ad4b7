package api

import (
	"net/http"
	"strings"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/readiness"
	listener "github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/registry/wire"
)

// health is what /readyz knows about a node or a resolver.
type health struct {
	readiness.Server
	warnings  []string
	separator string // between the warnings in the text form
	err       error  // why the server is not ready
}

// report returns the JSON form of /readyz.
func (h health) report() readiness.Report {
	report := readiness.Report{Ready: h.err == nil, Warnings: h.warnings, Server: h.Server}
	if h.err != nil {
		report.Problem = strings.TrimPrefix(wire.ProblemOf(h.err).Detail, "not ready: ")
	}
	return report
}

// writeHealth answers GET /readyz.
func writeHealth(c *echo.Context, h health) error {
	switch {
	case readiness.Requested(c.Request()):
		setCommonHeaders(c.Response().Header())
		h.report().Write(c.Response())
		return nil
	case h.err != nil:
		return h.err
	case len(h.warnings) > 0:
		return writeText(c, "ok, but "+strings.Join(h.warnings, h.separator)+"\n")
	}
	return writeText(c, "ok\n")
}

// checkHealth returns what /readyz and the home page report.
func (s *Server) checkHealth() health {
	h := s.ready()
	h.Version = s.config.Version
	if s.config.Stopping != nil && s.config.Stopping() {
		h.err = notReady(listener.ErrStopping)
	}
	return h
}

// registerReadiness registers /readyz.
func (s *Server) registerReadiness() {
	probe := func(c *echo.Context) error { return writeHealth(c, s.checkHealth()) }
	rt := s.route([]string{http.MethodGet, http.MethodHead}, wire.PathReady, probe)
	rt.unlimited = true

	// HAProxy probes with OPTIONS by default. So that fails like a GET, unless it is a browser's preflight request.
	preflight := s.preflight(wire.PathReady)
	s.echo.OPTIONS(wire.PathReady, func(c *echo.Context) error {
		if c.Request().Header.Get("Origin") != "" {
			return preflight(c)
		}

		describeRequest(c, rt)
		if err := s.checkHealth().err; err != nil {
			s.reply(c, rt, err)
			return nil
		}
		return preflight(c)
	})
}
