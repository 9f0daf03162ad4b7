package orgserver

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
)

// OpenAfterKeyIsVerified wraps an OpenAppFunc, so that it runs only once the organisation's verified record lists the server's
// signing key. Until then, requests get status 503.
//
// The wrapper also sets Server.Resolver and counts public requests. A positive requestsPerSecond limits each client address to
// that many requests per second.
//
// Of the AppHooks that the wrapped function returns, only Public, Admin, Run, Close, Checks and Describe are used.
func OpenAfterKeyIsVerified(open OpenAppFunc, requestsPerSecond float64) OpenAppFunc {
	return (&proved{openRole: open, rate: requestsPerSecond}).open
}

type proved struct {
	openRole OpenAppFunc
	rate     float64
	parts    atomic.Pointer[AppHooks] // the application's handlers and hooks; nil until openRole has succeeded
	waiting  atomic.Pointer[error]    // the reason why the application is not open yet
}

func (p *proved) open(_ context.Context, s *Server) (*AppHooks, error) {
	options := s.Registries.Options
	options.Cache = newCache(options.Cache)
	options.Backoff = true
	options.Silence = resolver.DefaultTimeout
	options.Timeout = resolver.GenerousTimeout
	s.resolving = options
	s.Resolver = resolver.New(s.Registries.Trust, options)
	s.traffic = telemetry.NewTransportMetrics(s.Resolver.Stats)
	s.Metrics.MustRegister(s.traffic)

	p.waiting.Store(new(fmt.Errorf("the server %w", readiness.ErrStarting)))
	return &AppHooks{Public: http.HandlerFunc(p.public), Admin: http.HandlerFunc(p.admin), Middleware: p.front(s), Checks: p.checks,
		Run: func(ctx context.Context) error { return p.run(ctx, s) },
		Describe: func(r *server.Addresses) {
			if parts := p.parts.Load(); parts != nil && parts.Describe != nil {
				parts.Describe(r)
			}
		},
		Close: func() error {
			defer s.Resolver.Close()
			if parts := p.parts.Load(); parts != nil {
				return parts.Close()
			}
			return nil
		}}, nil
}

// NewOutageTolerantResolver returns a resolver that shares the cache of s.Resolver. While a registry is unreachable, the new
// resolver serves cached proofs that are at most maxProofAge old. The caller must close the resolver.
func (s *Server) NewOutageTolerantResolver(maxProofAge time.Duration) *resolver.Resolver {
	options := s.resolving
	options.MaxStale = maxProofAge
	r := resolver.New(s.Registries.Trust, options)
	s.traffic.AddSource(r.Stats)
	return r
}

// front returns middleware that counts requests, and rate-limits each client address.
func (p *proved) front(s *Server) func(http.Handler) http.Handler {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_" + s.Name + "_requests_total",
		Help: "Requests to the public address, by status."}, []string{"code"})
	s.Metrics.MustRegister(requests)

	var rates *limit.RateLimiter
	if p.rate > 0 {
		rates = limit.NewRateLimiter(p.rate, max(1, 5*p.rate))
	}

	return func(next http.Handler) http.Handler {
		return promhttp.InstrumentHandlerCounter(requests, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.Clients.WarnIfUntrustedProxy(r, s.Log)
			if wait := rates.Take(s.Clients.Identify(r), 1, time.Now()); wait > 0 {
				w.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
				server.WriteText(w, http.StatusTooManyRequests, "too many requests from this address")
				return
			}
			next.ServeHTTP(w, r)
		}))
	}
}

func (p *proved) public(w http.ResponseWriter, r *http.Request) {
	if parts := p.parts.Load(); parts != nil {
		parts.Public.ServeHTTP(w, r)
		return
	}
	requestlog.SetFailureReason(w, "not ready")
	server.WriteText(w, http.StatusServiceUnavailable, "not ready")
}

func (p *proved) admin(w http.ResponseWriter, r *http.Request) {
	if parts := p.parts.Load(); parts != nil {
		parts.Admin.ServeHTTP(w, r)
		return
	}
	adminrpc.WriteError(w, r, registry.Errorf(registry.Unavailable, "not ready: %v", *p.waiting.Load()))
}

func (p *proved) checks() readiness.CheckList {
	parts := p.parts.Load()
	if parts == nil {
		return readiness.CheckList{readiness.Fail.NewCheck("key", *p.waiting.Load())}
	}
	return append(parts.Checks(), readiness.Fail.NewCheck("key"))
}

// The run method waits until the signing key is verified. It then opens the application, and runs it until ctx is done.
func (p *proved) run(ctx context.Context, s *Server) error {
	for pause := 20 * time.Millisecond; !p.proveKey(ctx, s); pause = min(2*pause, time.Second) {
		if !timeutil.Sleep(ctx, pause) {
			return nil
		}
	}

	parts, err := p.openRole(ctx, s)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // the server was stopped during startup
	case err != nil:
		return err
	}

	p.parts.Store(parts)
	return parts.Run(ctx)
}

// proveKey reports whether the organisation's verified record lists the signing key. If so, it sets s.Signer.KeyID.
func (p *proved) proveKey(ctx context.Context, s *Server) bool {
	by := &s.Signer
	self := resolver.Party(s.Resolver.Find(ctx, string(by.ID), resolver.Query{RecordOnly: true, Fresh: true}))
	var why error = grant.Errorf(grant.KeyGone, "the key in --sign-key is not a current sign key of %s", by.ID)
	if self.Unproved != nil {
		why = self.Unproved
	}

	for _, k := range cmp.Or(self.Record, new(registry.Record)).Keys {
		canSign := k.Key == by.Key.Public().Multikey() && k.Has(registry.UseSign) && k.Retired == nil
		if canSign && cmp.Or(by.KeyID, k.ID) == k.ID {
			by.KeyID = k.ID
			return true
		}
	}
	p.waiting.Store(&why)
	return false
}
