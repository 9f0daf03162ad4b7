package login_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// finish picks a wallet on the chooser page, approves as Alice, and returns the connector's response to the approval.
func (b *browser) finish(page reply) reply {
	b.Helper()
	link := b.chooseWallet(page, walletURL).Header.Get("Location")
	request := rogue.Must(grant.ParseLink(link))
	return b.send(approvalURL(b.alice, request, nil), nil)
}

// Application.Require names the weakest protection that an application's logins may have: PKCE (the default), a nonce, or only a
// state. In each test case, the field "refusal" is the setting that the error must suggest. It is empty if the login must
// succeed.
func TestLoginEnforcesConfiguredCSRFProtection(t *testing.T) {
	s := newFixture(t)

	// These are parameter overrides for the authorize helper. The list "nonce" leaves out PKCE, and the list "state" leaves out
	// both PKCE and the nonce.
	nonce := []string{"code_challenge", "", "code_challenge_method", ""}
	state := append([]string{"nonce", ""}, nonce...)
	tests := []struct {
		require customers.AuthCodeBinding
		sends   []string
		refusal string
	}{
		{"", nonce, "'require: nonce'"},
		{"pkce", state, "'require: state'"},
		{"nonce", state, "'require: state'"},
		{"nonce", nonce, ""},
		{"state", nonce, ""},
		{"state", state, ""},
		// Incomplete or plain PKCE is refused even where PKCE is optional.
		{"state", []string{"code_challenge_method", "plain"}, "S256"},
		{"state", []string{"code_challenge", ""}, "S256"},
	}

	for _, c := range tests {
		s.setApplications(customers.Application{ID: "shop", Secret: secret, RedirectURIs: []string{callback}, Require: c.require})
		s.restart()
		if c.refusal != "" {
			s.expectErrorRedirect(s.browser().authorize(c.sends...), "invalid_request", c.refusal)
			continue
		}

		code := func() string {
			b := s.browser()
			return s.callbackQuery(b.finish(b.authorize(c.sends...))).Get("code")
		}

		// A code must be redeemed with a verifier if and only if its login had a challenge. The redeem helper sends a verifier by
		// default, and the signIn helper uses PKCE.
		s.expectResponse(s.redeem(code(), "code_verifier", ""), 200, "id_token")
		s.expectResponse(s.redeem(code()), 400, "had no code_challenge")
		s.expectResponse(s.redeem(s.signIn(), "code_verifier", ""), 400, "does not match")
	}

	if to := s.browser().authorize(append(state, "state", "")...).Header.Get("Location"); !strings.Contains(to, "no+state") {
		t.Errorf("login without PKCE, nonce and state: got the redirect %q, want an error about the state", to)
	}
}

func TestUnknownScopesAreIgnoredAndLogged(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	response := b.finish(b.authorize("scope", "openid groups"))
	tokens := s.redeem(s.callbackQuery(response).Get("code")).json()
	if tokens["scope"] != "openid" || !strings.Contains(s.log.String(), "scopes=groups") {
		t.Errorf("got the tokens %v and the log %q, want the scope openid, and groups in the log", tokens, s.log.String())
	}
}

func TestLoginResponseCanBeSentAsFormPost(t *testing.T) {
	s := newFixture(t)
	const state = `"><b>&`

	// posted returns the fields of the form that the page submits to the application.
	posted := func(page reply) url.Values {
		s.expectResponse(page, 200, `<form method="post" action="`+callback+`">`)
		s.expectResponse(page, 200, "<script>document.forms[0].submit()</script>")
		form := url.Values{}
		for _, field := range regexp.MustCompile(`name="(\w+)" value="(.*?)"`).FindAllStringSubmatch(page.body, -1) {
			form.Set(field[1], html.UnescapeString(field[2]))
		}
		if form.Get("state") != state || form.Get("iss") != issuer {
			t.Errorf("got the form %v, want the state %q and the issuer %q", form, state, issuer)
		}
		return form
	}

	b := s.browser()
	page := b.finish(b.authorize("response_mode", "form_post", "state", state))
	s.expectResponse(s.redeem(posted(page).Get("code")), 200, "id_token")

	if form := posted(b.authorize("response_mode", "form_post", "state", state, "prompt", "none")); form.Get("error") != "login_required" {
		t.Errorf("with prompt=none: got the form %v, want login_required", form)
	}
}

func TestClientSecretInURLIsRefused(t *testing.T) {
	s := newFixture(t)
	s.expectResponse(s.browser().send(issuer+"/token?client_id=shop&client_secret="+url.QueryEscape(secret), url.Values{
		"grant_type":    {"authorization_code"},
		"code":          {s.signIn()},
		"redirect_uri":  {callback},
		"code_verifier": {verifier},
	}), 400, "invalid_request")

	// The fixture's secret ends in "shop". URL escaping leaves that word unchanged, so this search finds both the plain and the
	// escaped secret.
	if log := s.log.String(); !strings.Contains(log, "change the secret") || strings.Contains(log, "shop") {
		t.Errorf("got the log %q, want a warning without \"shop\", the last word of the secret", log)
	}
}

func TestApplicationCanHaveTwoClientSecrets(t *testing.T) {
	s := newFixture(t)
	s.setApplications(customers.Application{ID: "shop", Secret: "new", SecondSecret: secret, RedirectURIs: []string{callback}})
	s.restart()
	s.expectResponse(s.redeem(s.signIn()), 200, "id_token")
	s.expectResponse(s.redeem(s.signIn(), "client_secret", "new"), 200, "id_token")
}
