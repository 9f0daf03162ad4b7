package api

import (
	"cmp"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/labstack/echo/v5"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the routes about the server itself: the registry's description, health checks, metrics and openapi.yaml.

//go:embed openapi.yaml
var openAPI []byte

// statusHandlers describe the registry, its copy of the root zone (the signed list of all countries), and whether this node is
// ready.
type statusHandlers struct{ *localState }

// registry answers GET /.well-known/dcann-registry with the registry's country, keys, policy (its signed settings) and limits.
func (s statusHandlers) registry(c *echo.Context) error {
	if _, err := query(c.Request()); err != nil {
		return err
	}
	p := s.state.Policy()
	if p == nil {
		return s.noPolicy()
	}
	withheld, err := s.withheld()
	if err != nil {
		return err
	}

	s.asOf().put(c.Response().Header())
	restorePending := s.restorePending() // read first, so that "false" never accompanies the log that has ended
	var timeline *wire.Timeline
	if i := s.state.Timelines().Present(); i.Epoch > 0 {
		timeline = &wire.Timeline{Epoch: i.Epoch, Name: hex.EncodeToString(i.Name[:]), Position: i.Position}
	}

	var witnesses string
	if s.config.Witnesses != nil {
		if trust := s.config.Witnesses(p.Country); trust != nil {
			witnesses = trust.QuorumLines()
		}
	}

	var nextKey string
	if s.config.NextCheckpointKey != nil {
		nextKey = s.config.NextCheckpointKey()
	}

	published := cmp.Or(s.state.Log().Published(), new(state.Publication))
	return writeJSON(c, http.StatusOK, wire.Registry{
		LogOrigin: published.Origin, CheckpointKey: published.Key, FormerCheckpoints: s.state.Log().Former(),
		Timeline: timeline, Federated: s.state.Federated(), RestorePending: restorePending, NextCheckpointKey: nextKey,
		Country: p.Country, Version: s.config.Version, Contact: s.config.Contact,
		AccreditationKeys: texts(p.Accreditation), ServiceKeys: texts(p.Service),
		Policy: *p, Withheld: withheld, Witnesses: witnesses,
		Limits: wire.Limits{
			OperationBytes: wire.MaxOperation, StatementBytes: wire.MaxStatement,
			ResolveIDs: wire.MaxResolve, ResolveBytes: wire.MaxResolveBytes,
			BatchOperations: wire.MaxBatch, BatchBytes: wire.MaxBatchBytes, Page: wire.MaxPage,
			RequestsPerSecond: max(s.config.RequestsPerSecond, 0), CreationsPerHour: max(s.config.CreationsPerHour, 0),
			StreamsAtATime: wire.MaxStreamsPerAddress, BatchesAtATime: wire.MaxBatchesPerAddress,
			ResolvesAtATime: wire.MaxResolvesPerAddress,
		},
	})
}

// restorePending returns nil if the node cannot tell.
func (s statusHandlers) restorePending() *bool {
	if s.config.RestorePending == nil {
		return nil
	}

	pending, err := s.config.RestorePending()
	if err != nil {
		return nil
	}
	return &pending
}

func texts(keys []jws.Multikey) []string {
	list := make([]string, len(keys))
	for i, k := range keys {
		list[i] = string(k)
	}
	return list
}

// live answers GET /livez. Any answer means that this process serves requests.
func (s *sharedState) live(c *echo.Context) error { return writeText(c, "ok\n") }

// notReady wraps a cause in an error of kind Unavailable, and keeps its RetryAfter.
func notReady(why error) error {
	unready := &registry.Error{Kind: registry.Unavailable, Detail: "not ready: " + why.Error(), Cause: cause.Among(why)}
	if refusal, ok := errors.AsType[*registry.Error](why); ok {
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
		a := newRendered(http.StatusOK, []string{wire.TypeYAML}, valueVaryCoding, body, new(state.View), 0)
		if coding != "" {
			a.coding = []string{coding}
		}
		answers[coding] = a
	}
	return answers, nil
})

// openAPI answers GET /openapi.yaml.
func (s *resolveHandlers) openAPI(c *echo.Context) error {
	answers, err := openAPIs()
	if err != nil {
		return err
	}
	setCommonHeaders(c.Response().Header())
	return s.send(c, answers[codingOf(c.Request().Header["Accept-Encoding"])], asOf{})
}

func writeText(c *echo.Context, body string) error {
	if err := checkPreconditions(c.Request()); err != nil {
		return err
	}
	h := c.Response().Header()
	setCommonHeaders(h)
	h["Cache-Control"] = valueNoStore
	return c.String(http.StatusOK, body)
}

// serveMetrics answers GET /metrics in the format of Prometheus.
func (s *sharedState) serveMetrics() echo.HandlerFunc {
	serve := echo.WrapHandler(promhttp.HandlerFor(s.config.Metrics, promhttp.HandlerOpts{}))
	return func(c *echo.Context) error {
		if wait := s.limits.scrapes.Take(s.limits.Source(c.Request()), 1, time.Now()); wait > 0 {
			s.metrics.limited.WithLabelValues("scrapes").Inc()
			return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.RateLimit,
				Detail: fmt.Sprintf("the metrics were read more than %d times a second from this address: "+
					"the operator's listener serves them without a limit", scrapesPerSecond)}
		}
		if err := checkPreconditions(c.Request()); err != nil {
			return err
		}

		c.Response().Header()["Cache-Control"] = valueNoStore
		return serve(c)
	}
}
