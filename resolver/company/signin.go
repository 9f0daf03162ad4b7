package company

import (
	"context"
	"errors"
	"net/url"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// This file verifies sign-ins. A sign-in is a statement that proves to the company that the holder controls a passport. The
// statement's Iss field names that passport. The holder signs the statement in a wallet, in response to the company's request. If
// the request asked for data, the statement also names a grant.

// SignIn is a verified sign-in.
type SignIn struct {
	Passport registry.ID
	// Key is the holder's signing key. End the session when the passport no longer lists this key.
	Key   jws.Multikey
	Nonce string    // copied from the request
	Until time.Time // after this time, Company.SignIn rejects the same response as expired

	// Access is nil if the request asked for no grant. The wallet may reuse an existing grant, which can allow more
	// than was requested and can start in a different month.
	Access *Access
}

// SignIn verifies the wallet's response to a request that has Ask.SignIn set, and returns the passport that signed in. It
// resolves the holder's and the company's records without the cache. The lookup of the holder's record is linearizable, so a key
// stops working as soon as the registry has acknowledged the key's removal. If the passport has a change that the registry cannot
// yet publish, SignIn fails with grant.CountryUnreachable. If the request asks for a grant, SignIn also fetches the grant.
//
// SignIn keeps no state, so the caller must prevent replays. Find the browser's session by its cookie, read the request from the
// session, and then delete the request from the session. Never look up the request by a value in redirectQuery.
//
// The error's reason is Denied, WrongAnswer, grant.Expired, grant.KeyGone, grant.PassportInactive, grant.PassportMoving,
// grant.GranteeInactive or grant.EpochChanged. The reason can also be one of Accept's, or explain why a record could not be
// verified.
func (c *Company) SignIn(ctx context.Context, request *grant.Request, redirectQuery url.Values) (*SignIn, error) {
	if !request.SignIn || request.Company != c.by.ID {
		return nil, registry.Errorf(registry.Invalid, "the request is not a sign-in request from %s: set Ask.SignIn", c.by.ID)
	}

	now := time.Now()
	statement, err := readSignIn(request, redirectQuery, now)
	if err != nil {
		return nil, err
	}
	holder := resolver.Party(c.resolver.Find(ctx, string(statement.Iss), resolver.Query{RecordOnly: true, Linearizable: true}))
	key, err := signerOf(statement, holder)
	if err != nil {
		return nil, err
	}

	// Check the request against the company's current record. The request was valid when it was signed, so a registry.Invalid
	// error is reported as grant.Expired. This lookup must not be linearizable, or one unpublished change to the company's record
	// would block all sign-ins to the company.
	self := resolver.Party(c.resolver.Find(ctx, string(c.by.ID), resolver.Query{RecordOnly: true, Fresh: true}))
	if err := request.Check(self, now); errors.Is(err, registry.Invalid) {
		return nil, grant.Errorf(grant.Expired, "%v", err)
	} else if err != nil {
		return nil, err
	}

	result := &SignIn{Passport: statement.Iss, Key: key, Nonce: statement.Nonce, Until: statement.Until()}
	if !request.SignInAlone() {
		if result.Access, err = c.coveringAccess(ctx, request.Ask, statement, self.Epoch); err != nil {
			return nil, err
		}
	}
	return result, nil
}

// readSignIn parses the sign-in in the wallet's response, and runs the checks that need no I/O.
func readSignIn(request *grant.Request, answer url.Values, now time.Time) (*grant.SignIn, error) {
	if err := checkAnswer(request, answer); err != nil {
		return nil, err
	}
	if !answer.Has("signin") {
		return nil, grant.Errorf(WrongAnswer, "the wallet's answer has no sign-in, "+
			"and a grant alone does not prove the person's identity")
	}

	statement, err := grant.ParseSignIn(answer.Get("signin"))
	if err == nil {
		err = statement.Answers(request, now)
	}
	switch {
	case errors.Is(err, grant.Expired):
		return nil, err
	case err != nil:
		return nil, grant.Errorf(WrongAnswer, "the parameter 'signin' in the wallet's answer is invalid: %v", err)
	case answer.Get("provider") != string(statement.Provider) || answer.Get("grant") != string(statement.Grant):
		return nil, grant.Errorf(WrongAnswer, "the wallet's answer is inconsistent: "+
			"its parameter 'grant' or 'provider' differs from the value signed in 'signin'")
	}
	return statement, nil
}

// signerOf verifies a sign-in's signature against the holder's record, and returns the signing key.
func signerOf(statement *grant.SignIn, holder grant.Party) (jws.Multikey, error) {
	switch {
	case holder.Unproved != nil:
		return "", holder.Unproved
	case holder.Moving:
		return "", grant.Errorf(grant.PassportMoving, "%s is moving between two countries; try again later", statement.Iss)
	case holder.Record == nil || holder.Record.Kind != registry.Passport:
		return "", grant.Errorf(grant.PassportInactive, "%s is not a passport, or was deactivated or erased", statement.Iss)
	}
	key, err := statement.Verify(holder.Record)
	if err != nil && !errors.Is(err, grant.KeyGone) {
		return "", grant.Errorf(WrongAnswer, "the sign-in has no valid signature of the passport %s", statement.Iss)
	}
	return key, err
}

// coveringAccess returns an Access for the grant that a verified sign-in names, after checking that the grant covers the request.
// Pass the company's current epoch, which rises when the company is sold or merged.
func (c *Company) coveringAccess(ctx context.Context, ask grant.Ask, statement *grant.SignIn, epoch uint64) (*Access, error) {
	conn, err := c.connect(ctx, statement.Provider, statement.Grant, nil, nil)
	if errors.Is(err, grant.Replaced) {
		return nil, grant.Errorf(grant.Replaced, "the grant was replaced before it was fetched: sign in again")
	}
	if err != nil {
		return nil, err
	}

	g := conn.grant
	switch err := ask.CoveredBy(&g.Content); {
	case g.Iss != statement.Iss:
		return nil, grant.Errorf(WrongAnswer, "the sign-in names a grant of another passport")
	case g.Grantee.Epoch != epoch:
		return nil, grant.Errorf(grant.EpochChanged,
			"the grant is for ownership epoch %d of this company, "+
				"but the company is in epoch %d (a sale or merger starts a new epoch): ask the holder for a new grant",
			g.Grantee.Epoch, epoch)
	case err != nil:
		return nil, grant.Errorf(WrongAnswer, "%v", err)
	}

	// Verify the identity attestations (links) that the request asked for.
	links, _ := ask.LinksIn(&g.Content) // cannot fail after CoveredBy has succeeded
	if err := c.verifyAttestations(ctx, g.Iss, links); err != nil {
		return nil, err
	}
	a := newAccess(c, conn)
	a.links = &links
	a.signIn = statement
	return a, nil
}
