// Package explorer serves the pages in which people look at the network: its countries, their logs and accredited
// organisations, and one record with its proof. Nodes and resolvers serve it under Path. It holds no key, and its
// pages have no script. Whatever it says of a record is proved by a resolver.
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

// Path is where the pages are.
const Path = "/explorer/"

// Anybody can open the pages, and a page can cause requests to registries. So each visitor has a budget, and all have one.
const (
	asksPerSecond, asksAtOnce = 1, 100
	visitors                  = 10 // who can use their whole budgets at a time
	deadline                  = 5 * time.Second
)

// Config says what an Explorer shows.
type Config struct {
	Resolver *resolver.Resolver
	Trust    resolver.Trust // that of Resolver

	// Zone returns the root zone in force, or nil if there is none.
	Zone func() *federation.Zone

	// Countries returns the countries that Trust has without a root zone.
	Countries func() []registry.Country

	// OnlyCountry returns the one country whose DID documents this server has. It is nil at a resolver, which has all.
	OnlyCountry func() registry.Country

	// Outdated reports whether this server has a change of a record that a result lacks. It is nil at a resolver, whose API
	// shares the cache with the pages.
	Outdated func(registry.ID, *resolver.Result) bool

	// Basis names where Trust has its keys from without a root zone, as in "this resolver's trust file".
	Basis string

	Clients   *limit.Clients
	Transport http.RoundTripper // for a registry that Trust gives none
}

// Explorer is safe for concurrent use.
type Explorer struct {
	config    Config
	each, all *limit.Rates
	health    recent[health]
	growth    recent[*chart]
	orders    recent[orders]
}

// New returns an Explorer. It asks nobody before a page is opened.
func New(c Config) *Explorer {
	return &Explorer{config: c, each: limit.NewRates(asksPerSecond, asksAtOnce),
		all:    limit.NewRates(visitors*asksPerSecond, visitors*asksAtOnce),
		health: recent[health]{life: 5 * time.Second}, growth: recent[*chart]{life: time.Minute},
		orders: recent[orders]{life: 5 * time.Second}}
}

//go:embed pages
var files embed.FS

var pages = template.Must(template.New("").Funcs(Words).ParseFS(files, "pages/*.html"))

// ServeStyle answers with the style sheet of the pages.
func ServeStyle(w http.ResponseWriter, r *http.Request) { serveFile(w, r, "pages/style.css") }

func serveFile(w http.ResponseWriter, r *http.Request, name string) {
	w.Header().Set("Cache-Control", "max-age=3600")
	http.ServeFileFS(httpservice.NoStoreForErrors(w), r, files, name)
}

// page is what a template gets.
type page struct {
	template string
	status   int
	Title    string
	Typed    string // in the search field
	Content  any
}

// message is a page of one sentence.
func message(status int, title, text string) page {
	return page{template: "message", status: status, Title: title, Content: text}
}

var errBusy = errors.New("the explorer is busy")

var busy = message(http.StatusTooManyRequests, "Too many lookups", "The explorer is busy. Try again in a minute.")

// visit is the explorer as one client uses it.
type visit struct {
	*Explorer
	from limit.Source
}

// ask takes one question to a registry from the budgets.
func (e visit) ask(registry.Country) error { return e.spend(1) }

func (e visit) spend(questions float64) error {
	if now := time.Now(); e.each.Take(e.from, questions, now) > 0 || e.all.Take(limit.Source{}, questions, now) > 0 {
		return errBusy
	}
	return nil
}

// Router is what Mount needs of a server. A path that ends in * covers all that begin so.
type Router interface {
	Handle(path string, handle func(http.ResponseWriter, *http.Request) error)
}

// Mount adds the pages to a server's routes.
func (e *Explorer) Mount(r Router) {
	r.Handle(Path+"*", e.serve)
	r.Handle(strings.TrimSuffix(Path, "/"), e.serve)
}

func (e *Explorer) serve(w http.ResponseWriter, r *http.Request) error {
	route, below := strings.CutPrefix(r.URL.Path, Path)
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src data:; form-action 'self'; "+
		"base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Robots-Tag", "noindex")

	switch {
	case !below:
		h.Set("Location", "explorer/") // relative, as all links are: a proxy may put the pages under a path of its own
		w.WriteHeader(http.StatusFound)
		return nil
	case route == "style.css":
		ServeStyle(w, r)
		return nil
	case route == "home.js": // for the server's home page, which also uses the style sheet
		serveFile(w, r, "pages/home.js")
		return nil
	}

	ctx, cancel := context.WithTimeout(r.Context(), deadline)
	defer cancel()
	p := visit{e, e.config.Clients.Source(r)}.page(ctx, route, r)
	var body bytes.Buffer
	if err := pages.ExecuteTemplate(&body, p.template+".html", p); err != nil {
		return err
	}

	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(max(p.status, http.StatusOK))
	_, _ = w.Write(body.Bytes()) // an error means that the client has gone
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

// basis names where the keys of registries and witnesses come from.
func (e *Explorer) basis() string {
	if e.config.Zone() != nil {
		return "the root zone, the list of countries signed by the federation's board"
	}
	return e.config.Basis
}
