package login

import (
	"context"
	"encoding/json/v2"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// server implements the OAuth endpoints for zitadel/oidc, which parses the requests. All other methods of the library's interface
// return an error.
type server struct {
	op.UnimplementedServer
	p *Provider
}

// client is an authenticated application. The embedded op.Client is nil. That is safe, because zitadel/oidc calls only GetID and
// GrantTypes on these routes.
type client struct {
	op.Client
	id string
}

func (c client) GetID() string              { return c.id }
func (client) GrantTypes() []oidc.GrantType { return []oidc.GrantType{oidc.GrantTypeCode} }

// typAccess is the JWT typ header that distinguishes an access token from an ID token (RFC 9068).
const typAccess = "at+jwt"

// accessClaims are the claims of an access token, which is valid only at the userinfo endpoint.
type accessClaims struct {
	Issuer      string       `json:"iss"`
	Audience    string       `json:"aud"`
	Passport    registry.ID  `json:"sub"`
	Application string       `json:"client_id"`
	Login       string       `json:"jti"`
	Scope       string       `json:"scope"`
	Iat         int64        `json:"iat"`
	Exp         int64        `json:"exp"`
	Key         jws.Multikey `json:"dcann_key"`
	Permission  string       `json:"dcann_permission,omitempty"`
}

func (s server) Discovery(context.Context, *op.Request[struct{}]) (*op.Response, error) {
	issuer := s.p.config.Issuer
	return op.NewResponse(&oidc.DiscoveryConfiguration{
		Issuer: issuer, AuthorizationEndpoint: issuer + pathAuthorize, TokenEndpoint: issuer + pathToken,
		UserinfoEndpoint: issuer + pathUserinfo, JwksURI: issuer + pathKeys,

		ScopesSupported:                   union(slices.Collect(maps.Keys(s.p.config.Scopes)), []string{oidc.ScopeOpenID}),
		ResponseTypesSupported:            []string{string(oidc.ResponseTypeCode)},
		ResponseModesSupported:            []string{string(oidc.ResponseModeQuery), string(oidc.ResponseModeFormPost)},
		GrantTypesSupported:               client{}.GrantTypes(),
		CodeChallengeMethodsSupported:     []oidc.CodeChallengeMethod{oidc.CodeChallengeMethodS256},
		SubjectTypesSupported:             []string{"public"},
		IDTokenSigningAlgValuesSupported:  []string{string(jose.RS256)},
		TokenEndpointAuthMethodsSupported: []oidc.AuthMethod{oidc.AuthMethodBasic, oidc.AuthMethodPost},
		ClaimsSupported: []string{"iss", "sub", "aud", "exp", "iat", "auth_time", "nonce", "name", "given_name", "family_name",
			"email", "email_verified", "address", claimPermission},

		AuthorizationResponseIssParameterSupported: true,
	}), nil
}

func (s server) Keys(ctx context.Context, _ *op.Request[struct{}]) (*op.Response, error) {
	keys, err := s.p.keys.current(ctx)
	if err != nil {
		return nil, s.refusal(ctx, err)
	}
	return op.NewResponse(keys.public()), nil
}

func (s server) VerifyClient(_ context.Context, r *op.Request[op.ClientCredentials]) (op.Client, error) {
	app, _ := s.p.config.Store.Application(r.Data.ClientID)
	if !app.MatchesSecret(r.Data.ClientSecret) {
		return nil, op.NewStatusError(oidc.ErrInvalidClient().WithDescription("client_id or the secret is wrong: "+
			"send those of an application in the connector's settings, with Basic or in the body"),
			http.StatusUnauthorized)
	}
	return client{id: app.ID}, nil
}

// normaliseSecret rejects a request that has the client secret in its URL. It also URL-encodes the secret in Basic credentials,
// unless the client has already encoded it. Many clients omit this encoding, although RFC 6749 requires it and zitadel/oidc
// expects it.
func (p *Provider) normaliseSecret(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("client_secret") {
			const advice = "the token request has client_secret in its URL, where proxies log it: " +
				"send it in the body or with HTTP Basic authentication, and change the secret"
			p.config.Log.Warn(advice)
			op.WriteError(w, r, oidc.ErrInvalidRequest().WithDescription(advice), slog.New(slog.DiscardHandler))
			return
		}

		if id, raw, ok := r.BasicAuth(); ok {
			app, _ := p.config.Store.Application(id)
			if _, err := url.QueryUnescape(raw); err != nil || app.MatchesSecret(raw) {
				r = r.Clone(r.Context())
				r.SetBasicAuth(id, url.QueryEscape(raw))
			}
		}
		next.ServeHTTP(w, r)
	})
}

func (s server) CodeExchange(ctx context.Context, r *op.ClientRequest[oidc.AccessTokenRequest]) (*op.Response, error) {
	tokens, err := s.exchange(ctx, r.Client.GetID(), r.Data)
	return op.NewResponse(tokens), s.refusal(ctx, err)
}

func (s server) exchange(ctx context.Context, application string, asked *oidc.AccessTokenRequest,
) (*oidc.AccessTokenResponse, error) {
	keys, err := s.p.keys.current(ctx)
	if err != nil {
		return nil, err
	}
	var c code
	if !keys.decrypt(asCode, asked.Code, &c) || c.Login.Application != application {
		return nil, oidc.ErrInvalidGrant().WithDescription("the code was not issued to this application: send it whole, with the login's client_id")
	}

	l := &c.Login
	now := s.p.now()
	if fault := c.fault(asked, now); fault != "" {
		if err := s.p.rows.burn(ctx, l.ID); err != nil {
			return nil, err
		}
		return nil, oidc.ErrInvalidGrant().WithDescription("%s", fault)
	}

	access := accessClaims{Issuer: s.p.config.Issuer, Audience: s.p.config.Issuer + pathUserinfo, Passport: c.Passport,
		Application: application, Login: l.ID, Scope: strings.Join(l.Scopes, " "), Iat: now.Unix(), Exp: now.Add(tokenLife).Unix(),
		Key: c.Key, Permission: c.Permission}
	is, err := s.p.rows.get(ctx, l.ID)
	if err != nil {
		return nil, err
	}
	var claims map[string]any
	if is == answered { // read the claims before redeeming the code, so that a retry works after an outage
		claims, err = s.p.claims(ctx, &access)
		switch {
		case errors.Is(err, customers.ErrNotFound):
			return nil, oidc.ErrInvalidGrant().WithDescription("the customer was signed out or forgotten: begin a new login")
		case err != nil:
			return nil, err
		}
	}

	switch first, err := s.p.rows.redeem(ctx, l.ID); {
	case err != nil:
		return nil, err
	case !first || is != answered:
		return nil, oidc.ErrInvalidGrant().WithDescription("the code was used before, and its tokens have ended now: redeem each code once")
	}
	return issue(keys, &c, &access, claims)
}

// fault returns the reason why this request cannot redeem the code, or "".
func (c *code) fault(asked *oidc.AccessTokenRequest, now time.Time) string {
	challenge := &oidc.CodeChallenge{Challenge: c.Login.Challenge, Method: oidc.CodeChallengeMethodS256}
	switch {
	case now.Sub(time.Unix(c.Time, 0)) > codeLife:
		return "the code has expired: redeem it within a minute"
	case asked.RedirectURI != c.Login.RedirectURI:
		return "redirect_uri is not that of the login: send the same in both requests"
	case c.Login.Challenge == "" && asked.CodeVerifier != "": // an attacker may have stripped the challenge (RFC 9700, 4.8.2)
		return "the login had no code_challenge: send both that and code_verifier, or neither"
	case c.Login.Challenge != "" && (asked.CodeVerifier == "" || !oidc.VerifyCodeChallenge(challenge, asked.CodeVerifier)):
		return "code_verifier does not match the login's code_challenge: send the verifier of this login"
	}
	return ""
}

func issue(keys *keySet, c *code, access *accessClaims, claims map[string]any) (_ *oidc.AccessTokenResponse, err error) {
	tokens := &oidc.AccessTokenResponse{TokenType: oidc.BearerToken, ExpiresIn: uint64(tokenLife.Seconds()), Scope: c.Login.Scopes}
	if tokens.AccessToken, err = keys.sign(typAccess, access); err != nil {
		return nil, err
	}
	id := &oidc.IDTokenClaims{Claims: claims, TokenClaims: oidc.TokenClaims{Issuer: access.Issuer, Subject: string(c.Passport),
		Audience: oidc.Audience{access.Application}, IssuedAt: oidc.Time(access.Iat), Expiration: oidc.Time(access.Exp),
		AuthTime: oidc.Time(c.Time), Nonce: c.Login.Nonce}}
	if id.AccessTokenHash, err = oidc.ClaimHash(tokens.AccessToken, jose.RS256); err != nil {
		return nil, err
	}
	tokens.IDToken, err = keys.sign("JWT", id)
	return tokens, err
}

func (s server) UserInfo(ctx context.Context, r *op.Request[oidc.UserInfoRequest]) (*op.Response, error) {
	claims, err := s.userinfo(ctx, r.Data.AccessToken)
	if errors.Is(err, customers.ErrNotFound) {
		return nil, op.NewStatusError(&oidc.Error{ErrorType: "invalid_token", Description: "the token is invalid, or has ended"},
			http.StatusUnauthorized)
	}
	return op.NewResponse(claims), s.refusal(ctx, err)
}

// userinfo returns the claims for an access token, or customers.ErrNotFound if the token is invalid.
func (s server) userinfo(ctx context.Context, token string) (map[string]any, error) {
	keys, err := s.p.keys.current(ctx)
	if err != nil {
		return nil, err
	}
	var access accessClaims
	if json.Unmarshal(keys.verify(typAccess, token), &access) != nil || s.p.now().Unix() >= access.Exp {
		return nil, customers.ErrNotFound
	}

	_, listed := s.p.config.Store.Application(access.Application)
	switch is, err := s.p.rows.get(ctx, access.Login); {
	case err != nil:
		return nil, err
	case is != redeemed || !listed:
		return nil, customers.ErrNotFound
	}
	return s.p.claims(ctx, &access)
}

// The method refusal returns the error to hand to zitadel/oidc. An OAuth error is returned unchanged. Any other error is an
// outage, and is replaced with a generic error, so that the library neither logs the original message nor sends it to the client.
func (s server) refusal(ctx context.Context, err error) error {
	if _, ok := errors.AsType[*oidc.Error](err); ok || err == nil {
		return err
	}
	s.p.failure(ctx, err)
	return op.NewStatusError(&oidc.Error{ErrorType: "temporarily_unavailable", Description: outage(err)},
		http.StatusServiceUnavailable)
}
