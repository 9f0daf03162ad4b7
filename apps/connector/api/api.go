// Package api is the connector's REST API, described in openapi.yaml. An application sees only its own customers, and
// only the data that its scopes cover.
//
// Start reading at the routes in api.go. entitlement.go decides what an application may do.
package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

const DefaultStallTimeout = time.Minute

// Config holds the API's dependencies and settings.
type Config struct {
	Store *customers.Store
	Rows  storage.Rows // holds the idempotency keys, in the same storage that Store uses

	// Company verifies identity links, and Resolver verifies the provider before an append. Unlike Store, they never accept a
	// stale proof.
	Company  *company.Company
	Resolver *resolver.Resolver

	// ScopeRequest returns the access that a login with the named scopes would request at the given time.
	ScopeRequest func(scopes []string, at time.Time) (grant.Ask, error)

	StallTimeout time.Duration // limits how long a request may make no progress
	Log          *slog.Logger  // default: logs are discarded
}

//go:embed openapi.yaml
var openAPI []byte

type api struct {
	Config
	applications map[[sha256.Size]byte]customers.Application // keyed by the secret's digest, so timing does not leak the secret
	accessLog    *accessLog
}

// The map "routes" holds the handlers that require an application's secret.
var routes = map[string]func(*call) error{
	"GET /v1/customers":                           listCustomers,
	"GET /v1/customers/{did}":                     getCustomer,
	"DELETE /v1/customers/{did}":                  forgetCustomer,
	"DELETE /v1/customers/{did}/permissions/{id}": giveUp,
	"GET /v1/customers/{did}/records/{shape}":     getRecords,
	"POST /v1/customers/{did}/records/{shape}":    appendRecords,
	"GET /v1/customers/{did}/files":               listFiles,
	"POST /v1/customers/{did}/files":              appendFile,
	"GET /v1/customers/{did}/files/{name...}":     getFile,
	"GET /v1/customers/{did}/links":               listLinks,
	"GET /v1/events":                              listEvents,
}

// New returns the handler of all paths below /v1/. It does no I/O.
func New(config Config) http.Handler {
	config.StallTimeout = cmp.Or(config.StallTimeout, DefaultStallTimeout)
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))

	a := &api{config, map[[sha256.Size]byte]customers.Application{}, newAccessLog(config.Log)}
	for _, application := range config.Store.Applications() {
		a.applications[sha256.Sum256([]byte(application.Secret))] = application
		if application.SecondSecret != "" {
			a.applications[sha256.Sum256([]byte(application.SecondSecret))] = application
		}
	}

	mux := http.NewServeMux()
	for pattern, handle := range routes {
		mux.Handle(pattern, a.handler(handle))
	}
	mux.HandleFunc("GET /v1/openapi.yaml", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/yaml")
		_, _ = w.Write(openAPI)
	})
	mux.Handle("/", a.handler(func(c *call) error { return noRoute(c, mux) }))
	return mux
}

func (a *api) handler(handle func(*call) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
		if r.Method == http.MethodPost { // every POST uploads to a vault, which can be slow
			requestlog.SuppressSlowRequestLog(w)
		}

		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		c := &call{api: a, w: w, r: r.WithContext(ctx), query: r.URL.Query(), stalled: time.AfterFunc(a.StallTimeout, cancel)}
		defer c.stalled.Stop()

		err := c.authenticate()
		if err == nil {
			c.progress()
			err = handle(c)
		}
		if err != nil {
			c.refuse(err)
			return
		}
		a.accessLog.record(c, "")
	}
}

func (c *call) authenticate() error {
	scheme, secret, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	application, ok := c.applications[sha256.Sum256([]byte(strings.TrimSpace(secret)))]
	if !ok || application.Secret == "" || !strings.EqualFold(scheme, "Bearer") {
		c.w.Header().Set("WWW-Authenticate", "Bearer")
		return grant.Errorf(WrongSecret, `expected the header "Authorization: Bearer SECRET", with the secret of an application`)
	}
	c.application = application
	return nil
}

// noRoute returns the error for an unmatched request: wrong method if the path exists, and not found otherwise.
func noRoute(c *call, mux *http.ServeMux) error {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		if _, pattern := mux.Handler(&http.Request{Method: method, URL: c.r.URL}); pattern != "/" {
			allowed = append(allowed, method)
		}
	}
	if allowed == nil {
		return grant.Errorf(vault.NotFound, "the API has no such path: see /v1/openapi.yaml")
	}
	c.w.Header().Set("Allow", strings.Join(allowed, ", "))
	return grant.Errorf(vault.WrongMethod, "this path allows only %s", strings.Join(allowed, " or "))
}
