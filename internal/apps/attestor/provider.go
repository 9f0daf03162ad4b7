package attestor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry/grant"
)

// Provider is the OpenID Connect provider at which the attestor's customers log in.
type Provider struct {
	Issuer, ClientID, Secret string
	Client                   *http.Client // with a time-out

	Scopes []string          // in place of the standard scopes of the kind
	Levels []string          // values of acr, one of which a login must have; none for any
	Names  map[string]string // by our name of a claim, the provider's, where that differs
}

var standardScopes = map[grant.LinkKind][]string{
	grant.LinkPassport: {"profile"}, grant.LinkMobile: {"phone"}, grant.LinkBroadband: {"profile", "address"},
	grant.LinkBank: {"profile"},
}

// login is a Provider whose metadata is known.
type login struct {
	Provider
	oidc *oidc.Provider
}

func (p Provider) discover(ctx context.Context) (*login, error) {
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.Client), p.Issuer)
	if err != nil {
		return nil, fmt.Errorf("the OpenID Connect provider at %s: %.300s", p.Issuer, err)
	}
	return &login{p, found}, nil
}

func (l *login) config(origin string, kind grant.LinkKind) *oauth2.Config {
	scopes := l.Scopes
	if len(scopes) == 0 {
		scopes = standardScopes[kind]
	}
	return &oauth2.Config{ClientID: l.ClientID, ClientSecret: l.Secret, Endpoint: l.oidc.Endpoint(),
		RedirectURL: origin + attest.PathCallback, Scopes: append([]string{oidc.ScopeOpenID}, scopes...)}
}

// address returns where the browser logs in. The person must do that anew: otherwise any program on her machine could
// have her session attest another passport, unseen.
func (l *login) address(origin string, p pending) string {
	options := []oauth2.AuthCodeOption{oidc.Nonce(p.Nonce), oauth2.S256ChallengeOption(p.Verifier),
		oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", "0")}
	if len(l.Levels) > 0 {
		options = append(options, oauth2.SetAuthURLParam("acr_values", strings.Join(l.Levels, " ")))
	}
	return l.config(origin, p.Kind).AuthCodeURL(p.OwnState, options...)
}

// person is who has logged in.
type person struct {
	account string
	claims  map[string]any // under our names
}

// finish verifies the provider's answer. The error is a *refusal if its cause is the person's business.
func (l *login) finish(ctx context.Context, origin string, p pending, answer url.Values, now func() time.Time) (*person, error) {
	switch {
	case answer.Has("iss") && answer.Get("iss") != l.Issuer:
		return nil, fmt.Errorf("the answer is from the issuer %.120q", answer.Get("iss"))
	case answer.Get("error") == "access_denied":
		return nil, refuse("access_denied", "you did not log in")
	case answer.Has("error"):
		return nil, fmt.Errorf("the provider says %.60q: %.200q", answer.Get("error"), answer.Get("error_description"))
	}
	ctx = oidc.ClientContext(ctx, l.Client)
	token, err := l.config(origin, p.Kind).Exchange(ctx, answer.Get("code"), oauth2.VerifierOption(p.Verifier))
	if err != nil {
		return nil, fmt.Errorf("redeem the code: %.300s", err)
	}
	text, _ := token.Extra("id_token").(string)
	id, err := l.oidc.Verifier(&oidc.Config{ClientID: l.ClientID, Now: now}).Verify(ctx, text)
	switch {
	case err != nil:
		return nil, err
	case id.Nonce != p.Nonce || id.Subject == "":
		return nil, errors.New("the ID token has the nonce of another login, or no sub")
	}
	var claims map[string]any
	if err := id.Claims(&claims); err != nil {
		return nil, err
	}
	if err := checkAuthTime(claims, time.Unix(p.Until, 0).Add(-loginLife)); err != nil {
		return nil, err
	}
	if acr, _ := claims["acr"].(string); len(l.Levels) > 0 && !slices.Contains(l.Levels, acr) {
		return nil, refuse("access_denied", "this way to log in is too weak for a link: use a stronger one")
	}
	if err := l.addUserInfo(ctx, token, id.Subject, claims); err != nil {
		return nil, err
	}
	return &person{id.Subject, l.renamed(claims)}, nil
}

// clockSkew is how far the provider's clock may be behind.
const clockSkew = time.Minute

// checkAuthTime checks that she has logged in anew. A browser can take prompt and max_age out of the address.
func checkAuthTime(claims map[string]any, begun time.Time) error {
	seconds, ok := claims["auth_time"].(float64)
	switch {
	case !ok:
		return errors.New("the ID token has no auth_time in seconds: the provider must give it when it gets max_age")
	case seconds < float64(begun.Add(-clockSkew).Unix()):
		return fmt.Errorf("auth_time is %.0f s before the login began: the provider has not asked anew, or a clock is wrong",
			float64(begun.Unix())-seconds)
	}
	return nil
}

// addUserInfo adds the claims that many providers keep out of the ID token.
func (l *login) addUserInfo(ctx context.Context, token *oauth2.Token, account string, claims map[string]any) error {
	if l.oidc.UserInfoEndpoint() == "" {
		return nil
	}
	info, err := l.oidc.UserInfo(ctx, oauth2.StaticTokenSource(token))
	switch {
	case err != nil:
		return fmt.Errorf("userinfo: %.300s", err)
	case info.Subject != account:
		return errors.New("userinfo is about another account than the ID token")
	}
	return info.Claims(&claims)
}

// renamed returns the claims under our names. It leaves out those that the provider calls unverified.
func (l *login) renamed(theirs map[string]any) map[string]any {
	ours := maps.Clone(theirs)
	for name, their := range l.Names {
		ours[name] = theirs[their]
	}
	unverified := func(their string) bool { v := theirs[their+"_verified"]; return v == false || v == "false" }
	maps.DeleteFunc(ours, func(name string, _ any) bool {
		// The flag under our name counts too, unless it is about another claim of the provider.
		return unverified(cmp.Or(l.Names[name], name)) || theirs[name] == nil && unverified(name)
	})
	return ours
}
