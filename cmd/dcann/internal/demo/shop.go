package demo

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// What the shop is accredited for, and asks for.
const (
	shopName    = "Corner Shop"
	shopPurpose = "ServicePersonalisation"
	shopClass   = "PurchasesAndSpendingHabit"
)

const (
	visitCookie = "dcann-demo-shop"
	maxVisits   = 1000
	shownFiles  = 10  // of a strand
	shownBytes  = 200 // of a file
)

// shop is the web site of a company. It answers in plain text, so curl can play the browser.
type shop struct {
	url      string // without a slash at the end
	company  *company.Company
	resolver *resolver.Resolver

	mu     sync.Mutex
	visits map[string]visit // by the value of visitCookie
}

// visit is the session of one browser. It has a request until that is granted, and then an access.
type visit struct {
	request *grant.Request
	access  *company.Access
}

var errNoVisit = grant.Errorf(company.WrongAnswer, "nothing of this browser is waiting here: open /ask, and keep its cookie")

func (s *shop) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", page(s.home))
	mux.Handle("GET /ask", page(s.ask))
	mux.Handle("GET /back", page(s.back))
	mux.Handle("GET /read", page(s.read))
	return mux
}

// page is a handler that returns its text.
type page func(http.ResponseWriter, *http.Request) (string, error)

func (p page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	text, err := p(w, r)
	switch reason := grant.ReasonOf(err); {
	case err == nil:
		fmt.Fprintln(w, text)
	case reason == "" || vault.Temporary(err):
		http.Error(w, fmt.Sprintf("%s cannot go on now: %s", shopName, cli.Visible(err.Error())), http.StatusServiceUnavailable)
	default:
		http.Error(w, fmt.Sprintf("%s has read nothing: %s\n%s", shopName, reason, cli.Visible(err.Error())), http.StatusForbidden)
	}
}

func (s *shop) home(http.ResponseWriter, *http.Request) (string, error) {
	return fmt.Sprintf("%s\n%s/ask   gives you a link for dcann grant approve\n%[2]s/read  reads what you have granted",
		shopName, s.url), nil
}

// ask begins a visit, and returns the link with its request.
func (s *shop) ask(w http.ResponseWriter, r *http.Request) (string, error) {
	request, err := s.company.Request(r.Context(), grant.Ask{
		Permission: grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{dpv.PersonalDataPrefix + shopClass},
			Purpose: dpv.PurposePrefix + shopPurpose, Retention: 30, Onward: grant.OnwardNone},
		Life: 90, RedirectURI: s.url + "/back",
	}, time.Hour)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.visits) >= maxVisits {
		return "", fmt.Errorf("it has had %d visits: start dcann demo again", maxVisits)
	}
	id := rand.Text()
	s.visits[id] = visit{request: request}
	http.SetCookie(w, &http.Cookie{Name: visitCookie, Value: id, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
	return request.Link("https://wallet.example/"), nil
}

// visitOf finds a visit by its cookie alone. With a value from the URL, somebody could attach his grant to another's visit.
func (s *shop) visitOf(r *http.Request) (id string, _ visit) {
	cookie, err := r.Cookie(visitCookie)
	if err != nil {
		return "", visit{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return cookie.Value, s.visits[cookie.Value]
}

// back takes the wallet's answer, and reads.
func (s *shop) back(w http.ResponseWriter, r *http.Request) (string, error) {
	if id, v := s.visitOf(r); v.request != nil {
		access, err := s.company.Accept(r.Context(), v.request, r.URL.Query())
		if err != nil {
			return "", err
		}
		s.mu.Lock()
		s.visits[id] = visit{access: access}
		s.mu.Unlock()
	}
	return s.read(w, r)
}

// read fetches the granted files from the vault, and returns a line for each.
func (s *shop) read(_ http.ResponseWriter, r *http.Request) (string, error) {
	ctx := r.Context()
	_, v := s.visitOf(r)
	if v.access == nil {
		return "", errNoVisit
	}
	var lines []string
	for _, location := range v.access.Locations() {
		files, err := v.access.Files(ctx, location)
		if err != nil {
			return "", err
		}
		from := s.describe(ctx, v.access.Grant().Aud) // after the listing, which may have led to a successor
		for _, f := range files[:min(len(files), shownFiles)] {
			text, err := beginningOf(ctx, v.access, location, f.Name)
			if err != nil {
				return "", err
			}
			lines = append(lines, cli.Visible(fmt.Sprintf("%s has read %s at %s: %s", shopName, f.Name, from, text)))
		}
	}
	if lines == nil {
		return shopName + " may read, and finds no file", nil
	}
	return strings.Join(lines, "\n"), nil
}

// describe returns the name and country of a provider, or else its identifier.
func (s *shop) describe(ctx context.Context, provider registry.ID) string {
	p := resolver.Party(s.resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	if p.Record == nil {
		return string(provider)
	}
	return fmt.Sprintf("%s in %s", p.Record.Name, provider.Country())
}

func beginningOf(ctx context.Context, a *company.Access, location, name string) (string, error) {
	file := location + (&url.URL{Path: name}).EscapedPath()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, file, nil)
	if err != nil {
		return "", err
	}
	answer, err := a.Client().Do(request)
	if err != nil {
		return "", err
	}
	if answer.StatusCode != http.StatusOK {
		return "", vault.Refusal(answer)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, shownBytes))
	return strings.TrimSpace(string(text)), err
}
