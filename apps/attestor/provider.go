package attestor

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/registry/grant"
)

// IdentityProvider is the OpenID Connect identity provider at which the attestor's customers log in.
type IdentityProvider struct {
	Issuer          string   `flag:"oidc-issuer" arg:"URL" help:"URL of your OpenID Connect provider"`
	ClientID        string   `flag:"oidc-client-id" help:"the attestor's client ID at the provider"`
	KeyID           string   `flag:"oidc-client-key-id" help:"kid of --oidc-client-key at the provider (default: its thumbprint)"`
	Push            bool     `flag:"oidc-push" help:"use pushed authorization requests (default: if the provider requires them of all clients)"`
	RequireVerified bool     `flag:"oidc-require-verified" help:"attest a number or an e-mail address only if the provider's NAME_verified is true; turn it off for a provider that verifies them all, but sends no such flag"`
	Scopes          []string `flag:"oidc-scope" help:"scopes to request besides openid (default: profile, phone or address, depending on the kind)"`
	Levels          []string `flag:"oidc-acr" help:"require one of these acr values (default: accept any login)"`

	Client *http.Client // must have a timeout
	// CurrentSecret returns the client secret, which can change over time. The function may be nil.
	CurrentSecret func() string
	// Key is an RSA, P-256 or Ed25519 key for private_key_jwt authentication. It is used instead of a client secret.
	Key crypto.Signer
	// Names maps a standard claim name to the identity provider's name for that claim, if the two differ.
	Names map[string]string
}

func (p IdentityProvider) secret() string {
	if p.CurrentSecret != nil {
		return p.CurrentSecret()
	}
	return ""
}

var standardScopes = map[grant.LinkKind][]string{
	grant.LinkPassport: {"profile"}, grant.LinkMobile: {"phone"}, grant.LinkBroadband: {"profile", "address"},
	grant.LinkBank: {"profile"},
}

// login is an IdentityProvider together with its discovered metadata.
type login struct {
	IdentityProvider
	oidc   *oidc.Provider
	offers struct {
		PushURL    string   `json:"pushed_authorization_request_endpoint"`
		MustPush   bool     `json:"require_pushed_authorization_requests"`
		Algorithms []string `json:"token_endpoint_auth_signing_alg_values_supported"`
	}
}

func (p IdentityProvider) discover(ctx context.Context) (*login, error) {
	l := &login{IdentityProvider: p}
	var err error
	l.oidc, err = oidc.NewProvider(oidc.ClientContext(ctx, p.Client), p.Issuer)
	if err == nil {
		err = l.oidc.Claims(&l.offers)
	}

	l.Push = l.Push || l.offers.MustPush
	switch algorithms := l.offers.Algorithms; {
	case err != nil:
	case l.Push && l.offers.PushURL == "":
		err = errors.New("the identity provider's metadata has no pushed_authorization_request_endpoint, " +
			"which the setting 'oidc-push' needs")
	case l.Key != nil && len(algorithms) > 0 && !slices.Contains(algorithms, string(l.algorithm())):
		err = fmt.Errorf("the key in the setting 'oidc-client-key' is for the algorithm %s, but the identity provider accepts only %s",
			l.algorithm(), strings.Join(algorithms, ", "))
	}
	if err != nil {
		return nil, fmt.Errorf("the OpenID Connect provider at %s: %.300s", p.Issuer, err)
	}
	return l, nil
}

func (l *login) config(origin string, kind grant.LinkKind) *oauth2.Config {
	scopes := l.Scopes
	if len(scopes) == 0 {
		scopes = standardScopes[kind]
	}
	endpoint := l.oidc.Endpoint()
	if l.Key != nil {
		endpoint.AuthStyle = oauth2.AuthStyleInParams // by default, oauth2 first tries Basic authentication with an empty password
	}
	return &oauth2.Config{ClientID: l.ClientID, ClientSecret: l.secret(), Endpoint: endpoint,
		RedirectURL: origin + attest.PathCallback, Scopes: append([]string{oidc.ScopeOpenID}, scopes...)}
}

// address returns the identity provider's login URL. The URL forces the user to log in again. Otherwise any program on the
// holder's machine could silently use an existing session to get another passport attested.
func (l *login) address(ctx context.Context, origin string, p pending, now time.Time) (string, error) {
	options := []oauth2.AuthCodeOption{oidc.Nonce(p.Nonce), oauth2.S256ChallengeOption(p.Verifier),
		oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", "0")}
	if len(l.Levels) > 0 {
		options = append(options, oauth2.SetAuthURLParam("acr_values", strings.Join(l.Levels, " ")))
	}

	config := l.config(origin, p.Kind)
	if !l.Push {
		return config.AuthCodeURL(p.OwnState, options...), nil
	}

	page := config.Endpoint.AuthURL
	separator := "?"
	if strings.Contains(page, "?") {
		separator = "&"
	}
	form, _ := url.ParseQuery(strings.TrimPrefix(config.AuthCodeURL(p.OwnState, options...), page+separator)) // always a valid query
	uri, err := l.push(ctx, form, now)
	return page + separator + url.Values{"client_id": {l.ClientID}, "request_uri": {uri}}.Encode(), err
}

// person is the user who has logged in.
type person struct {
	account string
	claims  map[string]any // keyed by the attestor's claim names

	unflagged []string // the claims that were omitted because they have no NAME_verified flag
	noInfo    error    // the userinfo endpoint's error. If set, all claims come from the ID token.
}

// finish verifies the identity provider's response. The error is a *refusal if the holder caused it and should see it.
func (l *login) finish(ctx context.Context, origin string, p pending, answer url.Values, now func() time.Time) (*person, error) {
	switch {
	case answer.Has("iss") && answer.Get("iss") != l.Issuer:
		return nil, fmt.Errorf("the login response names an unexpected issuer, %.120q", answer.Get("iss"))
	case answer.Get("error") == "access_denied":
		return nil, refuse("access_denied", "you did not log in")
	case answer.Has("error"):
		return nil, fmt.Errorf("the identity provider says %.60q: %.200q", answer.Get("error"), answer.Get("error_description"))
	}

	ctx = oidc.ClientContext(ctx, l.Client)
	token, err := l.exchange(ctx, origin, p, answer.Get("code"), now())
	if err != nil {
		return nil, fmt.Errorf("cannot exchange the login's authorization code for a token: %.300s", err)
	}

	text, _ := token.Extra("id_token").(string)
	id, err := l.oidc.Verifier(&oidc.Config{ClientID: l.ClientID, Now: now}).Verify(ctx, text)
	switch {
	case err != nil:
		return nil, err
	case id.Nonce != p.Nonce || id.Subject == "":
		return nil, errors.New("the identity provider's ID token has the nonce of another login, or lacks the claim 'sub'")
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

	noInfo := l.addUserInfo(ctx, token, id.Subject, claims)
	user := &person{account: id.Subject, noInfo: noInfo}
	if user.noInfo != nil && !errors.Is(user.noInfo, errUserInfoRefused) {
		return nil, user.noInfo
	}
	user.claims, user.unflagged = l.renamed(claims)
	return user, nil
}

func (l *login) exchange(ctx context.Context, origin string, p pending, code string, now time.Time) (*oauth2.Token, error) {
	assertion, err := l.assertion(now)
	if err != nil {
		return nil, err
	}
	options := []oauth2.AuthCodeOption{oauth2.VerifierOption(p.Verifier)}
	for name := range assertion {
		options = append(options, oauth2.SetAuthURLParam(name, assertion.Get(name)))
	}
	return l.config(origin, p.Kind).Exchange(ctx, code, options...)
}

var errNoAuthTime = errors.New("the ID token has no auth_time claim (in seconds), " +
	"so the attestor cannot confirm that the login is fresh: configure the identity provider to add that claim for this client, " +
	"or use a provider that honours max_age")

// clockSkew is how far the identity provider's clock may be behind.
const clockSkew = time.Minute

// checkAuthTime checks that the login is fresh. Requesting a fresh login is not enough, because a browser can remove
// prompt and max_age from the URL.
func checkAuthTime(claims map[string]any, begun time.Time) error {
	seconds, ok := claims["auth_time"].(float64)
	switch {
	case !ok:
		return errNoAuthTime
	case seconds < float64(begun.Add(-clockSkew).Unix()):
		return fmt.Errorf("the ID token's auth_time is %.0f s before the login began: "+
			"the identity provider did not prompt for a new login, or a clock is wrong",
			float64(begun.Unix())-seconds)
	}
	return nil
}
