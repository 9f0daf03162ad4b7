package gate

import (
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// requestBurstSeconds is the burst size of the per-address rate limit, in seconds' worth of requests.
const requestBurstSeconds = 2

// router passes each request to its handler, applies the rate limit, and turns a handler's error into an error response.
type router struct {
	provider   *lookups.Provider
	issuers    *lookups.IssuerSelector
	handlers   *handlers
	data       *dataHandlers
	meter      *accounts.UsageMeter
	readOnly   rows.ReadOnlyMode
	clients    limit.ClientIdentifier
	requests   *limit.RateLimiter // per client address
	now        func() time.Time
	log        *slog.Logger
	onResponse func(route string, status int, reason grant.Reason, took time.Duration) // may be nil
}

func (rt *router) serve(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	c := &call{w: w, r: r, from: rt.clients.Identify(r), route: "other"}
	c.resetHeader()

	err := rt.route(c)
	// Meter the file traffic, and attribute it to the customer who owns the data.
	if received := c.upload.BytesReceived(); c.sent+received > 0 {
		rt.meter.AddTraffic(c.holder, c.sent, received)
	}
	if err == nil {
		rt.report(c, "", began)
		return
	}

	refusal := rt.clientError(c, err)
	requestlog.SetFailureReason(w, string(refusal.Reason))
	if c.status != 0 { // the response has begun
		rt.report(c, refusal.Reason, began)
		panic(http.ErrAbortHandler) // abort, so that the client cannot mistake a partial response for a complete one
	}

	// A client that is still uploading may miss the error if the connection closes with unread data. The router therefore
	// discards the request body: a short body before the response, and a long one afterwards, for a limited time (see
	// call.linger).
	unread := c.drainBeforeError()
	c.writeError(refusal)
	rt.report(c, refusal.Reason, began)
	if unread {
		c.linger()
	}
}

// The method report passes the outcome of a request to Config.OnResponse.
func (rt *router) report(c *call, reason grant.Reason, began time.Time) {
	if rt.onResponse != nil {
		rt.onResponse(c.route, c.status, reason, time.Since(began))
	}
}

// The method route runs the checks that apply to all routes, and calls the handler for the request's path.
func (rt *router) route(c *call) error {
	rt.clients.WarnIfUntrustedProxy(c.r, rt.log)
	if c.r.Method == http.MethodOptions {
		return c.preflight()
	}

	// The gate takes its own URL and key id from the provider's registry record. If it does not know them yet, fetch the record
	// now.
	if rt.provider.Identity() == nil {
		if err := rt.provider.RequireKnownIdentity(c.r.Context()); err != nil {
			return &grant.Error{Reason: vault.Unavailable, Detail: "the vault is not ready: " + err.Error(),
				RetryAfter: 5 * time.Second, Cause: cause.FromFormatArgs(err)}
		}
	}
	c.issuer = rt.issuers.IssuerForRequest(c.r)

	route, insideVault := strings.CutPrefix(c.r.URL.Path, c.issuer.Base)
	name, isGrant := strings.CutPrefix(route, vault.PathGrants+"/")
	if insideVault && isGrant && c.r.Method == http.MethodDelete { // a revocation is exempt from the rate limit and read-only mode
		return c.dispatch("grants", func(c *call) error { return rt.handlers.deleteGrant(c, name) }, http.MethodDelete)
	}

	if wait := rt.requests.Take(c.from, 1, rt.now()); wait > 0 {
		return &grant.Error{Reason: vault.RateLimited, Detail: "too many requests from this address: try again later",
			RetryAfter: wait}
	}
	reading := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead
	if bool(rt.readOnly) && !reading && route != vault.PathToken {
		return rt.readOnly.CheckWritable()
	}

	switch {
	case strings.HasPrefix(c.r.URL.Path, vault.WellKnown):
		return c.dispatch("metadata", rt.handlers.metadata, http.MethodGet, http.MethodHead)
	case !insideVault:
		return grant.Errorf(vault.NotFound, "this URL is outside the vault: its URLs begin with %s", c.issuer.URL)
	case !strings.HasPrefix(route, vault.PathReserved):
		if c.r.Method == http.MethodPut || c.r.Method == http.MethodPost {
			requestlog.SuppressSlowRequestLog(c.w) // an upload's duration depends on the file's size
		}
		return c.dispatch("data", func(c *call) error { return rt.data.serve(c, route) },
			http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete)
	case route == vault.PathToken:
		return c.dispatch("token", rt.handlers.token, http.MethodPost)
	case route == vault.PathHolder:
		return c.dispatch("holder", rt.handlers.listHolder, http.MethodGet)
	case route == vault.PathInvitation:
		return c.dispatch("places", rt.handlers.redeem, http.MethodPost)
	case route == vault.PathGrants:
		return c.dispatch("grants", rt.handlers.deposit, http.MethodPost)
	case isGrant: // a DELETE was handled above, so this case only returns 405 with the allowed method
		return c.dispatch("grants", nil, http.MethodDelete)
	case route == vault.PathReceipts:
		return c.dispatch("receipts", rt.handlers.listReceipts, http.MethodGet)
	case route == vault.PathNews:
		return c.dispatch("news", rt.handlers.listGrantFeed, http.MethodGet)
	case route == vault.PathDeleted:
		return c.dispatch("deleted", rt.handlers.listDeleted, http.MethodGet)
	}

	if id, ok := strings.CutPrefix(route, vault.PathPlaces); ok {
		return c.dispatch("places", func(c *call) error { return rt.handlers.folder(c, id) },
			http.MethodPut, http.MethodPost, http.MethodDelete)
	}
	if id, ok := strings.CutPrefix(route, vault.PathDeleted+"/"); ok {
		return c.dispatch("deleted", func(c *call) error {
			if c.r.Method == http.MethodGet {
				return rt.data.readDeleted(c, id)
			}
			return rt.handlers.undelete(c, id)
		}, http.MethodGet, http.MethodPost)
	}
	return grant.Errorf(vault.NotFound, "the gate has no such route")
}

// The method dispatch calls the handler if the request uses one of the given HTTP methods, and otherwise returns a 405 error. The
// first argument is the route's name in metrics.
func (c *call) dispatch(route string, handle func(*call) error, methods ...string) error {
	c.route = route
	requestlog.SetRoute(c.w, route)
	if slices.Contains(methods, c.r.Method) {
		return handle(c)
	}
	allowed := strings.Join(methods, ", ")
	c.w.Header().Set("Allow", allowed)
	return grant.Errorf(vault.WrongMethod, "this route does not allow that method: use %s", allowed)
}

// preflight answers a CORS preflight request.
func (c *call) preflight() error {
	h := c.w.Header()
	h.Set("Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE")
	h.Set("Access-Control-Allow-Headers", "Authorization, *") // the wildcard does not cover Authorization
	h.Set("Access-Control-Max-Age", "86400")                  // one day
	return c.writeStatus(http.StatusNoContent)
}

// clientError converts err into an error that is safe to show to the client. It logs the gate's own failures.
func (rt *router) clientError(c *call, err error) *grant.Error {
	if e, ok := errors.AsType[*grant.Error](err); ok {
		return e
	}
	switch kind := registry.KindOf(err); kind {
	case registry.Invalid, registry.TooLarge, registry.BadSignature:
		return &grant.Error{Reason: grant.Reason(kind), Detail: err.Error()}
	}

	if c.r.Context().Err() != nil || errors.Is(err, uploads.ErrClientGone) {
		return grant.Errorf(vault.Invalid, "the connection closed before the request was complete: send it again")
	}

	rt.log.Error("a request failed", "route", c.route, "request_id", requestlog.SuppressFailureLog(c.w), "error", err)

	// If a database or an upstream does not respond to a write, it may still have stored the data.
	why := cause.Of(err)
	if c.route != "token" && c.r.Method != http.MethodGet && c.r.Method != http.MethodHead {
		why = cause.OutcomeUnknown
	}

	switch {
	case errors.Is(err, jws.ErrExternalSigner):
		return grants.ErrCannotSignReceipt
	case errors.Is(err, storage.ErrFull):
		return uploads.ErrDiskFull
	case errors.Is(err, storage.ErrReadOnly):
		return &grant.Error{Reason: vault.Unavailable, Detail: "the vault's database is read-only: tell its provider if this lasts",
			RetryAfter: 5 * time.Second}
	case errors.Is(err, storage.ErrUnavailable), errors.Is(err, rollback.ErrStoreReplaced):
		return &grant.Error{Reason: vault.Unavailable, Detail: "the vault cannot reach its storage; try again later",
			RetryAfter: 5 * time.Second, Cause: why.ErrorOrNil()}
	case errors.Is(err, vault.UpstreamFailed) && errors.Is(err, errors.ErrUnsupported):
		return grant.Errorf(vault.UpstreamFailed, "the store behind this gate lists no folders: ask for files by name")
	case errors.Is(err, vault.UpstreamFailed):
		return &grant.Error{Reason: vault.UpstreamFailed, Detail: "the store behind this gate failed; try again later",
			Cause: why.ErrorOrNil()}
	}
	return grant.Errorf(vault.Internal, "the vault failed; its provider's server log says why")
}
