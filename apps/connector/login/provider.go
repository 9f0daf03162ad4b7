package login

import (
	"cmp"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zitadel/oidc/v3/pkg/op"

	"github.com/dcann/dcann/internal/limit"
)

// The paths below the issuer.
const (
	pathDiscovery = "/.well-known/openid-configuration"
	pathAuthorize = "/authorize"
	pathWallet    = "/wallet"
	pathAnswer    = "/answer"
	pathToken     = "/token"
	pathUserinfo  = "/userinfo"
	pathKeys      = "/keys"
)

const (
	loginLife = time.Hour // long enough for a new holder to create a passport
	codeLife  = time.Minute
	tokenLife = time.Hour

	maxForm = 16 << 10 // bytes

	// The rate limit for pages per client address: per second, and burst size. Each page can cost a registry lookup.
	pageRate, pageBurst = 5, 100
)

// Provider is the OpenID Connect provider. It is safe for concurrent use, and several Providers may share one store.
type Provider struct {
	config Config
	issuer *url.URL
	keys   *keyring
	rows   outcomes
	jar    cookies

	identity atomic.Pointer[identity] // nil if the company's identity is not yet known, or if the company is not accredited

	pages, burns *limit.RateLimiter
	allBurns     *limit.TokenBuckets[struct{}]

	begun, signedIn, denied, refused, failed atomic.Uint64
}

// Stats counts logins by outcome since the process started.
type Stats struct {
	Begun    uint64 // logins whose authorization request was accepted
	SignedIn uint64
	Denied   uint64 // the customer declined or cancelled
	Refused  uint64 // the request or the wallet's response was invalid, or the company may not make the request
	Failed   uint64 // a registry, a vault or the store did not respond
}

// New validates the configuration. It does no I/O: keys are generated on first use.
func New(c Config) (*Provider, error) {
	c.Issuer = strings.TrimSuffix(c.Issuer, "/")
	c.Epoch = cmp.Or(c.Epoch, 1)
	c.Clients = cmp.Or(c.Clients, new(limit.ClientIdentifier))
	c.Log = NewRateLimitedLogger(cmp.Or(c.Log, slog.New(slog.DiscardHandler)))

	if err := c.validate(); err != nil {
		return nil, err
	}
	issuer, err := url.Parse(c.Issuer)
	if err != nil {
		return nil, err
	}

	return &Provider{config: c, issuer: issuer, keys: &keyring{rows: c.Rows, now: c.Store.Now}, rows: outcomes{c.Rows, c.Store.Now},
		jar: cookies{secure: issuer.Scheme == "https"}, pages: limit.NewRateLimiter(pageRate, pageBurst),
		burns: limit.NewRateLimiter(burnRate, burnBurst), allBurns: limit.NewTokenBuckets[struct{}](allBurnRate, allBurnBurst)}, nil
}

// RegisterRoutes adds the provider's routes, all of which are below the issuer's path.
func (p *Provider) RegisterRoutes(mux *http.ServeMux) {
	base := p.issuer.Path
	library := http.StripPrefix(base, op.RegisterServer(server{p: p}, op.Endpoints{
		Token: op.NewEndpoint(pathToken), Userinfo: op.NewEndpoint(pathUserinfo), JwksURI: op.NewEndpoint(pathKeys),
	}, op.WithServerCORSOptions(nil))) // no CORS: applications are confidential clients, not web pages

	mux.Handle("GET "+base+pathDiscovery, library)
	mux.Handle("GET "+base+pathKeys, library)
	mux.Handle("POST "+base+pathToken, withOAuthHeaders(`Basic realm="connector"`, p.normaliseSecret(library)))
	for _, method := range []string{"GET ", "POST "} {
		mux.Handle(method+base+pathUserinfo, withOAuthHeaders(`Bearer error="invalid_token"`, library))
		mux.Handle(method+base+pathAuthorize, p.page(p.authorize))
	}
	mux.Handle("POST "+base+pathWallet, p.page(p.choose))
	mux.Handle("GET "+base+pathAnswer, p.page(p.answer))
}

func (p *Provider) Stats() Stats {
	return Stats{p.begun.Load(), p.signedIn.Load(), p.denied.Load(), p.refused.Load(), p.failed.Load()}
}

func (p *Provider) now() time.Time { return p.config.Store.Now() }

// withOAuthHeaders adds what zitadel/oidc omits: a body size limit, Cache-Control: no-store, and WWW-Authenticate on a 401.
func withOAuthHeaders(challenge string, next http.Handler) http.Handler {
	return http.MaxBytesHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(wwwAuthenticateWriter{w, challenge}, r)
	}), maxForm)
}

type wwwAuthenticateWriter struct {
	http.ResponseWriter
	challenge string
}

func (c wwwAuthenticateWriter) WriteHeader(status int) {
	if status == http.StatusUnauthorized {
		c.Header().Set("WWW-Authenticate", c.challenge)
	}
	c.ResponseWriter.WriteHeader(status)
}
