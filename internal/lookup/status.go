package lookup

import (
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/labstack/echo/v5"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the routes about the server itself: /livez, metrics and openapi.yaml.

//go:embed openapi.yaml
var openAPI []byte

// live serves GET /livez. Any response shows that the process is serving requests.
func (s *Resources) live(c *echo.Context) error { return WriteText(c, "ok\n") }

// NewNotReadyError wraps err in an error of kind Unavailable, with the same RetryAfter.
func NewNotReadyError(err error) error {
	unready := &registry.Error{Kind: registry.Unavailable, Detail: "not ready: " + err.Error(), Cause: cause.FromFormatArgs(err)}
	if refusal, ok := errors.AsType[*registry.Error](err); ok {
		unready.RetryAfter = refusal.RetryAfter
	}
	return unready
}

// openAPIs returns the prebuilt responses to GET /openapi.yaml, by content coding.
var openAPIs = sync.OnceValues(func() (map[string]*rendered, error) {
	answers := make(map[string]*rendered)
	for _, coding := range []string{"", "gzip", "zstd"} {
		body := openAPI
		if coding != "" {
			var err error
			if body, err = compressAll(coding, openAPI); err != nil {
				return nil, err
			}
		}
		a := newRendered(http.StatusOK, []string{wire.TypeYAML}, ValueVaryCoding, body, new(view.Record), 0)
		if coding != "" {
			a.coding = []string{coding}
		}
		answers[coding] = a
	}
	return answers, nil
})

// openAPI serves GET /openapi.yaml.
func (s *resolveHandlers) openAPI(c *echo.Context) error {
	answers, err := openAPIs()
	if err != nil {
		return err
	}
	SetCommonHeaders(c.Response().Header())
	return s.send(c, answers[codingOf(c.Request().Header["Accept-Encoding"])], FreshnessHeaders{})
}

// WriteText sends plain text as a response that must not be cached.
func WriteText(c *echo.Context, body string) error {
	if err := CheckPreconditions(c.Request()); err != nil {
		return err
	}
	h := c.Response().Header()
	SetCommonHeaders(h)
	h["Cache-Control"] = ValueNoStore
	return c.String(http.StatusOK, body)
}

// serveMetrics returns the handler for GET /metrics, in the Prometheus format.
func (s *Resources) serveMetrics() echo.HandlerFunc {
	serve := echo.WrapHandler(promhttp.HandlerFor(s.config.Metrics, promhttp.HandlerOpts{}))
	return func(c *echo.Context) error {
		if wait := s.Limits.Scrapes.Take(s.Limits.Identify(c.Request()), 1, time.Now()); wait > 0 {
			s.metrics.limited.WithLabelValues("scrapes").Inc()
			return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.RateLimit,
				Detail: fmt.Sprintf("the metrics were read more than %d times a second from this address: "+
					"the admin socket serves them without a limit", ScrapesPerSecond)}
		}
		if err := CheckPreconditions(c.Request()); err != nil {
			return err
		}

		c.Response().Header()["Cache-Control"] = ValueNoStore
		return serve(c)
	}
}
