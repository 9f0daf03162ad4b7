package gate

import (
	"encoding/json/v2"
	"net/http"
	"net/url"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The method token handles POST dcann/token: the OAuth client credentials grant, with a signed client assertion (RFC 7523).
func (h *handlers) token(c *call) error {
	req, err := h.parseTokenRequest(c)
	if err != nil {
		return err
	}

	answer, err := h.tokens.Issue(c.r.Context(), req)
	if err != nil {
		return err
	}

	c.w.Header().Set("Pragma", "no-cache") // RFC 6749, section 5.1
	return c.writeJSON(http.StatusOK, answer)
}

// parseTokenRequest reads the form, and runs the checks that do not need the client's record.
func (h *handlers) parseTokenRequest(c *call) (tokens.Request, error) {
	body, err := c.body("application/x-www-form-urlencoded", 2*grant.MaxText)
	if err != nil {
		return tokens.Request{}, err
	}
	form, err := url.ParseQuery(strings.TrimSpace(string(body)))
	if err != nil {
		return tokens.Request{}, grant.Errorf(vault.Invalid,
			"the request body is malformed: expected application/x-www-form-urlencoded")
	}
	for name, values := range form {
		if len(values) > 1 {
			return tokens.Request{}, grant.Errorf(vault.Invalid, "the parameter %.40q appears twice", name)
		}
	}

	scope := vault.Scope(strings.TrimSpace(form.Get("scope")))
	_, isGrant := tokens.BearerToken{Scope: scope}.GrantName()
	switch {
	case form.Get("grant_type") == "":
		return tokens.Request{}, grant.Errorf(vault.Invalid, "grant_type is missing: expected client_credentials")
	case form.Get("grant_type") != "client_credentials":
		return tokens.Request{}, grant.Errorf(wrongGrantType, "grant_type: expected client_credentials")
	case !isGrant && scope != vault.ScopeHolder && scope != vault.ScopeGrantee:
		return tokens.Request{}, grant.Errorf(unknownScope,
			"the parameter 'scope' is invalid: expected 'grant:<name>', 'grantee' or 'holder'. %s", tokens.HowToFindGrantID)
	case form.Get("client_assertion_type") != vault.AssertionType:
		return tokens.Request{}, grant.Errorf(vault.Unauthorised, "the parameter 'client_assertion_type' must be %s: "+
			"a gate accepts no secrets, only signed client assertions",
			vault.AssertionType)
	}

	text := form.Get("client_assertion")
	audience := h.issuers.IssuerURLForAudience(c.r.Context(), claimedAudience(text))
	a, err := grant.ParseAssertion(text, audience, h.now())
	switch id := form.Get("client_id"); {
	case err != nil:
		return tokens.Request{}, grant.Errorf(vault.Unauthorised, "client_assertion: %v", err)
	case id != "" && id != string(a.Client):
		return tokens.Request{}, grant.Errorf(vault.Unauthorised,
			"client_id: expected the same as the issuer (iss) of the client assertion")
	}
	return tokens.Request{Scope: scope, Assertion: a, Issuer: audience, From: c.from, GrantText: form.Get("dcann_grant")}, nil
}

// claimedAudience returns a JWT's audience if it has exactly one, or "". It verifies nothing; grant.ParseAssertion does that.
func claimedAudience(jwt string) string {
	_, rest, _ := strings.Cut(jwt, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := jws.DecodeBase64(encoded)
	if err != nil {
		return ""
	}

	var claims struct {
		Aud any `json:"aud"`
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		return ""
	}
	if list, ok := claims.Aud.([]any); ok && len(list) == 1 {
		claims.Aud = list[0]
	}
	audience, _ := claims.Aud.(string)
	return audience
}
