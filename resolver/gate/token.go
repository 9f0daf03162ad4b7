package gate

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// token answers POST dcann/token: the OAuth client credentials grant, with a signed client assertion (RFC 7523).
func (h *handlers) token(c *call) error {
	scope, assertion, err := parseTokenRequest(c, h.now())
	if err != nil {
		return err
	}

	req := tokenRequest{scope: scope, assertion: assertion, issuer: c.self.Issuer, from: c.from}
	answer, err := h.tokens.issue(c.r.Context(), req)
	if err != nil {
		return err
	}

	c.w.Header().Set("Pragma", "no-cache") // RFC 6749, section 5.1
	return c.writeJSON(http.StatusOK, answer)
}

// parseTokenRequest reads the form, and makes the checks that need no registry record.
func parseTokenRequest(c *call, now time.Time) (vault.Scope, *grant.Assertion, error) {
	body, err := c.body("application/x-www-form-urlencoded", 2*grant.MaxText)
	if err != nil {
		return "", nil, err
	}
	form, err := url.ParseQuery(strings.TrimSpace(string(body)))
	if err != nil {
		return "", nil, grant.Errorf(vault.Invalid, "the request body is malformed: expected application/x-www-form-urlencoded")
	}
	for name, values := range form {
		if len(values) > 1 {
			return "", nil, grant.Errorf(vault.Invalid, "the parameter %.40q appears twice", name)
		}
	}

	scope := vault.Scope(strings.TrimSpace(form.Get("scope")))
	_, isGrant := bearer{scope: scope}.grant()
	switch {
	case form.Get("grant_type") == "":
		return "", nil, grant.Errorf(vault.Invalid, "grant_type is missing: expected client_credentials")
	case form.Get("grant_type") != "client_credentials":
		return "", nil, grant.Errorf(wrongGrantType, "grant_type: expected client_credentials")
	case !isGrant && scope != vault.ScopeHolder && scope != vault.ScopeGrantee:
		return "", nil, grant.Errorf(unknownScope, "the parameter 'scope' is invalid: expected 'grant:<name>', 'grantee' or 'holder'")
	case form.Get("client_assertion_type") != vault.AssertionType:
		return "", nil, grant.Errorf(vault.Unauthorised, "the parameter 'client_assertion_type' must be %s: "+
			"a gate accepts no secrets, only signed client assertions",
			vault.AssertionType)
	}

	a, err := grant.ParseAssertion(form.Get("client_assertion"), c.self.Issuer, now)
	switch id := form.Get("client_id"); {
	case err != nil:
		return "", nil, grant.Errorf(vault.Unauthorised, "client_assertion: %v", err)
	case id != "" && id != string(a.Client):
		return "", nil, grant.Errorf(vault.Unauthorised,
			"client_id: expected the same as the issuer (iss) of the client assertion")
	}
	return scope, a, nil
}
