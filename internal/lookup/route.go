package lookup

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// Route is a registered handler, with its path, methods and limits.
type Route struct {
	name    string // the path's pattern, for metrics and log lines; it never holds an identifier
	methods []string
	handle  echo.HandlerFunc
	cost    cost
	metrics *routeMetrics
	// Vary is the Vary header of error responses, which must match that of the route's successful responses. It may be nil.
	Vary      []string
	unlimited bool // exempt from the rate limit and the memory budget, for monitoring
}

// AddRoute registers a handler for path. It wraps the handler once, instead of using middleware, because Echo rebuilds its
// middleware chain for every request.
func (s *Server) AddRoute(methods []string, path string, handle echo.HandlerFunc) *Route {
	r := &Route{name: path, methods: methods, handle: handle, cost: requestCost, metrics: s.metrics.route(path)}
	s.routes = append(s.routes, r)
	wrapped := s.wrap(r)
	for _, m := range methods {
		s.Echo.Add(m, path, wrapped)
	}
	s.Echo.Add(http.MethodOptions, path, s.preflight(path))
	return r
}

// wrap adds the common request handling to a route's handler: limits, error responses and metrics.
func (s *Server) wrap(rt *Route) echo.HandlerFunc {
	return func(c *echo.Context) error {
		start := time.Now()
		describeRequest(c, rt)

		err := s.runLimited(c, rt)
		if err != nil {
			s.reply(c, rt, err)
		}

		status := ResponseOf(c).Status
		if status == http.StatusOK {
			rt.metrics.ok.Inc()
		} else {
			s.metrics.requests.WithLabelValues(rt.name, strconv.Itoa(status)).Inc()
		}
		rt.metrics.seconds.Observe(time.Since(start).Seconds())
		return nil
	}
}

// ResponseOf returns the *echo.Response that wraps the connection's writer. The type assertion is safe because none of our
// handlers replaces the response.
func ResponseOf(c *echo.Context) *echo.Response { return c.Response().(*echo.Response) }

// describeRequest gives package requestlog the route's name, and tells it whether the request is expected to be slow.
func describeRequest(c *echo.Context, rt *Route) {
	w := ResponseOf(c).ResponseWriter
	requestlog.SetRoute(w, rt.name)
	if c.Request().Header[httpheader.RequestIDHeader] != nil {
		requestlog.ID(w) // echo the client's request ID, or replace it if it is invalid
	}

	query := c.Request().URL.RawQuery
	if strings.Contains(query, wire.ParamSealed+"=true") || strings.Contains(query, wire.ParamMinIndex+"=") {
		requestlog.SuppressSlowRequestLog(w)
	}
}

// runLimited runs the handler, unless the client exceeds a limit. A panic becomes an internal error.
func (s *Server) runLimited(c *echo.Context, rt *Route) (err error) {
	defer recoverAsError(&err)
	if rt.unlimited {
		return rt.handle(c)
	}

	from := s.Limits.Identify(c.Request())
	if !from.Exempt { // clients on this machine are usually exempt from the limits per address
		s.Limits.WarnIfUntrustedProxy(c.Request(), s.Log)
	}
	if err := s.Limits.request(from, rt.cost.requests); err != nil {
		s.metrics.limited.WithLabelValues("requests").Inc()
		return err
	}

	// Reserve the request's memory in the budget that all requests in flight share.
	if c.Request().ContentLength != 0 {
		return s.withBody(c, rt, from)
	}
	if err := s.Limits.Memory.Acquire(from, rt.cost.bytes); err != nil {
		return err
	}
	defer s.Limits.Memory.Release(from, rt.cost.bytes)
	return rt.handle(c)
}

// announcedKey is the key in a request's context for the memory reservation (*limit.Reservation) that withBody makes. ReadBody
// enlarges that reservation when the body has arrived.
const announcedKey = "announced"

// withBody handles a request that has a body. Until the body has arrived, the request reserves only PendingBodyBytes. If it
// reserved the full RequestBytes, clients could exhaust the memory budget by announcing bodies and never sending them.
func (s *Server) withBody(c *echo.Context, rt *Route, from limit.ClientSource) error {
	h := &limit.Reservation{Budget: s.Limits.Memory, From: from}
	if err := h.Resize(PendingBodyBytes); err != nil {
		return err
	}
	defer h.Release()
	c.Set(announcedKey, h)
	return rt.handle(c)
}

// preflight handles CORS preflight requests. Every origin may read. Every origin may also write, because a write is authorised
// only by the signature in its body, and never by a cookie.
func (s *Server) preflight(path string) echo.HandlerFunc {
	return func(c *echo.Context) error {
		var methods []string
		for _, r := range s.routes {
			if r.name == path {
				methods = append(methods, r.methods...)
			}
		}
		slices.Sort(methods)

		h := c.Response().Header()
		h.Set("Allow", strings.Join(append(methods, http.MethodOptions), ", "))
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Access-Control-Allow-Methods", strings.Join(methods, ", "))
		h.Set("Access-Control-Allow-Headers",
			"Accept, Content-Type, If-Match, If-None-Match, "+wire.HeaderLastEventID+", "+wire.HeaderRequestID+", "+wire.HeaderKnownSize)
		h.Set("Access-Control-Max-Age", "86400")
		// Browsers cache the preflight despite no-store, because they follow Access-Control-Max-Age.
		h["Cache-Control"] = ValueNoStore
		return c.NoContent(http.StatusNoContent)
	}
}

// Header values that all responses share. Nothing may modify them, or append to them.
var (
	valueAnyOrigin = []string{"*"}
	valueExposed   = []string{"Date, Dcann-Growth, Dcann-Index, Dcann-Sealed, Dcann-Staleness, Etag, Retry-After, X-Request-Id"}
	valueNoSniff   = []string{"nosniff"}
	ValueNoStore   = []string{"no-store"}
	// Caches must revalidate each time, because every record may change, and a revocation must be visible everywhere within a
	// second. The ETag makes revalidation cheap.
	valueRevalidate = []string{"public, no-cache"}
	ValueJSON       = []string{wire.TypeJSON}
	ValueNDJSON     = []string{wire.TypeNDJSON}
)

// SetCommonHeaders sets the headers that nearly all responses have. The hot path, resolveHandlers.send, sets these headers
// itself, and omits "nosniff".
func SetCommonHeaders(h http.Header) {
	h["Access-Control-Allow-Origin"] = valueAnyOrigin
	h["Access-Control-Expose-Headers"] = valueExposed
	h["X-Content-Type-Options"] = valueNoSniff
}

// WriteJSON sends v, a response type from package wire, and marks the response as not cacheable.
func WriteJSON(c *echo.Context, status int, v any) error {
	body, err := wire.Encode(v)
	if err != nil {
		return err
	}
	if err := CheckPreconditions(c.Request()); err != nil {
		return err
	}

	h := c.Response().Header()
	SetCommonHeaders(h)
	h["Content-Type"] = ValueJSON
	h["Cache-Control"] = ValueNoStore
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	c.Response().WriteHeader(status)
	_, _ = c.Response().Write(body) // an error means that the client has disconnected
	return nil
}

// notFound returns the error for a path that has no route.
func notFound(c *echo.Context) error {
	detail := "no such path: /openapi.yaml lists them"
	if path := c.Request().URL.Path; path == "/health" || path == "/healthz" {
		detail += "; the health check is " + wire.PathReady
	}
	return NewRouteNotFoundError(detail)
}
