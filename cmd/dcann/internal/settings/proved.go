package settings

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
)

// Proved wraps the role of an organisation's server. It opens the role only once the organisation's proved record lists
// the key, and answers 503 until then. It gives the role a resolver, and limits and counts the public requests. Of the
// role's Parts it uses Public, Admin, Run, Close, Checks (required) and Describe.
// The errors of Load are usage errors.
func Proved(role Role) Role { return &proved{Role: role} }

// Unwrap returns the role that Proved has wrapped.
func Unwrap(role Role) Role { return role.(*proved).Role }

type proved struct {
	Role
	rate    float64
	parts   atomic.Pointer[Parts] // nil until the role is open
	waiting atomic.Pointer[error] // why it is not
}

func (p *proved) Add(s *Settings) {
	s.Flags.Float64Var(&p.rate, "requests-per-second", 20, "rate limit per client address, or never to disable")
	program.AllowNever(s.Flags, "-1", "requests-per-second")
	p.Role.Add(s)
}

func (p *proved) Check(s *Settings) error {
	if p.rate == 0 || math.IsNaN(p.rate) || math.IsInf(p.rate, 1) {
		return program.Usagef("the setting 'requests-per-second' is %v: expected a number above 0, or never for no limit", p.rate)
	}
	return p.Role.Check(s)
}

func (p *proved) Forecast(s *Settings) []string {
	if role, ok := p.Role.(Forecaster); ok {
		return role.Forecast(s)
	}
	return nil
}

func (p *proved) Load(s *Settings) error {
	if err := p.Role.Load(s); err != nil {
		return program.Usage(err)
	}
	return nil
}

func (p *proved) Open(_ context.Context, env *Env) (*Parts, error) {
	if err := env.OpenRegistries(); err != nil {
		return nil, err
	}
	options := env.Registries.Options
	options.Cache = newCache(options.Cache)
	options.Backoff = true
	options.Silence = resolver.DefaultTimeout
	options.Timeout = resolver.GenerousTimeout
	env.resolving = options
	env.Resolver = resolver.New(env.Registries.Trust, options)
	env.traffic = telemetry.NewTransportMetrics(env.Resolver.Stats)
	env.Metrics.MustRegister(env.traffic)

	p.waiting.Store(new(fmt.Errorf("the server %w", readiness.ErrStarting)))
	return &Parts{Public: http.HandlerFunc(p.public), Admin: http.HandlerFunc(p.admin), Front: p.front(env), Checks: p.checks,
		Run: func(ctx context.Context) error { return p.run(ctx, env) },
		Describe: func(r *Readiness) {
			if parts := p.parts.Load(); parts != nil && parts.Describe != nil {
				parts.Describe(r)
			}
		},
		Close: func() error {
			defer env.Resolver.Close()
			if parts := p.parts.Load(); parts != nil && parts.Close != nil {
				return parts.Close()
			}
			return nil
		}}, nil
}

// NewOutageResolver returns a resolver that shares the cache of env.Resolver. While a registry is unreachable, it answers with
// proofs of up to this age. The caller closes it.
func (env *Env) NewOutageResolver(maxStale time.Duration) *resolver.Resolver {
	options := env.resolving
	options.MaxStale = maxStale
	r := resolver.New(env.Registries.Trust, options)
	env.traffic.Add(r.Stats)
	return r
}

// front returns a wrapper that counts requests, and limits those of each address.
func (p *proved) front(env *Env) func(http.Handler) http.Handler {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_" + env.kind.Name + "_requests_total",
		Help: "Requests to the public address, by status."}, []string{"code"})
	env.Metrics.MustRegister(requests)

	clients := &limit.Clients{Proxies: env.Service.TrustedProxies, LoopbackToo: env.Service.LimitLoopback}
	var rates *limit.Rates
	if p.rate > 0 {
		rates = limit.NewRates(p.rate, max(1, 5*p.rate))
	}

	return func(next http.Handler) http.Handler {
		return promhttp.InstrumentHandlerCounter(requests, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			clients.WarnOfProxy(r, env.Log)
			if wait := rates.Take(clients.Source(r), 1, time.Now()); wait > 0 {
				w.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
				Text(w, http.StatusTooManyRequests, "too many requests from this address")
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
	requestlog.SetReason(w, "not ready")
	Text(w, http.StatusServiceUnavailable, "not ready")
}

func (p *proved) admin(w http.ResponseWriter, r *http.Request) {
	switch parts := p.parts.Load(); {
	case parts == nil:
		adminrpc.Refuse(w, r, registry.Errorf(registry.Unavailable, "not ready: %v", *p.waiting.Load()))
	case parts.Admin == nil:
		http.NotFound(w, r)
	default:
		parts.Admin.ServeHTTP(w, r)
	}
}

func (p *proved) checks() readiness.List {
	parts := p.parts.Load()
	if parts == nil {
		return readiness.List{readiness.Fail.Check("key", *p.waiting.Load())}
	}
	return append(parts.Checks(), readiness.Fail.Check("key"))
}

// run opens the role as soon as its key is proved, and runs it until ctx is done.
func (p *proved) run(ctx context.Context, env *Env) error {
	for pause := 20 * time.Millisecond; !p.proveKey(ctx, env); pause = min(2*pause, time.Second) {
		if !timeutil.Sleep(ctx, pause) {
			return nil
		}
	}

	parts, err := env.openRole(ctx, p.Role)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // stopped before it was open
	case err != nil:
		return err
	}

	p.parts.Store(parts)
	if parts.Run != nil {
		return parts.Run(ctx)
	}
	<-ctx.Done()
	return nil
}

// proveKey reports whether the organisation's proved record lists the key, and completes the signer with its id.
func (p *proved) proveKey(ctx context.Context, env *Env) bool {
	by := &env.Signer
	self := resolver.Party(env.Resolver.Find(ctx, string(by.ID), resolver.Query{RecordOnly: true, Fresh: true}))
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

// Runs adapts a function that works until its context is done, and cannot fail, to Parts.Run.
func Runs(run func(context.Context)) func(context.Context) error {
	return func(ctx context.Context) error { run(ctx); return nil }
}
