package lookup

import (
	"net/http"
	"sync"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// Server serves the HTTP API of a node or a resolver. It dispatches requests to handlers (route.go), and renders the errors that
// they return (errors.go). A Server is safe for concurrent use once its routes are registered.
type Server struct {
	*Resources
	Echo *echo.Echo // add handlers with AddRoute, which applies the limits

	options  Options
	handler  http.Handler // wraps the Echo field, and adds request IDs
	routes   []*Route
	resolves *resolveHandlers
	// unreadyLines limits the "not ready" log lines, because monitors probe several times a second.
	unreadyLines *limit.RateLimiter
	closing      sync.Once
}

// Options holds the Server options that only a node sets. A resolver uses the zero value.
type Options struct {
	// CacheIdleTime is how long a cached response is kept without being requested. If it is 0, responses are kept as long as
	// there is room.
	CacheIdleTime time.Duration

	// Staleness returns the age of the server's data, for /readyz. It may be nil.
	Staleness func() (age time.Duration, known bool)

	// RetryStream, if not nil, can replace a problem document with an event stream that is sent with status 200. If the callback
	// returns nil, the problem document is sent.
	RetryStream func(*http.Request, wire.Problem) []byte

	// LogUnanswered makes the server log a 502 or 503 with its error. A resolver must not set it, because a resolver's errors
	// contain DIDs.
	LogUnanswered bool

	// IsRoutine reports whether a 502 or 503 error is expected, and so is logged at level Info. It may be nil.
	IsRoutine func(error) bool
}

// NewServer returns a server with the routes that nodes and resolvers share. It opens no files and no ports.
func NewServer(resources *Resources, recordSource RecordSource, options Options) (*Server, error) {
	cache, err := newCache(resources.config.CacheBytes, options.CacheIdleTime)
	if err != nil {
		return nil, err
	}

	s := &Server{
		Resources: resources, Echo: echo.New(), options: options, unreadyLines: limit.NewRateLimiter(1.0/60, 1),
		resolves: &resolveHandlers{Resources: resources, records: recordSource, cache: cache},
	}
	s.Echo.Logger = resources.Log
	s.Echo.HTTPErrorHandler = s.fail
	s.handler = requestlog.Handler(s.Echo, resources.Log)
	s.registerReads()
	go resources.Throttle.watch()
	return s, nil
}

// Handler returns the handler for all routes.
func (s *Server) Handler() http.Handler { return s.handler }

// Close ends the event streams, so that a shutdown need not wait for them. The server keeps serving other requests.
func (s *Server) Close() {
	s.closing.Do(func() {
		close(s.Closed)
		s.resolves.cache.close()
	})
}

// registerReads registers the routes that nodes and resolvers share. Every GET route also accepts HEAD.
func (s *Server) registerReads() {
	get := []string{http.MethodGet, http.MethodHead}
	post := []string{http.MethodPost}

	s.AddRoute(get, wire.PathIdentifiers+"*", s.resolves.identifier).Vary = valueVaryAccept
	s.AddRoute(get, wire.PathIdentifiers[:len(wire.PathIdentifiers)-1], s.resolves.identifierMissing).Vary = valueVaryAccept
	s.AddRoute(post, wire.PathIdentifiers+"*", s.resolves.postIdentifier).Vary = valueVaryAccept
	s.AddRoute(get, wire.PathRecords+":did", s.resolves.record)
	s.AddRoute(get, wire.PathRecords+":did"+wire.SuffixJWKS, s.resolves.jwks)
	s.AddRoute(post, wire.PathResolve, batchResolver{s.resolves, AsNDJSON}.resolveBatch).Vary = ValueVaryCoding
	s.AddRoute(post, wire.PathResolve+wire.SuffixJSON, batchResolver{s.resolves, AsPlainJSON}.resolveBatch).Vary = ValueVaryCoding

	s.AddRoute(get, wire.PathOpenAPI, s.resolves.openAPI).Vary = ValueVaryCoding
	s.AddRoute(get, wire.PathTerms, s.resolves.static("text/html; charset=utf-8", termsPage))
	s.AddRoute(get, wire.PathContext, s.resolves.static(wire.TypeJSONLD, []byte(contextFile)))
	s.AddRoute(get, wire.PathLive, s.live).unlimited = true
	s.registerReadiness()
	metrics := s.AddRoute(get, wire.PathMetrics, s.serveMetrics())
	metrics.unlimited = true
	metrics.Vary = ValueVaryAcceptAndCoding
}
