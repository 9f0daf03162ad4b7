package login_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// finish signs her in from the page of wallets, and returns what the browser gets for her wallet's answer.
func (b *browser) finish(page reply) reply {
	b.Helper()
	return b.send(yes(b.alice, rogue.Must(grant.ParseLink(b.choose(page, wallet).Header.Get("Location"))), nil), nil)
}

func TestLoginEnforcesRequiredPKCENonceOrState(t *testing.T) {
	s := newScene(t)
	nonce := []string{"code_challenge", "", "code_challenge_method", ""}
	state := append([]string{"nonce", ""}, nonce...)
	for _, c := range []struct {
		require customers.Binding
		sends   []string
		refusal string
	}{
		{"", nonce, "'require: nonce'"}, {"pkce", state, "'require: state'"}, {"nonce", state, "'require: state'"},
		{"nonce", nonce, ""}, {"state", nonce, ""}, {"state", state, ""},
		{"state", []string{"code_challenge_method", "plain"}, "S256"}, {"state", []string{"code_challenge", ""}, "S256"},
	} {
		s.list(customers.Application{ID: "shop", Secret: secret, RedirectURIs: []string{callback}, Require: c.require})
		s.restart()
		if c.refusal != "" {
			s.turnedBack(s.browser().authorize(c.sends...), "invalid_request", c.refusal)
			continue
		}
		code := func() string {
			b := s.browser()
			return s.atApplication(b.finish(b.authorize(c.sends...))).Get("code")
		}
		s.says(s.redeem(code(), "code_verifier", ""), 200, "id_token")
		s.says(s.redeem(code()), 400, "had no code_challenge")
		s.says(s.redeem(s.signIn(), "code_verifier", ""), 400, "does not match")
	}
	if to := s.browser().authorize(append(state, "state", "")...).Header.Get("Location"); !strings.Contains(to, "no+state") {
		t.Error("a login that sends nothing leads to", to)
	}
}

func TestUnknownScopesAreIgnoredAndLogged(t *testing.T) {
	s := newScene(t)
	b := s.browser()
	tokens := s.redeem(s.atApplication(b.finish(b.authorize("scope", "openid groups"))).Get("code")).json()
	if tokens["scope"] != "openid" || !strings.Contains(s.log.String(), "scopes=groups") {
		t.Error(tokens, s.log.String())
	}
}

func TestFormPostReturnsCodeAndErrors(t *testing.T) {
	s := newScene(t)
	const state = `"><b>&`
	posted := func(page reply) url.Values {
		s.says(page, 200, `<form method="post" action="`+callback+`">`)
		s.says(page, 200, "<script>document.forms[0].submit()</script>")
		form := url.Values{}
		for _, field := range regexp.MustCompile(`name="(\w+)" value="(.*?)"`).FindAllStringSubmatch(page.body, -1) {
			form.Set(field[1], html.UnescapeString(field[2]))
		}
		if form.Get("state") != state || form.Get("iss") != issuer {
			t.Error(form)
		}
		return form
	}
	b := s.browser()
	s.says(s.redeem(posted(b.finish(b.authorize("response_mode", "form_post", "state", state))).Get("code")), 200, "id_token")
	if form := posted(b.authorize("response_mode", "form_post", "state", state, "prompt", "none")); form.Get("error") != "login_required" {
		t.Error(form)
	}
}

func TestClientSecretInURLWorksWithWarning(t *testing.T) {
	s := newScene(t)
	s.says(s.browser().send(issuer+"/token?client_id=shop&client_secret="+url.QueryEscape(secret), url.Values{
		"grant_type": {"authorization_code"}, "code": {s.signIn()}, "redirect_uri": {callback}, "code_verifier": {verifier}}), 200, "id_token")
	if log := s.log.String(); !strings.Contains(log, "deprecated") || strings.Contains(log, "shop") {
		t.Error(log)
	}
}

func TestBothClientSecretsAreAccepted(t *testing.T) {
	s := newScene(t)
	s.list(customers.Application{ID: "shop", Secret: "new", SecondSecret: secret, RedirectURIs: []string{callback}})
	s.restart()
	s.says(s.redeem(s.signIn()), 200, "id_token")
	s.says(s.redeem(s.signIn(), "client_secret", "new"), 200, "id_token")
}
