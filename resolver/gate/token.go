package gate

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// errNotGrantee is the one answer for whoever does not prove to be the grantee of a grant that is here.
var errNotGrantee = grant.Errorf(vault.Unauthorised,
	"this vault has no such grant for this client, or the assertion is not signed with a sign key that the client has in use")

// token answers POST dcann/token: client credentials, with an assertion of RFC 7523.
func (g *Gate) token(c *call) error {
	scope, assertion, err := g.tokenRequest(c)
	if err != nil {
		return err
	}
	answer := vault.Token{TokenType: "Bearer", ExpiresIn: int64(TokenLife / time.Second)}
	b := bearer{scope: scope, client: assertion.Client, expires: g.now().Add(TokenLife).Unix()}
	if name, ok := b.grant(); ok {
		b.key, err = g.grantToken(c, name, assertion, &answer)
	} else {
		b.key, err = g.authenticate(c, assertion, scope)
	}
	if err != nil {
		return err
	}
	answer.AccessToken = b.seal(g.secret)
	return c.json(http.StatusOK, answer)
}

// tokenRequest makes the checks that need no record.
func (g *Gate) tokenRequest(c *call) (vault.Scope, *grant.Assertion, error) {
	body, err := c.body("application/x-www-form-urlencoded", 2*grant.MaxText)
	if err != nil {
		return "", nil, err
	}
	form, err := url.ParseQuery(strings.TrimSpace(string(body)))
	if err != nil {
		return "", nil, grant.Errorf(vault.Invalid, "the body is not a form")
	}
	for name, values := range form {
		if len(values) > 1 {
			return "", nil, grant.Errorf(vault.Invalid, "the parameter %.40q stands twice", name)
		}
	}
	scope := vault.Scope(strings.TrimSpace(form.Get("scope")))
	_, isGrant := bearer{scope: scope}.grant()
	switch {
	case form.Get("grant_type") != "client_credentials":
		return "", nil, grant.Errorf(wrongGrantType, "grant_type: expected client_credentials")
	case !isGrant && scope != vault.ScopeHolder && scope != vault.ScopeGrantee:
		return "", nil, grant.Errorf(unknownScope, "scope: expected one of grant:<name>, grantee and holder")
	case form.Get("client_assertion_type") != vault.AssertionType:
		return "", nil, grant.Errorf(vault.Unauthorised, "client_assertion_type: expected %s; a gate has no secrets", vault.AssertionType)
	}
	a, err := grant.ParseAssertion(form.Get("client_assertion"), c.self.Issuer, g.now())
	switch id := form.Get("client_id"); {
	case err != nil:
		return "", nil, grant.Errorf(vault.Unauthorised, "client_assertion: %v", err)
	case id != "" && id != string(a.Client):
		return "", nil, grant.Errorf(vault.Unauthorised, "client_id: expected the same as iss in the assertion")
	case a.Issued.Unix() < g.restored:
		return "", nil, grant.Errorf(vault.Unauthorised, "the assertion is from before the vault was restored; the time here is %s",
			g.now().UTC().Format(time.RFC3339))
	}
	return scope, a, nil
}

// grantToken authenticates the grantee, and puts into the answer what the grant allows now.
func (g *Gate) grantToken(c *call, name grant.Name, a *grant.Assertion, answer *vault.Token) (jws.Multikey, error) {
	ctx := c.r.Context()
	var row grantRow
	var signed grantTexts
	err := g.store.view(ctx, func(t *rows) error {
		if !t.get(grants+string(name), &row) || row.Content.Grantee.ID != a.Client || !t.get(texts+string(name), &signed) {
			return errNotGrantee
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	key, err := g.authenticate(c, a, vault.ScopeOf(name))
	if err != nil {
		return "", err
	}
	if row.Content.LinksAlone() {
		if _, err := g.allow(ctx, name, key, "", func([]string) string { return "" }); err != nil {
			return "", err
		}
		answer.Grant = signed.Grant
		return key, nil
	}
	detail := vault.Detail{Type: grant.DetailType, Actions: row.Content.Actions}
	var refusal error
	for _, path := range row.Content.Paths {
		if _, err := g.allow(ctx, name, key, "", func([]string) string { return path }); err == nil {
			detail.Locations = append(detail.Locations, c.self.Issuer+path+"/")
		} else if refusal == nil {
			refusal = err
		}
	}
	if detail.Locations == nil {
		return "", refusal
	}
	answer.Grant, answer.Details = signed.Grant, []vault.Detail{detail}
	return key, nil
}

// authenticate checks the signature of an assertion, and uses the assertion up. It returns the key.
func (g *Gate) authenticate(c *call, a *grant.Assertion, scope vault.Scope) (jws.Multikey, error) {
	ctx := c.r.Context()
	var known account
	found, err := g.store.read(ctx, accounts+string(a.Client), &known)
	if err != nil {
		return "", err
	}
	use := registry.UseSign
	if scope == vault.ScopeHolder {
		use = registry.UseAuth
	}
	verify := func(p *party) (jws.Multikey, error) {
		keys, err := g.lastKeys(p, known)
		if err != nil {
			return "", err
		}
		key, err := a.Verify(keys.Record, use)
		if unknown := refusalFor(p.aged(KeepKeys, g.now())); err != nil && unknown != nil {
			return "", unknown // as for a stranger
		}
		return key, err
	}
	// A holder's record is always asked for: signing in after a theft locks the thief out. Others' records are if
	// the key is not the cached one. Whoever fails learns nothing, not even whether this is a customer.
	key, err := jws.Multikey(""), error(grant.KeyGone)
	if found && scope != vault.ScopeHolder {
		key, err = verify(g.parties.atLeast(ctx, a.Client, known.Seq))
	}
	if err != nil {
		if wait := g.lookups.Take(c.from, 1, g.now()); wait == 0 {
			key, err = verify(g.parties.afresh(ctx, a.Client))
		} else {
			if found {
				key, err = verify(g.parties.atLeast(ctx, a.Client, known.Seq))
			}
			if err != nil && !strings.HasPrefix(string(scope), vault.ScopePrefix) {
				return "", &grant.Error{Reason: vault.RateLimited, Detail: "too many sign-ins from this address", RetryAfter: wait}
			}
		}
	}
	if err != nil {
		return "", notAuthenticated(err, scope)
	}
	return key, g.spend(ctx, a)
}

// notAuthenticated returns the answer to a client whose assertion proves nothing.
func notAuthenticated(err error, scope vault.Scope) error {
	_, isGrant := bearer{scope: scope}.grant()
	switch {
	case isGrant && vault.Temporary(err):
		return &grant.Error{Reason: vault.Unavailable, Detail: "the client's keys cannot be proved now", RetryAfter: 5 * time.Second}
	case isGrant:
		return errNotGrantee
	case errors.Is(err, grant.KeyGone) || grant.ReasonOf(err) == "":
		return grant.Errorf(vault.Unauthorised, "client_assertion: %v", err)
	}
	return err
}

// mayLookUp reports whether the client's address may make the gate ask a registry at once.
func (g *Gate) mayLookUp(c *call) bool { return g.lookups.Take(c.from, 1, g.now()) == 0 }

// spend accepts an assertion once, at whichever gate of the provider.
func (g *Gate) spend(ctx context.Context, a *grant.Assertion) error {
	sum := sha256.Sum256([]byte(string(a.Client) + a.Jti))
	key := assertions + jws.EncodeBase64(sum[:18])
	return g.store.update(ctx, registry.ID(key), func(t *rows) error {
		if t.get(key, new(int64)) {
			return grant.Errorf(vault.Unauthorised, "the assertion was used before: make one with a new jti for each token")
		}
		t.put(key, a.Until.Unix())
		return nil
	})
}
