package tokens

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// Service issues the gate's OAuth access tokens, and authenticates the requests that carry them.
//
// A client requests a token with an assertion: a short-lived JWT, signed with one of the keys in the client's registry record.
// The token's scope specifies the client's role: it acts as a holder, as a company, or under one grant.
type Service struct {
	Store   rows.Store
	Lookups *lookups.Resolver
	Access  *grants.AccessChecker
	Now     func() time.Time
	Secrets *Secrets
	Guard   *rollback.Guard
}

// errNotGrantedCompany is the error for every client that fails to prove that it is a grant's company. The error does not reveal
// whether the grant exists.
var errNotGrantedCompany = grant.Errorf(vault.Unauthorised,
	"this vault has no such grant for this client, or the assertion is not signed with a current sign key of the client. %s", HowToFindGrantID)

// Request is a request for a token. Its assertion is well formed, but its signature is not yet checked.
type Request struct {
	Scope     vault.Scope
	Assertion *grant.Assertion
	Issuer    string
	From      limit.ClientSource
	// GrantText is the client's copy of the signed grant, which lostEnding uses. It is optional, and has not been verified.
	GrantText string
}

// Issue authenticates the client, and returns its token.
func (tk *Service) Issue(ctx context.Context, req Request) (token vault.Token, err error) {
	token = vault.Token{TokenType: "Bearer", ExpiresIn: int64(Lifetime / time.Second)}
	b := BearerToken{Scope: req.Scope, client: req.Assertion.Client, Expires: tk.Now().Add(Lifetime).Unix()}

	if name, ok := b.GrantName(); ok {
		b.Key, err = tk.forGrant(ctx, name, req, &token)
	} else {
		b.Key, err = tk.authenticate(ctx, req.From, req.Assertion, req.Scope)
	}
	if err != nil {
		return vault.Token{}, err
	}

	secret, err := tk.Secrets.SigningKey(ctx)
	if err != nil {
		return vault.Token{}, err
	}
	token.AccessToken = b.Sign(secret)
	return token, nil
}

const noAction = "" // makes Authorize check only that the grant is valid

// forGrant authenticates the company to which a grant was issued, and adds the grant's current access details to the response.
func (tk *Service) forGrant(ctx context.Context, name grant.Name, req Request, answer *vault.Token) (jws.Multikey, error) {
	var row rows.Grant
	var signed rows.SignedGrantAndReceipts
	var isLost bool
	err := tk.Store.View(ctx, func(t *rows.Txn) error {
		issuedToClient := t.Get(rows.PrefixGrant+string(name), &row) && row.Content.Grantee.ID == req.Assertion.Client
		if issuedToClient && t.Get(rows.PrefixGrantTexts+string(name), &signed) {
			return nil
		}

		row.Deposit, isLost = lostEnding(t, name, req.GrantText, req.Assertion.Client)
		if !isLost {
			return errNotGrantedCompany
		}
		return nil
	})
	if err != nil {
		return "", err
	}

	key, err := tk.authenticate(ctx, req.From, req.Assertion, vault.ScopeOf(name))
	if err != nil {
		return "", err
	}

	if isLost {
		return "", grant.CheckScope(&row.Content, &grant.Facts{Deposit: row.Deposit})
	}

	// A grant has no paths to list if it only shows identity links (attestations about the holder), or if its holder was erased.
	// In the second case, Authorize reports how the grant has ended.
	if len(row.Content.Paths) == 0 {
		noPath := func([]string) string { return "" }
		if _, err := tk.Access.Authorize(ctx, name, key, noAction, noPath); err != nil {
			return "", err
		}
		answer.Grant = signed.Grant
		return key, nil
	}

	detail, err := tk.allowedNow(ctx, name, key, &row.Content, req.Issuer)
	if err != nil {
		return "", err
	}
	answer.Grant = signed.Grant
	answer.Details = []vault.Detail{detail}
	return key, nil
}

// allowedNow lists the strands that a grant allows now. It fails only if the grant allows none.
func (tk *Service) allowedNow(ctx context.Context, name grant.Name, key jws.Multikey, content *grant.Content,
	issuer string) (vault.Detail, error) {
	detail := vault.Detail{Type: grant.DetailType, Actions: content.Actions}
	if len(content.Shapes) > 0 || len(content.Class) > 1 {
		detail.Classes = map[string][]string{} // tell the client which classes of data each location has
	}
	var refusal error
	for _, path := range content.Paths {
		thisPath := func([]string) string { return path }
		a, err := tk.Access.Authorize(ctx, name, key, noAction, thisPath)
		if err != nil {
			refusal = cmp.Or(refusal, err)
			continue
		}

		location := issuer + path + "/"
		detail.Locations = append(detail.Locations, location)
		for _, s := range a.Facts.Strands {
			if detail.Classes != nil && s.In(a.Facts.Holder.Record) {
				detail.Classes[location] = s.Class
			}
		}
	}

	if detail.Locations == nil {
		return vault.Detail{}, refusal
	}
	return detail, nil
}

// authenticate checks the signature of an assertion, marks the assertion as used, and returns the signer's key.
func (tk *Service) authenticate(ctx context.Context, from limit.ClientSource, a *grant.Assertion,
	scope vault.Scope) (jws.Multikey, error) {
	var known rows.Account
	found, err := tk.Store.Read(ctx, rows.PrefixAccount+string(a.Client), &known)
	if err != nil {
		return "", err
	}

	use := registry.UseSign
	if scope == vault.ScopeHolder {
		use = registry.UseAuth
	}

	// The verify function checks the assertion against the newest known keys, from the registry record p or from the client's
	// account.
	//
	// If p has no recent proof, only a client with an account gets as far as the signature check. A signature error would reveal
	// that the account exists, so the function reports the missing proof instead. The exception is p.Missing, a record that a
	// gate once verified and the registry has since lost. That case arises only for a client with an account anyway.
	verify := func(p *lookups.ResolvedRecord) (jws.Multikey, error) {
		keys, err := lastKeys(p, known, tk.Now())
		if err != nil {
			return "", err
		}
		key, err := a.Verify(keys.Record, use)
		if unproved := lookups.RequireProvedRecord(p.PartyIfFresh(MaxProofAgeDuringOutage, tk.Now())); err != nil && unproved != nil && !p.Missing {
			return "", unproved
		}
		return key, err
	}

	// If a company has an account, check its assertion against the cached record first. A holder's record is always fetched anew,
	// so that the gate rejects a thief as soon as the holder has replaced the stolen key and signed in.
	if found && scope != vault.ScopeHolder {
		if key, err := verify(tk.Lookups.LookUpAtLeastStoredVersion(ctx, a.Client, known)); err == nil {
			return key, tk.spend(ctx, a)
		}
	}

	// Query the registry, unless the client's network address has exceeded its rate limit for such lookups.
	wait := tk.Lookups.ConsumeRateLimitToken(from)
	if wait == 0 {
		key, err := verify(tk.Lookups.LookUpFresh(ctx, a.Client))
		if err != nil {
			return "", notAuthenticated(err, scope)
		}
		return key, tk.spend(ctx, a)
	}

	// The address is rate-limited, so fall back to the cached record. That works only for a client with an account.
	failure := error(grant.KeyGone)
	if found {
		key, err := verify(tk.Lookups.LookUpAtLeastStoredVersion(ctx, a.Client, known))
		if err == nil {
			return key, tk.spend(ctx, a)
		}
		failure = err
	}
	if strings.HasPrefix(string(scope), vault.ScopePrefix) { // a rate-limit error would reveal that the grant exists
		return "", notAuthenticated(failure, scope)
	}
	return "", &grant.Error{Reason: vault.RateLimited, Detail: "too many sign-ins from this address: try again later",
		RetryAfter: wait}
}

// notAuthenticated returns the error for a client whose assertion could not be verified.
func notAuthenticated(err error, scope vault.Scope) error {
	_, isGrant := BearerToken{Scope: scope}.GrantName()
	switch {
	case isGrant && errors.Is(err, lookups.ErrLogNotInTrustFile):
		return &grant.Error{Reason: vault.Unavailable, RetryAfter: lookups.ErrLogNotInTrustFile.RetryAfter,
			Detail: lookups.ErrLogNotInTrustFile.Detail}
	case isGrant && vault.Temporary(err):
		return &grant.Error{Reason: vault.Unavailable, RetryAfter: 5 * time.Second,
			Detail: "the vault cannot verify the client's keys with the registry now: try again later"}
	case isGrant:
		return errNotGrantedCompany
	case errors.Is(err, grant.KeyGone) || grant.ReasonOf(err) == "":
		return grant.Errorf(vault.Unauthorised, "client_assertion: %v", err)
	}
	return err
}

// The spend method marks an assertion as used, so that none of the provider's gates accepts it again.
func (tk *Service) spend(ctx context.Context, a *grant.Assertion) error {
	sum := sha256.Sum256([]byte(string(a.Client) + a.Jti))
	key := rows.PrefixAssertion + jws.EncodeBase64(sum[:18])

	return tk.Store.Update(ctx, registry.ID(key), func(t *rows.Txn) error {
		if a.Issued.Unix() < tk.Guard.LastRestoreUnix() { // the store may have forgotten that the assertion was used
			return grant.Errorf(vault.Unauthorised, "the client assertion was signed before the vault was restored: "+
				"sign a new one; the time here is %s",
				tk.Now().UTC().Format(time.RFC3339))
		}

		if t.Get(key, new(int64)) {
			return grant.Errorf(vault.Unauthorised,
				"the client assertion was used before: make one with a new jti for each token")
		}
		t.Put(key, a.Until.Unix())
		return nil
	})
}
