package gate

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// call is one request, while it is answered.
type call struct {
	w      http.ResponseWriter
	r      *http.Request
	from   limit.Source
	self   *identity
	route  string // for metrics
	status int    // 0 until the answer has begun
}

// The headers of every answer. A gate has no cookies, so pages of any origin may call it. Stored files are a
// stranger's content: a browser must not run them with the gate's origin.
var everyAnswer = http.Header{
	"Access-Control-Allow-Origin":   {"*"},
	"Access-Control-Expose-Headers": {"*"},
	"Content-Security-Policy":       {"sandbox"},
	"X-Content-Type-Options":        {"nosniff"},
	"Cache-Control":                 {"no-store"},
}

func (c *call) resetHeader() {
	h := c.w.Header()
	for name, value := range everyAnswer {
		h[name] = value[:1:1]
	}
}

// ServeHTTP implements http.Handler. Give it all requests to the issuer's host, with their paths unchanged. It
// renews the deadlines of the connection while a file passes.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	c := &call{w: w, r: r, from: g.clients.Source(r), route: "other"}
	c.resetHeader()
	err := g.route(c)
	cut := err != nil && c.status != 0
	var reason grant.Reason
	if err != nil {
		refusal := g.refusalOf(c, err)
		if reason = refusal.Reason; !cut {
			c.refuse(refusal)
		}
	}
	if g.config.OnAnswer != nil {
		g.config.OnAnswer(c.route, c.status, reason, time.Since(began))
	}
	if cut {
		panic(http.ErrAbortHandler) // the client must not take a part for the whole
	}
}

func (g *Gate) route(c *call) error {
	g.clients.WarnOfProxy(c.r, g.config.Log)
	if c.r.Method == http.MethodOptions {
		return c.preflight()
	}
	if c.self = g.self.Load(); c.self == nil {
		_, err := g.provider(c.r.Context())
		if c.self = g.self.Load(); c.self == nil {
			return &grant.Error{Reason: vault.Unavailable, Detail: "the vault is not ready: " + err.Error(), RetryAfter: 5 * time.Second}
		}
	}
	route, below := strings.CutPrefix(c.r.URL.Path, c.self.Base)
	name, isGrant := strings.CutPrefix(route, vault.PathGrants+"/")
	if below && isGrant && c.r.Method == http.MethodDelete { // no limit refuses a revocation
		return c.take("grants", func(c *call) error { return g.deleteGrant(c, name) }, http.MethodDelete)
	}
	if wait := g.requests.Take(c.from, 1, g.now()); wait > 0 {
		return &grant.Error{Reason: vault.RateLimited, Detail: "too many requests from this address", RetryAfter: wait}
	}
	switch {
	case strings.HasPrefix(c.r.URL.Path, vault.WellKnown):
		return c.take("metadata", g.metadata, http.MethodGet, http.MethodHead)
	case !below:
		return grant.Errorf(vault.NotFound, "this vault answers below %s", c.self.Issuer)
	case !strings.HasPrefix(route, vault.PathReserved):
		return c.take("data", func(c *call) error { return g.data(c, route) },
			http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete)
	case route == vault.PathToken:
		return c.take("token", g.token, http.MethodPost)
	case route == vault.PathHolder:
		return c.take("holder", g.listHolder, http.MethodGet)
	case route == vault.PathGrants:
		return c.take("grants", g.deposit, http.MethodPost)
	case isGrant:
		return c.take("grants", nil, http.MethodDelete)
	case route == vault.PathReceipts:
		return c.take("receipts", g.listReceipts, http.MethodGet)
	case route == vault.PathDeleted:
		return c.take("deleted", g.listDeleted, http.MethodGet)
	}
	if id, ok := strings.CutPrefix(route, vault.PathPlaces); ok {
		return c.take("places", func(c *call) error { return g.place(c, id) }, http.MethodPut, http.MethodDelete)
	}
	if id, ok := strings.CutPrefix(route, vault.PathDeleted+"/"); ok {
		return c.take("deleted", func(c *call) error { return g.undelete(c, id) }, http.MethodPost)
	}
	return grant.Errorf(vault.NotFound, "a gate has no such route")
}

// take passes the call to the handler of a route, if it has one of the methods.
func (c *call) take(route string, handle func(*call) error, methods ...string) error {
	if c.route = route; slices.Contains(methods, c.r.Method) {
		return handle(c)
	}
	allowed := strings.Join(methods, ", ")
	c.w.Header().Set("Allow", allowed)
	return grant.Errorf(vault.WrongMethod, "this route takes %s", allowed)
}

func (c *call) preflight() error {
	h := c.w.Header()
	h.Set("Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE")
	h.Set("Access-Control-Allow-Headers", "Authorization, *") // the star does not cover Authorization
	h.Set("Access-Control-Max-Age", "86400")
	return c.empty(http.StatusNoContent)
}

func (g *Gate) metadata(c *call) error {
	_, _ = g.provider(c.r.Context()) // follows the endpoint; an inactive provider's gate is still found
	self := g.self.Load()
	if strings.TrimSuffix(c.r.URL.Path, "/")+"/" != vault.WellKnown+self.Base {
		return grant.Errorf(vault.NotFound, "the issuer here is %s", self.Issuer)
	}
	return c.json(http.StatusOK, vault.Metadata{
		Issuer: self.Issuer, TokenEndpoint: self.Issuer + vault.PathToken, Provider: g.config.Provider,
		GrantTypes: []string{"client_credentials"}, AuthMethods: []string{"private_key_jwt"},
		Algorithms: []string{"Ed25519", "EdDSA", "ES256"}, DetailTypes: []string{grant.DetailType},
		Scopes: []vault.Scope{vault.ScopeHolder, vault.ScopeGrantee},
	})
}
