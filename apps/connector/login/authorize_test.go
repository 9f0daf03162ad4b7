package login_test

import (
	"net/url"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// A request with a bad client or redirect URI gets an error page. All other errors are redirected to the application. b.authorize
// sends a valid request, with the given name-value pairs as overrides.
func TestAuthorizeRejectsBadRequests(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	for _, unlisted := range []string{"", callback + "&x", "https://app.shop.example/back", "https://forum.shop.example/back"} {
		s.expectResponse(b.authorize("redirect_uri", unlisted, "prompt", "none"), 400, "redirect_uri is not listed")
	}

	s.expectResponse(b.authorize("client_id", "nobody"), 400, "client_id is not")
	tests := []struct{ parameter, value, wantError, wantText string }{
		{parameter: "code_challenge", value: "", wantError: "invalid_request", wantText: "PKCE"},
		{parameter: "code_challenge_method", value: "", wantError: "invalid_request", wantText: "PKCE"},
		{parameter: "code_challenge_method", value: "plain", wantError: "invalid_request", wantText: "PKCE"},
		{parameter: "response_type", value: "id_token token", wantError: "unsupported_response_type", wantText: "code"},
		{parameter: "response_mode", value: "fragment", wantError: "invalid_request", wantText: "query"},
		{parameter: "request", value: "a.b.c", wantError: "request_not_supported"},
		{parameter: "request_uri", value: "https://app.shop.example/request", wantError: "request_uri_not_supported"},
		{parameter: "prompt", value: "none", wantError: "login_required"},
		{parameter: "id_token_hint", value: "a.b.c", wantError: "invalid_request", wantText: "id_token_hint"},
		{parameter: "state", value: "the state" + strings.Repeat("x", 3000), wantError: "invalid_request", wantText: "too long"},
		{parameter: "nonce", value: "\xff", wantError: "invalid_request", wantText: "ASCII"},
		{parameter: "scope", value: "email", wantError: "invalid_scope", wantText: "must have openid"},
		// The scopes "kept" and "email" have different retention periods. The shop is not accredited for the scope "viewing".
		{parameter: "scope", value: "openid email kept", wantError: "invalid_scope", wantText: "email and kept differ"},
		{parameter: "scope", value: "openid viewing", wantError: "unauthorized_client", wantText: "no accredited use"},
	}

	for _, c := range tests {
		s.expectErrorRedirect(b.authorize(c.parameter, c.value), c.wantError, c.wantText)
	}
	forum := b.authorize("client_id", "forum", "redirect_uri", "https://forum.shop.example/back", "scope", "openid email")
	if r := rogue.Must(grant.ParseLink(b.chooseWallet(forum, walletURL).Header.Get("Location"))); !r.SignInAlone() {
		t.Errorf("with another application's scope: got the request %+v, want a sign-in alone", r.Ask)
	}
	if r := b.begin("openid"); !r.SignInAlone() || r.RedirectURI != issuer+"/answer" {
		t.Errorf("with the scope openid: got the request %+v, want a sign-in alone that returns to /answer", r.Ask)
	}
}

func TestWalletChooserRequiresHTTPSAndRemembersLastChoice(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	page := b.authorize()
	policy := page.Header.Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
		t.Errorf("got the policy %q, want default-src 'none' and nothing unsafe", policy)
	}
	if strings.Contains(page.body, "<b>") {
		t.Errorf("got the page %s, want the wallet's name escaped", page.body)
	}
	if c := page.Cookies()[0]; !strings.HasPrefix(c.Name, "__Host-") || !c.Secure || !c.HttpOnly {
		t.Errorf("got the cookie %v, want __Host-, Secure and HttpOnly", c)
	}

	for _, wrong := range []string{
		"",
		"http://wallet.example",
		"javascript:alert(1)",
		"javascript://wallet.example/%0aalert(1)",
		"data:text/html,x",
		"https://me@wallet.example",
		`https://wallet.example\.other.example`,
		"http://localhost.example",
		"https://",
		`"><b>`,
	} {
		again := b.chooseWallet(page, wrong)
		s.expectResponse(again, 400, `role="alert"`)
		if strings.Contains(again.body, "<b>") {
			t.Errorf("typing %q: got the page %s, want the text escaped", wrong, again.body)
		}
	}

	// A typed address is normalised, and offered first the next time.
	first := regexp.MustCompile(`name="wallet" value="(.*?)"`)
	for typed, want := range map[string]string{
		" Mine.Example ":            "https://mine.example/",
		walletURL + "#/data":        walletURL,
		"http://wallet.localhost:8": "http://wallet.localhost:8/",
	} {
		if to := b.chooseWallet(page, typed).Header.Get("Location"); !strings.HasPrefix(to, want+"#request=") {
			t.Errorf("%q leads to %.60s, want %s", typed, to, want)
		}
		if next := b.authorize().body; first.FindStringSubmatch(next)[1] != want || strings.Count(next, `value="`+want) != 1 {
			t.Errorf("%s does not come first, and once: %s", want, next)
		}
	}

	// ui_locales overrides the browser's language.
	b.header.Set("Accept-Language", "fr, de-AT;q=0.8, en;q=0.5")
	s.expectResponse(b.authorize(), 200, "Mit Ihrem Datenpass anmelden")
	s.expectResponse(b.authorize("ui_locales", "en-GB"), 200, "Sign in with your data passport")

	// Outside a test country, even a wallet on localhost is refused.
	s.config.ID = registry.ID(strings.Replace(string(s.shop.ID), ":"+string(rogue.DefaultCountry)+":", ":fr:", 1))
	s.restart()
	s.expectResponse(b.chooseWallet(page, "http://localhost:8"), 400, `role="alert"`)
}

func TestInvalidLoginConfigIsRejected(t *testing.T) {
	s := newFixture(t)
	good := s.config
	tests := map[string]func(*login.Config){
		"url":                             func(c *login.Config) { c.Issuer = "http://shop.example" },
		"wallet":                          func(c *login.Config) { c.Wallets = []login.Wallet{{Name: "Plain", URL: "http://wallet.example"}} },
		"which is not defined":            func(c *login.Config) { c.Scopes = nil },
		"no shape":                        func(c *login.Config) { c.Scopes = login.Scopes{"x": scope("purchases")} },
		"asks for nothing":                func(c *login.Config) { c.Scopes = login.Scopes{"x": scope()} },
		"scope email: the setting 'life'": func(c *login.Config) { c.Scopes = login.Scopes{"email": {Permission: scope().Permission}} },
		"redirect URI": func(*login.Config) {
			s.setApplications(customers.Application{ID: "shop", RedirectURIs: []string{"http://shop.example/back"}})
		},
	}

	for want, edit := range tests {
		s.config = good
		edit(&s.config)
		if _, err := login.New(s.config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Merged scopes request all their actions, shapes and links, with the shortest lifetime and the longest history.
func TestScopesMergeIntoOneGrantRequest(t *testing.T) {
	with := func(s login.Scope, edit func(*login.Scope)) login.Scope {
		edit(&s)
		return s
	}

	mobile := []grant.LinkAsk{{Kind: grant.LinkMobile}}
	scopes := login.Scopes{
		"email": scope(),
		"ever":  scope("listening"),
		"year": with(scope("purchase"), func(s *login.Scope) {
			s.Months = 12
			s.Life = 30
		}),
		"month": with(scope("purchase"), func(s *login.Scope) {
			s.Months = 1
			s.Actions = []grant.Action{grant.Append}
		}),
		"mobile": with(scope(), func(s *login.Scope) { s.Links = mobile }),
		"number": with(scope(), func(s *login.Scope) { s.Links = []grant.LinkAsk{{Kind: grant.LinkMobile, Claims: []string{"x"}}} }),
		"files":  with(scope(), func(s *login.Scope) { s.Class = []string{gatetest.Interest} }),
		"rare":   with(scope("name"), func(s *login.Scope) { s.Frequency = registry.Frequency{N: 1, Per: 30} }),
		"terms":  with(scope("name"), func(s *login.Scope) { s.Terms = &grant.Terms{URI: "https://shop.example/terms"} }),
	}

	now := time.Date(2026, 3, 31, 12, 0, 0, 0, time.UTC)
	ask := func(names string) (grant.Ask, error) { return scopes.BuildGrantRequest(strings.Fields(names), now) }
	want := grant.Ask{
		Life:  30,
		Links: mobile,
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Append, grant.Read},
			Class:   []string{"https://w3id.org/dpv/pd#EmailAddress", gatetest.Purchases},
			Purpose: gatetest.Purpose,
			Shapes:  []string{"email", "purchase"},
			Since:   "2025-03",
		},
	}

	if got, err := ask("openid mobile email month year"); !reflect.DeepEqual(got, want) {
		t.Errorf("merging four scopes: got %+v, %v, want %+v", got, err, want)
	}
	for names, since := range map[string]string{"month": "2026-02", "year ever": "", "email": ""} {
		if got, err := ask(names); got.Since != since || err != nil {
			t.Errorf("scopes %s: got Since %q, %v, want %q", names, got.Since, err, since)
		}
	}

	// Scopes do not merge if they mix shapes with plain files, or differ in frequency, terms or a link's claims.
	for _, names := range []string{"email files", "email rare", "email terms", "mobile number", "unknown"} {
		if _, err := ask(names); err == nil {
			t.Errorf("the scopes %q were merged, want an error", names)
		}
	}
}

func TestReturningCustomerSkipsWalletChooser(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	holder := s.NewPassport()
	signIn := func() { s.callbackQuery(b.send(approvalURL(holder, b.begin("openid"), nil), nil)) }
	signIn()
	to := b.authorize().Header.Get("Location")
	if !strings.HasPrefix(to, walletURL+"#request=") || !strings.HasSuffix(to, "&returning=1") {
		t.Fatalf("the second login redirects to %q, want the wallet with returning=1", to)
	}
	if back := s.callbackQuery(b.send(approvalURL(holder, rogue.Must(grant.ParseLink(to)), nil), nil)); back.Get("code") == "" {
		t.Fatalf("second login: the application got %v, want a code", back)
	}
	s.expectResponse(b.authorize("prompt", "select_account"), 200, "Last used")

	signIn()
	b.authorize() // after an abandoned login, the chooser is shown again
	s.expectResponse(b.authorize(), 200, "Last used")
}

func TestUnnamedWalletGetsLocalisedLabel(t *testing.T) {
	s := newFixture(t)
	s.config.Wallets = append(s.config.Wallets, login.Wallet{Name: "plain.example", URL: "https://plain.example/"})
	s.restart()

	b := s.browser()
	b.chooseWallet(b.authorize(), "typed.example")
	tests := map[string][]string{
		"en": {"First", "Suggested wallet", "Your wallet"},
		"de": {"First", "Von dieser Website empfohlene Wallet", "Ihre eigene Wallet"},
	}

	for language, names := range tests {
		page := b.authorize("ui_locales", language)
		for _, name := range names {
			s.expectResponse(page, 200, "<strong>"+name+"</strong>")
		}
		s.expectResponse(page, 200, "https://plain.example/</small>")
	}
}

// Only the subject of id_token_hint can finish the login, even after the key that signed the hint has been rotated out.
func TestIDTokenHintRestrictsLoginToItsSubject(t *testing.T) {
	s := newFixture(t)
	hint := s.redeem(s.signIn()).json()["id_token"].(string)
	other := s.NewPassport()
	answer := func(p gatetest.Passport) reply {
		b := s.browser()
		page := b.authorize("prompt", "login", "id_token_hint", hint,
			"state", "the state"+strings.Repeat("x", 1400), "nonce", strings.Repeat("n", 91)) // together 1,500 bytes, the documented limit
		request := rogue.Must(grant.ParseLink(b.chooseWallet(page, walletURL).Header.Get("Location")))
		return b.send(approvalURL(p, request, nil), nil)
	}

	s.expectErrorRedirect(answer(other), "login_required", "id_token_hint")
	if rows := strings.Join(s.rows(""), "\n"); strings.Contains(rows, string(other.ID)) {
		t.Errorf("the other person was stored:\n%s", rows)
	}

	rogue.Must(0, s.provider.RotateKeys(t.Context()))
	if back := s.callbackQuery(answer(s.alice)); !back.Has("code") {
		t.Errorf("the hint's own subject: the application got %v, want a code", back)
	}

	foreign := `{"iss":"https://other.example","sub":"` + string(s.alice.ID) + `"}`
	s.expectErrorRedirect(s.browser().authorize("id_token_hint", "e30."+jws.EncodeBase64([]byte(foreign))+".AA"),
		"invalid_request", "id_token_hint")
}

func TestConsentPromptIsForwardedToWallet(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	link := b.chooseWallet(b.authorize("prompt", "login consent"), walletURL).Header.Get("Location")
	if !strings.HasSuffix(link, "&prompt=consent") {
		t.Fatalf("got the link %q, want prompt=consent", link)
	}

	b.code(approvalURL(s.alice, rogue.Must(grant.ParseLink(link)), nil))
	if link := b.authorize("prompt", "consent").Header.Get("Location"); !strings.HasSuffix(link, "&prompt=consent&returning=1") {
		t.Errorf("a returning customer: got the link %q, want prompt=consent before returning=1", link)
	}
	if link := b.chooseWallet(b.authorize(), walletURL).Header.Get("Location"); strings.Contains(link, "&prompt") {
		t.Errorf("without a prompt: got the link %q", link)
	}
}

func TestAuthorizeRejectsRepeatedParametersExceptResource(t *testing.T) {
	s := newFixture(t)
	repeat := func(name string) reply {
		query := url.Values{"client_id": {"shop"}, "redirect_uri": {callback}, "response_type": {"code"}, "scope": {"openid"},
			"state": {"the state"}, "code_challenge_method": {"S256"}, "code_challenge": {strings.Repeat("c", 43)},
			name: {"https://a.example/", "https://b.example/"}}
		return s.browser().send(issuer+"/authorize?"+query.Encode(), nil)
	}
	s.expectResponse(repeat("resource"), 200, `name="login"`)
	s.expectErrorRedirect(repeat("nonce"), "invalid_request", "nonce twice")
}
