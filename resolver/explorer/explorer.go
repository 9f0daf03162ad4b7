// Package explorer serves web pages for browsing the network: its countries, their logs and accredited organisations, and
// individual records with their proofs. Nodes and resolvers serve the pages under Path. The explorer holds no key, and its pages
// have no scripts. All record data that it shows is verified by a resolver.
package explorer

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// URLPrefix is the URL prefix of the explorer's pages.
const URLPrefix = "/explorer/"

// The pages are public, and a page can cause requests to registries. Those requests are therefore rate-limited, both per visitor
// and in total.
const (
	requestsPerSecond, requestBurst = 1, 100
	visitors                        = 10 // the total limit, as a multiple of one visitor's limit
	deadline                        = 5 * time.Second
)

// Config configures an Explorer.
type Config struct {
	Resolver *resolver.Resolver
	Trust    resolver.Trust // the Trust that Resolver uses

	// Zone returns the root zone in force, or nil if there is none.
	Zone func() *federation.Zone

	// Countries returns the countries in Trust. It is used when there is no root zone.
	Countries func() []registry.Country

	// OnlyCountry returns the only country whose DID documents this server serves. It is nil on a resolver, which serves all
	// countries.
	OnlyCountry func() registry.Country

	// IsOutdated reports whether the result lacks a change that this server has applied to the record. A resolver server leaves
	// this field nil, because its API and its pages share one cache.
	IsOutdated func(registry.ID, *resolver.Result) bool

	// TrustSource describes the source of Trust's keys when there is no root zone, such as "this resolver's trust file".
	TrustSource string

	Clients   *limit.ClientIdentifier
	Transport http.RoundTripper // used for registries that have no transport in Trust
}

// Explorer serves the explorer's pages. It is safe for concurrent use.
type Explorer struct {
	config    Config
	each, all *limit.RateLimiter
	health    recent[health]
	growth    recent[*chart]
	orders    recent[orders]
}

// New returns an Explorer. The Explorer makes no requests until a page is opened.
func New(c Config) *Explorer {
	return &Explorer{config: c, each: limit.NewRateLimiter(requestsPerSecond, requestBurst),
		all:    limit.NewRateLimiter(visitors*requestsPerSecond, visitors*requestBurst),
		health: recent[health]{life: 5 * time.Second}, growth: recent[*chart]{life: time.Minute},
		orders: recent[orders]{life: 5 * time.Second}}
}

//go:embed pages
var files embed.FS

var pages = template.Must(template.New("").Funcs(TemplateFuncs).ParseFS(files, "pages/*.html"))

// ServeStyleSheet serves the pages' style sheet.
func ServeStyleSheet(w http.ResponseWriter, r *http.Request) { serveFile(w, r, "pages/style.css") }

func serveFile(w http.ResponseWriter, r *http.Request, name string) {
	w.Header().Set("Cache-Control", "max-age=3600")
	http.ServeFileFS(httpservice.WithNoStoreOnError(w), r, files, name)
}

// page is the data passed to a page's template.
type page struct {
	template string
	status   int
	Title    string
	Typed    string // the text in the search field
	Content  any
}

// message returns a page that shows only a title and a short text.
func message(status int, title, text string) page {
	return page{template: "message", status: status, Title: title, Content: text}
}

var errBusy = errors.New("the explorer is busy")

var busy = message(http.StatusTooManyRequests, "Too many lookups", "The explorer is busy. Try again in a minute.")

// visit pairs an Explorer with the client that it is serving, so that requests count against that client's rate limit.
type visit struct {
	*Explorer
	from limit.ClientSource
}

// chargeRequest counts one registry request against the visitor's rate limit and the total rate limit. It returns errBusy if
// either limit is exhausted.
func (e visit) chargeRequest(registry.Country) error { return e.spend(1) }

func (e visit) spend(questions float64) error {
	if now := time.Now(); e.each.Take(e.from, questions, now) > 0 || e.all.Take(limit.ClientSource{}, questions, now) > 0 {
		return errBusy
	}
	return nil
}

// Router is the part of a server that Mount uses. A path that ends in * matches every path with that prefix.
type Router interface {
	Handle(path string, handle func(http.ResponseWriter, *http.Request) error)
}

// Mount adds the pages to a server's routes.
func (e *Explorer) Mount(r Router) {
	r.Handle(URLPrefix+"*", e.serve)
	r.Handle(strings.TrimSuffix(URLPrefix, "/"), e.serve)
}

func (e *Explorer) serve(w http.ResponseWriter, r *http.Request) error {
	route, below := strings.CutPrefix(r.URL.Path, URLPrefix)
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src data:; form-action 'self'; "+
		"base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Robots-Tag", "noindex")

	switch {
	case !below:
		h.Set("Location", "explorer/") // all links are relative, because a proxy may add a path prefix
		w.WriteHeader(http.StatusFound)
		return nil
	case route == "style.css":
		ServeStyleSheet(w, r)
		return nil
	case route == "home.js": // the server's home page loads this script and the style sheet
		serveFile(w, r, "pages/home.js")
		return nil
	}

	ctx, cancel := context.WithTimeout(r.Context(), deadline)
	defer cancel()
	p := visit{e, e.config.Clients.Identify(r)}.page(ctx, route, r)
	var body bytes.Buffer
	if err := pages.ExecuteTemplate(&body, p.template+".html", p); err != nil {
		return err
	}

	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(max(p.status, http.StatusOK))
	_, _ = w.Write(body.Bytes()) // an error means that the client has disconnected
	return nil
}

func (e visit) page(ctx context.Context, route string, r *http.Request) page {
	q := r.URL.Query()
	c, known := e.country(q.Get("country"))
	switch {
	case route == "":
		return e.overview(ctx)
	case route == "record":
		p := e.find(ctx, q.Get("id"), q.Get("before"))
		p.Typed = q.Get("id")
		return p
	case route != "log" && route != "organisations":
		return message(http.StatusNotFound, "Page not found", "There is no page at this address.")
	case !known:
		return message(http.StatusNotFound, "Country not found", "This server doesn't cover a country with this code.")
	case route == "log":
		return e.log(ctx, c)
	}
	return e.organisations(ctx, c, q.Get("name"), q.Get("after"))
}

// trustSource describes the source of the trusted registry and witness keys, for display.
func (e *Explorer) trustSource() string {
	if e.config.Zone() != nil {
		return "the root zone, the list of countries signed by the federation's board"
	}
	return e.config.TrustSource
}
