package company

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net/url"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Request signs a request that a person can approve in a wallet. validFor is the request's lifetime, at most
// grant.MaxRequestLife. An empty ask.State or ask.Nonce is replaced with a random value. Keep the request's Text in the person's
// session, and redirect the browser to the request's Link.
//
// Request validates the request against the company's verified record, as a wallet will. A request for an unaccredited use
// therefore fails here, before any customer sees it. The errors are those of grant.Ask.Sign and grant.Request.Check.
func (c *Company) Request(ctx context.Context, ask grant.Ask, validFor time.Duration) (*grant.Request, error) {
	if validFor < time.Second || validFor > grant.MaxRequestLife {
		return nil, registry.Errorf(registry.Invalid, "the request's validity period is %s: expected 1s to %s",
			validFor, grant.MaxRequestLife)
	}

	ask.State = cmp.Or(ask.State, rand.Text())
	ask.Nonce = cmp.Or(ask.Nonce, rand.Text())
	now := time.Now()
	r, err := ask.Sign(c.by, now, validFor)
	if err != nil {
		return nil, err
	}

	if err := c.withParty(ctx, c.by.ID, func(self grant.Party) error { return r.Check(self, now) }); err != nil {
		return nil, err
	}
	return r, nil
}

// Accept handles the wallet's response to a request. redirectQuery is the query string that the browser sent to the redirect URI.
// Accept fetches the grant from its vault, and verifies it. Grant().Iss is then the person's passport, and Access.Link returns
// the requested identity attestations.
//
// Find the browser's session by its cookie, read the request from the session, and then delete the request from the session.
// Never look up the request by a value in the query string. If you did, an attacker could make a victim open the attacker's
// response URL, and so attach the attacker's grant to the victim's account.
//
// The error's reason is Denied if the person declined. Other reasons are WrongAnswer and those of Resume and VerifyLinks. The
// reason is grant.Replaced if the holder has already replaced the grant. The replacement cannot be tied to this request, so send
// a new request.
func (c *Company) Accept(ctx context.Context, request *grant.Request, redirectQuery url.Values) (*Access, error) {
	if request.SignIn {
		return nil, registry.Errorf(registry.Invalid, "the request asks for a sign-in: pass its answer to SignIn, not to Accept")
	}
	provider, name, err := readAnswer(request, redirectQuery)
	if err != nil {
		return nil, err
	}

	conn, err := c.connect(ctx, provider, name, nil, nil)
	if errors.Is(err, grant.Replaced) {
		return nil, grant.Errorf(grant.Replaced, "the grant was replaced before it was fetched: ask the holder again")
	}
	if err != nil {
		return nil, err
	}

	if err := request.AnsweredBy(&conn.grant.Content, c.by.ID); err != nil {
		return nil, grant.Errorf(WrongAnswer, "%v", err)
	}
	return c.accepted(ctx, conn, request.Links)
}

// checkAnswer fails if the wallet's response belongs to another request, or if the response reports an error or a denial.
func checkAnswer(request *grant.Request, answer url.Values) error {
	for _, name := range []string{"state", "error", "provider", "grant", "signin"} {
		if len(answer[name]) > 1 {
			return grant.Errorf(WrongAnswer, "the wallet's answer has the parameter %s twice", name)
		}
	}
	switch {
	case subtle.ConstantTimeCompare([]byte(answer.Get("state")), []byte(request.State)) != 1:
		return grant.Errorf(WrongAnswer, "the state parameter of the wallet's answer does not match this request")
	case answer.Get("error") == "access_denied":
		return grant.Errorf(Denied, "the person said no")
	case answer.Has("error"):
		return grant.Errorf(WrongAnswer, "the wallet answered with the error %.40q", answer.Get("error"))
	}
	return nil
}

func readAnswer(request *grant.Request, answer url.Values) (registry.ID, grant.Name, error) {
	if err := checkAnswer(request, answer); err != nil {
		return "", "", err
	}
	provider, err := registry.ParseID(answer.Get("provider"))
	if err != nil {
		return "", "", grant.Errorf(WrongAnswer, "the parameter 'provider' in the wallet's answer is invalid: %v", err)
	}
	name, err := grant.ParseName(answer.Get("grant"))
	if err != nil {
		return "", "", grant.Errorf(WrongAnswer, "the parameter 'grant' in the wallet's answer is invalid: %v", err)
	}
	return provider, name, nil
}

// Resume returns an Access for a stored grant, or for its successor if the grant was replaced. storedGrant must have come from
// Accept or OnReplaced.
//
// The error's reason is FalseSuccessor, or comes from grant.Check or package vault. The reason is vault.WrongGate if the gate
// (the vault's server) does not belong to the provider, or if the gate returns an invalid grant. The reason is vault.Unauthorised
// if the gate knows no such grant for this company.
func (c *Company) Resume(ctx context.Context, storedGrant *grant.Grant) (*Access, error) {
	conn, err := c.follow(ctx, storedGrant, nil)
	if err != nil {
		return nil, err
	}
	return newAccess(c, conn), nil
}

// ResumeVerified is like Resume, but does not resolve the holder's passport. It relies on the gate to check the
// holder's keys, as a token renewal does. Use it to check all your grants without one registry request per grant. A
// successor is still verified.
func (c *Company) ResumeVerified(ctx context.Context, verifiedGrant *grant.Grant) (*Access, error) {
	conn, err := c.follow(ctx, verifiedGrant, verifiedGrant)
	if err != nil {
		return nil, err
	}
	return newAccess(c, conn), nil
}
