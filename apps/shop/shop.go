// Package shop is an example of a company's web site, built on package company. A customer shares a year of purchases. The shop
// displays them from the customer's vault, and appends new purchases to the vault as signed records. The shop itself stores no
// purchases.
//
// cmd/example-shop and "dcann demo" run the shop. Copy this package as a starting point for your own site.
package shop

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// The shop's name, and the purpose, data class and shape that the shop requests. The shop must be accredited for this purpose and
// class.
const (
	Name    = "Corner Shop"
	Purpose = "ServicePersonalisation"
	Class   = "PurchasesAndSpendingHabit"
	Shape   = "purchase"
)

const (
	cookieName = "corner-shop"
	maxVisits  = 10_000

	// pageTimeout bounds the wait for a vault, which the company library would otherwise retry for minutes.
	pageTimeout = 20 * time.Second

	// refreshTimeout bounds the wait for the registry. After that, a page is built with the cached passport.
	refreshTimeout = 2 * time.Second
)

// Shop serves the site. Set its exported fields, then call Handler.
type Shop struct {
	URL      string // the site's URL, on the company's accredited domain, without a trailing slash
	Wallet   string // URL of the wallet to which customers are sent
	Company  *company.Company
	Resolver *resolver.Resolver
	Show     func(http.ResponseWriter, *http.Request, Page) // renders a page; for example WriteHTML

	timeout time.Duration // the time limit for building one page

	mu sync.Mutex
	// The "visits" map holds the sessions, keyed by cookie value. A real shop would store the signed grant in its own sessions.
	visits map[string]visit
}

// visit is one browser's session. It holds the shop's request until the customer approves. After that, it holds the
// access to the customer's vault.
type visit struct {
	request *grant.Request
	access  *company.Access
}

var errNoVisit = grant.Errorf(company.WrongAnswer, "this browser has no pending request: open /ask, and keep its cookie")

// Handler returns the site.
func (s *Shop) Handler() http.Handler {
	s.visits = map[string]visit{}
	s.timeout = pageTimeout
	mux := http.NewServeMux()
	for pattern, handle := range map[string]func(http.ResponseWriter, *http.Request) error{
		"GET /{$}": s.home, "GET /ask-records": s.askRecords, "GET /ask": s.askStrand, "GET /back": s.back, "GET /read": s.read,
		"POST /buy": s.buy, "GET /confirm": s.askNumber, "GET /confirmed": s.showNumber, "POST /sign-out": s.signOut,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), s.timeout)
			defer cancel()
			if err := handle(w, r.WithContext(ctx)); err != nil {
				s.fail(w, r, Page{Err: err})
			}
		})
	}

	mux.Handle("GET /buy", http.RedirectHandler("/", http.StatusSeeOther)) // target of the button shown after a failed purchase
	s.offer(mux)
	return httpservice.NoStoreByDefault(http.NewCrossOriginProtection().Handler(mux))
}

// The fail method shows an error page. It also ends the session if the device that signed in, or the device that signed the
// grant, has been removed from the passport.
func (s *Shop) fail(w http.ResponseWriter, r *http.Request, p Page) {
	if errors.Is(p.Err, grant.KeyGone) {
		s.endSession(w, r)
	}
	s.Show(w, r, p)
}

// signOut ends this browser's session. The grant remains valid until the customer revokes it in the wallet.
func (s *Shop) signOut(w http.ResponseWriter, r *http.Request) error {
	s.endSession(w, r)
	http.Redirect(w, r, "/", http.StatusSeeOther)
	return nil
}

// endSession deletes a browser's sessions on the server, so that a stolen copy of its cookies stops working too.
func (s *Shop) endSession(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range []string{cookieName, numberCookie} {
		if cookie, err := r.Cookie(name); err == nil {
			delete(s.visits, cookie.Value)
			http.SetCookie(w, &http.Cookie{Name: name, Path: "/", MaxAge: -1})
		}
	}
}

func (s *Shop) home(w http.ResponseWriter, r *http.Request) error {
	if _, v := s.visitOf(r); v.access != nil {
		return s.read(w, r)
	}
	s.Show(w, r, Page{})
	return nil
}

// FirstRequestedMonth returns the start of the twelve months of purchases that the shop requests, as YYYY-MM.
func FirstRequestedMonth(now time.Time) string {
	year, month, _ := now.UTC().Date()
	return time.Date(year, month-11, 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
}

// askRecords signs the customer in, and requests the last year's purchases. For a returning customer, the wallet responds with
// the shop's existing grant.
func (s *Shop) askRecords(w http.ResponseWriter, r *http.Request) error {
	ask := s.purchasesAsk()
	ask.Shapes = []string{Shape}
	ask.Since = FirstRequestedMonth(time.Now())
	ask.SignIn = true
	return s.ask(w, r, ask)
}

// askStrand requests all files of the customer's strand. The shop's pages do not link to this route: it exists so that the manual
// can show a grant of plain files.
func (s *Shop) askStrand(w http.ResponseWriter, r *http.Request) error {
	return s.ask(w, r, s.purchasesAsk())
}

func (s *Shop) purchasesAsk() grant.Ask {
	return grant.Ask{
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Read, grant.Append},
			Class:   []string{dpv.PersonalDataPrefix + Class}, Purpose: dpv.PurposePrefix + Purpose,
			Retention: 30, Onward: grant.OnwardNone,
		},
		Life: 90, RedirectURI: s.URL + "/back",
	}
}

// The ask method signs a request, keeps it in a new session, and sends the browser to the wallet.
func (s *Shop) ask(w http.ResponseWriter, r *http.Request, ask grant.Ask) error {
	request, err := s.Company.Request(r.Context(), ask, time.Hour)
	if err != nil {
		return err
	}

	s.sendToWallet(w, cookieName, request)
	return nil
}

// sendToWallet stores a request in a new session, sets the named session cookie, and redirects the browser to the wallet.
func (s *Shop) sendToWallet(w http.ResponseWriter, cookie string, request *grant.Request) {
	id := rand.Text()
	link := request.Link(s.Wallet)
	s.keep(id, visit{request: request})
	http.SetCookie(w, &http.Cookie{Name: cookie, Value: id, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: strings.HasPrefix(s.URL, "https:")})

	w.Header().Set("Location", link)
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(http.StatusSeeOther)
	fmt.Fprintln(w, link) // for customers who approve with "dcann grant approve"
}

// The method "back" handles the wallet's response. It removes the request from the session, so the response cannot be replayed.
func (s *Shop) back(w http.ResponseWriter, r *http.Request) error {
	if id, v := s.visitOf(r); v.request != nil {
		access, err := s.verify(r.Context(), v.request, r.URL.Query())
		if err != nil {
			return err
		}
		access.BindToSigner()
		s.keep(id, visit{access: access})
	}
	return s.read(w, r)
}

// verify checks the wallet's response, and fetches its grant from the customer's vault.
func (s *Shop) verify(ctx context.Context, request *grant.Request, answer url.Values) (*company.Access, error) {
	if !request.SignIn {
		return s.Company.Accept(ctx, request, answer)
	}
	signIn, err := s.Company.SignIn(ctx, request, answer)
	if err != nil {
		return nil, err
	}
	return signIn.Access, nil
}

// accessOf returns the vault access stored in the browser's session, or nil. It also refreshes the cached passport. A removed
// device is therefore signed out on its next request, instead of up to a minute later.
func (s *Shop) accessOf(r *http.Request) *company.Access {
	_, v := s.visitOf(r)
	if v.access == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(r.Context(), refreshTimeout)
	defer cancel()
	_, _ = s.Resolver.Find(ctx, string(v.access.Grant().Iss), resolver.Query{RecordOnly: true, Fresh: true})
	return v.access
}

// The read method builds the page from the customer's vault on every request, so the data disappears as soon as the grant is
// revoked.
func (s *Shop) read(w http.ResponseWriter, r *http.Request) error {
	access := s.accessOf(r)
	if access == nil {
		return errNoVisit
	}
	page, err := s.purchasesPage(r.Context(), access)
	if err != nil {
		return err
	}
	s.Show(w, r, page)
	return nil
}

func (s *Shop) purchasesPage(ctx context.Context, access *company.Access) (Page, error) {
	page, err := readVault(ctx, access)
	if err != nil {
		return Page{}, err
	}
	page.Vault = s.vaultOf(ctx, access.Grant())
	page.Country = string(access.Grant().Aud.Country())
	page.Row = s.Wallet + "#/company/" + string(access.Grant().Grantee.ID)
	return page, nil
}

func (s *Shop) buy(w http.ResponseWriter, r *http.Request) error {
	access := s.accessOf(r)
	if access == nil {
		return errNoVisit
	}
	if err := addPurchase(r.Context(), access, r.PostFormValue("product")); err != nil {
		s.fail(w, r, Page{Err: err, Step: Buying})
		return nil
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
	return nil
}

// visitOf returns the session that the request's cookie names. If the session ID were in the URL instead, an attacker could
// attach a grant to someone else's session.
func (s *Shop) visitOf(r *http.Request) (id string, _ visit) { return s.visitBy(cookieName, r) }

func (s *Shop) visitBy(name string, r *http.Request) (id string, _ visit) {
	cookie, err := r.Cookie(name)
	if err != nil {
		return "", visit{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return cookie.Value, s.visits[cookie.Value]
}

// The keep method stores a session. If there are already maxVisits sessions, it evicts an arbitrary one.
func (s *Shop) keep(id string, v visit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for other := range s.visits {
		if len(s.visits) < maxVisits {
			break
		}
		delete(s.visits, other)
	}
	s.visits[id] = v
}

// vaultOf returns the name of a grant's provider, or its identifier if the lookup fails.
func (s *Shop) vaultOf(ctx context.Context, g *grant.Grant) string {
	p := resolver.Party(s.Resolver.Find(ctx, string(g.Aud), resolver.Query{RecordOnly: true}))
	if p.Record == nil {
		return string(g.Aud)
	}
	return p.Record.Name
}
