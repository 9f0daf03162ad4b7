package login

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/zitadel/oidc/v3/pkg/oidc"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// Anyone can invalidate a login by sending an unsigned wallet response (see Provider.burn), and each invalidation writes a row.
// These rate limits keep the number of such rows below about 16,000 per connector. Each pair is a rate per second and a burst
// size.
const (
	burnRate, burnBurst       = 1.0 / 60, 10 // per client address
	allBurnRate, allBurnBurst = 2, 400
)

var (
	errDenied    = oidc.ErrAccessDenied().WithDescription("the person said no")
	errCancelled = oidc.ErrAccessDenied().WithDescription("the person cancelled the sign-in")
	errUsed      = oidc.ErrAccessDenied().WithDescription("the answer was used before, or has reached another browser: sign in again")

	errOtherPerson = oidc.ErrLoginRequired().WithDescription("the person who answered is not the one that id_token_hint names")
)

// code is the plaintext of an authorization code.
type code struct {
	Login      login        `json:"l"` // the login, with State, Language and Expected cleared
	Time       int64        `json:"t"`
	Passport   registry.ID  `json:"p"`
	Key        jws.Multikey `json:"k"`          // the sign-in key
	Permission string       `json:"g,omitzero"` // the permission's ID
}

// The handler answer receives the wallet's redirect back to the connector, and completes the login.
func (p *Provider) answer(w http.ResponseWriter, r *http.Request, keys *keySet) error {
	answer := r.URL.Query()
	var id string
	if !keys.decrypt(asState, answer.Get("state"), &id) {
		return errNoLogin
	}
	l, ok := p.loginOf(r, keys, id)
	if !ok {
		if err := p.burn(r, id); err != nil {
			return err
		}
		return errNoLogin
	}
	p.jar.dropLogin(w, id)

	c, err := p.admit(r.Context(), l, answer)
	if err != nil {
		return p.redirectWithError(w, r, l, err)
	}
	encrypted, err := keys.encrypt(asCode, c)
	if err != nil {
		return err
	}

	p.signedIn.Add(1)
	p.jar.set(w, cookieWorked, "1", walletMemory)
	return p.redirectToApplication(w, l, url.Values{"code": {encrypted}})
}

// burn invalidates a login whose response arrived in a browser without the login's cookie. An attacker may have started the login
// and sent the wallet link to the holder. If the login stayed valid, and the attacker obtained the holder's response, the
// attacker could sign in as the holder.
func (p *Provider) burn(r *http.Request, id string) error {
	now := p.now()
	if id < idPrefix(now.Add(-loginLife)) {
		return nil // the login has already expired
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), time.Minute) // finish even if the holder closes the page
	defer cancel()
	limited := p.burns.Take(p.config.Clients.Identify(r), 1, now) > 0 || p.allBurns.Take(struct{}{}, 1, now) > 0
	// A wallet response that a passport has signed bypasses the rate limit.
	if limited && !p.signedByAPassport(ctx, r.URL.Query().Get("signin"), id) {
		return nil
	}
	_, err := p.rows.end(ctx, id, burnt)
	return err
}

func (p *Provider) signedByAPassport(ctx context.Context, text, id string) bool {
	signIn, err := grant.ParseSignIn(text)
	if err != nil || signIn.Nonce != id {
		return false
	}
	// The lookup is linearizable, as for a normal sign-in, so that it sees a key that was just added. If the registry is slow to
	// publish a change, the Late callback makes the lookup return the previous keys instead of failing.
	q := resolver.Query{RecordOnly: true, Linearizable: true, Late: func(registry.Country) {}}
	holder := resolver.Party(p.config.Resolver.Find(ctx, string(signIn.Iss), q))
	if holder.Record == nil {
		return false
	}
	_, err = signIn.Verify(holder.Record)
	return err == nil
}

// admit verifies the wallet's response, rejects replays, and makes the holder a customer.
func (p *Provider) admit(ctx context.Context, l *login, answer url.Values) (*code, error) {
	request, err := p.request(ctx, l, answer.Get("state"))
	if err != nil {
		return nil, err
	}
	signIn, err := p.config.Company.SignIn(ctx, request, answer)
	switch {
	case errors.Is(err, company.Denied):
		return nil, errDenied
	case err != nil:
		return nil, err
	case l.Expected != "" && signIn.Passport != l.Expected:
		return nil, errOtherPerson
	}

	if err := p.checkEpoch(ctx, true); err != nil {
		return nil, err
	}
	switch first, err := p.rows.end(ctx, l.ID, answered); {
	case err != nil:
		return nil, err
	case !first:
		return nil, errUsed
	}

	admission := customers.AddCustomerParams{Application: l.Application, Passport: signIn.Passport, Key: signIn.Key}
	if signIn.Access != nil {
		admission.Grant = signIn.Access.Grant()
		admission.Subscribe = request.Allows(grant.Subscribe)
		for _, name := range l.Scopes {
			if name != oidc.ScopeOpenID {
				admission.Scopes = append(admission.Scopes, name)
			}
		}
	}

	c := &code{Login: *l, Time: p.now().Unix(), Passport: signIn.Passport, Key: signIn.Key}
	c.Login.State = ""
	c.Login.Language = ""
	c.Login.Expected = ""
	c.Permission, err = p.config.Store.AddCustomer(ctx, admission)
	return c, err
}
