package login_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

const (
	issuer    = "https://shop.example/id"
	callback  = "https://app.shop.example/back?from=login"
	walletURL = "https://wallet.example/"
	verifier  = "a-verifier-of-more-than-forty-three-characters"
	secret    = "a secret+of 100% the shop"
)

// fixture is a login provider with a real store and a real gate. Test browsers and applications call its handler directly.
type fixture struct {
	*testing.T
	*gatetest.World
	vault    *gatetest.Vault
	shop     gatetest.Organisation
	alice    gatetest.Passport
	config   login.Config
	provider *login.Provider
	mux      *http.ServeMux
	began    time.Time
	// The connector's clock is s.began plus clockOffset. Only the test changes the offset.
	clockOffset atomic.Int64
	log         bytes.Buffer
}

func scope(shapes ...string) login.Scope {
	return login.Scope{Permission: grant.Permission{Purpose: gatetest.Purpose, Shapes: shapes}, Life: 90}
}

// rsaKey is generated once for all tests, because generating it takes longer than most tests.
var rsaKey = sync.OnceValue(func() []byte { return x509.MarshalPKCS1PrivateKey(rogue.Must(rsa.GenerateKey(rand.Reader, 2048))) })

const keyPeriod = 30 * 24 * time.Hour

// newFixture returns a fixture with stored signing keys for this period and the next, so that the provider need not generate
// them.
func newFixture(t *testing.T) *fixture {
	s := newFixtureWithoutKeys(t)
	row := rogue.Must(json.Marshal(map[string][]byte{"rsa": rsaKey(), "seal": testkit.KeySeed("seal")}))
	period := s.began.UnixNano() / int64(keyPeriod)
	rogue.Must(0, s.config.Rows.Update(s.Context(), func(tx storage.Tx) error {
		return errors.Join(tx.Put(fmt.Sprintf("login/key/%06d", period), row), tx.Put(fmt.Sprintf("login/key/%06d", period+1), row))
	}))
	return s
}

func newFixtureWithoutKeys(t *testing.T) *fixture {
	t.Parallel()
	w := gatetest.New(t)
	s := &fixture{T: t, World: w, began: time.Now(), vault: w.NewVault(nil), shop: w.NewCompany(nil), alice: w.NewPassport()}
	for _, name := range []string{"name", "email", "address"} {
		sh, _ := shape.Find(name)
		s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, sh.Class)
	}

	s.shop.PublishChanges()
	s.shop.PublishAccreditation(registry.OrgActive, 1)

	rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	t.Cleanup(func() { rows.Close() })
	retained := scope("purchase")
	retained.Retention = 30

	s.config = login.Config{
		Issuer:   issuer,
		ID:       s.shop.ID,
		Rows:     rows,
		Resolver: resolver.New(w.Trust, resolver.Options{Now: w.Now, Timeout: time.Minute}),
		Scopes:   login.Scopes{"profile": scope(), "email": scope(), "address": scope(), "kept": retained, "viewing": scope("viewing")},
		Wallets:  []login.Wallet{{Name: "First", URL: "https://first.example"}, {Name: "<b>Wallet</b>", URL: walletURL}},
		Log:      slog.New(slog.NewTextHandler(&s.log, nil)),
	}

	s.config.Company = company.New(s.shop.Signer, s.config.Resolver, company.Options{})
	t.Cleanup(s.config.Resolver.Close)
	t.Cleanup(s.config.Company.Close)

	s.setApplications(customers.Application{
		ID:           "shop",
		Secret:       secret,
		RedirectURIs: []string{callback},
		Scopes:       []string{"profile", "email", "address", "kept", "viewing"},
	},
		customers.Application{ID: "forum", Secret: "another", RedirectURIs: []string{"https://forum.shop.example/back"}})

	s.restart()
	return s
}

// setApplications reopens the store with these applications. The provider uses them after the next restart.
func (s *fixture) setApplications(applications ...customers.Application) {
	s.config.Store = rogue.Must(customers.Open(s.Context(), s.config.Rows, s.config.Company, customers.Options{
		Company:      s.shop.ID,
		Applications: applications,
		Now:          func() time.Time { return s.began.Add(time.Duration(s.clockOffset.Load())) },
	}))
}

// restart replaces the provider with a new one on the same store.
func (s *fixture) restart() {
	s.provider = rogue.Must(login.New(s.config))
	s.mux = http.NewServeMux()
	s.provider.RegisterRoutes(s.mux)
}

func (s *fixture) advanceClock(d time.Duration) { s.clockOffset.Add(int64(d)) }

type reply struct {
	*http.Response
	body string
}

func (r reply) json() (v map[string]any) {
	_ = json.Unmarshal([]byte(r.body), &v)
	return v
}

// RoundTrip serves r with the provider's handler. The client address is loopback, unless r.RemoteAddr is set.
func (s *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	in := httptest.NewRequest(r.Method, r.URL.String(), r.Body)
	in.Header = r.Header
	in.Host = "localhost"
	in.RemoteAddr = "127.0.0.1:1"
	if r.RemoteAddr != "" {
		in.RemoteAddr = r.RemoteAddr
	}
	w := httptest.NewRecorder()
	s.mux.ServeHTTP(w, in)
	return w.Result(), nil
}

// browser is an HTTP client that keeps cookies and does not follow redirects.
type browser struct {
	*fixture
	client  *http.Client
	header  http.Header
	address string
}

func (s *fixture) browser() *browser {
	return &browser{
		fixture: s,
		header:  http.Header{},
		client: &http.Client{
			Transport:     s,
			Jar:           rogue.Must(cookiejar.New(nil)),
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// The method send submits the form to the address in a POST request, or sends a GET request if the form is nil.
func (b *browser) send(address string, form url.Values) reply {
	r := rogue.Must(http.NewRequest("GET", address, strings.NewReader(form.Encode())))
	r.Header = b.header.Clone()
	r.RemoteAddr = b.address
	if form != nil {
		r.Method = "POST"
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	answer := rogue.Must(b.client.Do(r))
	defer answer.Body.Close()
	return reply{answer, string(rogue.Must(io.ReadAll(answer.Body)))}
}

// clone returns a new browser with a copy of b's cookies.
func (b *browser) clone() *browser {
	twin := b.browser()
	site := rogue.Must(url.Parse("https://shop.example/"))
	twin.client.Jar.SetCookies(site, b.client.Jar.Cookies(site))
	return twin
}

// The "with" helper applies a list of changes to a set of parameters. The list alternates between names and values. An empty
// value removes the parameter.
func with(values url.Values, changes []string) url.Values {
	for i := 0; i < len(changes); i += 2 {
		values.Set(changes[i], changes[i+1])
		if changes[i+1] == "" {
			values.Del(changes[i])
		}
	}
	return values
}

// authorize sends a valid authorization request for the shop. The arguments are name-value pairs that override its parameters.
func (b *browser) authorize(changes ...string) reply {
	return b.send(issuer+"/authorize?"+with(url.Values{
		"client_id":             {"shop"},
		"redirect_uri":          {callback},
		"response_type":         {"code"},
		"scope":                 {"openid"},
		"state":                 {"the state"},
		"nonce":                 {"the nonce"},
		"code_challenge_method": {"S256"},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(verifier)},
	}, changes).Encode(), nil)
}

var loginField = regexp.MustCompile(`name="login" value="(\w+)"`)

// chooseWallet submits the chooser page with a wallet's address.
func (b *browser) chooseWallet(page reply, address string) reply {
	b.Helper()
	id := loginField.FindStringSubmatch(page.body)
	if id == nil {
		b.Fatalf("the page offers no wallet: %s %s", page.Header.Get("Location"), page.body)
	}
	return b.send(issuer+"/wallet", url.Values{"login": {id[1]}, "wallet": {address}})
}

// begin starts a login, and returns the request that reaches the wallet.
func (b *browser) begin(scope string) *grant.Request {
	b.Helper()
	page := b.authorize("scope", scope, "prompt", "select_account")
	link := b.chooseWallet(page, walletURL).Header.Get("Location")
	return rogue.Must(grant.ParseLink(link))
}

// approvalURL returns the URL to which a wallet redirects after p has approved. g is nil for a sign-in without a grant.
func approvalURL(p gatetest.Passport, r *grant.Request, g *grant.Grant) string {
	return rogue.Must(r.SignedIn(p.Grant, g, time.Now()))
}

// storeAndGrant creates a strand for each shape in the request, and stores records[i] in the i-th strand. It returns a grant for
// the strands.
func (s *fixture) storeAndGrant(p gatetest.Passport, r *grant.Request, records ...string) *grant.Grant {
	var paths []string
	for i, name := range r.Shapes {
		sh, _ := shape.Find(name)
		paths = append(paths, p.AddStrand(s.vault, name, registry.Granted, sh.Class).Strand.Path)
		if i < len(records) {
			s.put(p, paths[i], name, records[i])
		}
	}
	return p.GiveGrant(s.vault, r.Approve(s.vault.ID, paths, 1, 0, s.Now()))
}

func (s *fixture) put(p gatetest.Passport, path, shape, record string) {
	upload := vault.Upload{Body: strings.NewReader(record), Size: int64(len(record))}
	if err := p.SessionAt(s.vault).Put(s.Context(), path, shape+"/current.ndjson", upload); err != nil {
		s.Fatal(err)
	}
}

// callbackQuery checks that r redirects to the application's callback, and returns the redirect's query.
func (s *fixture) callbackQuery(r reply) url.Values {
	s.Helper()
	rest, ok := strings.CutPrefix(r.Header.Get("Location"), callback+"&")
	query := rogue.Must(url.ParseQuery(rest))
	if !ok || query.Get("iss") != issuer || !strings.HasPrefix(query.Get("state"), "the state") {
		s.Fatalf("got %d %s %s, want a redirect to the application with its state and the issuer", r.StatusCode, r.Header.Get("Location"), r.body)
	}
	return query
}

// The method code opens the URL of the wallet's response, and returns the authorization code that the application gets.
func (b *browser) code(answer string) string {
	b.Helper()
	query := b.callbackQuery(b.send(answer, nil))
	if !query.Has("code") {
		b.Fatalf("the application got %v, want a code", query)
	}
	return query.Get("code")
}

// signIn signs Alice in without a grant, and returns the authorization code.
func (s *fixture) signIn() string {
	s.Helper()
	b := s.browser()
	return b.code(approvalURL(s.alice, b.begin("openid"), nil))
}

// expectErrorRedirect checks that r redirects to the application with an OAuth error of the given kind, whose description
// contains the given text.
func (s *fixture) expectErrorRedirect(r reply, kind, text string) {
	s.Helper()
	if q := s.callbackQuery(r); q.Has("code") || q.Get("error") != kind || !strings.Contains(q.Get("error_description"), text) {
		s.Errorf("got %v, want %s with %q", q, kind, text)
	}
}

// expectResponse checks that r has the given status, that its body contains the given text, and that it is not a redirect.
func (s *fixture) expectResponse(r reply, status int, text string) {
	s.Helper()
	if r.StatusCode != status || !strings.Contains(r.body, text) || r.Header.Get("Location") != "" {
		s.Errorf("got %d %s %s, want %d with %q", r.StatusCode, r.Header.Get("Location"), r.body, status, text)
	}
}

// redeem sends the shop's token request. The arguments after the code are name-value pairs that override its parameters.
func (s *fixture) redeem(code string, changes ...string) reply {
	return s.browser().send(issuer+"/token", with(url.Values{
		"grant_type":    {"authorization_code"},
		"code":          {code},
		"redirect_uri":  {callback},
		"code_verifier": {verifier},
		"client_id":     {"shop"},
		"client_secret": {secret},
	}, changes))
}

func (s *fixture) userinfo(token any) reply {
	b := s.browser()
	text, _ := token.(string)
	b.header.Set("Authorization", "Bearer "+text)
	return b.send(issuer+"/userinfo", nil)
}

// rows returns each row with the prefix as the string "key value".
func (s *fixture) rows(prefix string) (rows []string) {
	err := s.config.Rows.View(s.Context(), func(r storage.Reader) error {
		return r.Scan(prefix, "", func(key string, value []byte) bool {
			rows = append(rows, key+" "+string(value))
			return true
		})
	})
	if err != nil {
		s.Fatal(err)
	}
	return rows
}
