package tokens

import (
	"context"
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file authenticates the requests that carry an access token. tokens.go issues the tokens.
//
// A client gets a token by signing with a key from its registry record. For each request, the gate uses a proof from the registry
// to check that the record still lists that key. All the provider's gates share the client's rows.Account. The account caches the
// newest verified keys, and the record's version (Seq).

// MaxProofAgeDuringOutage is how long the last proof of a client's keys stays usable while the client's registry is unreachable.
// During that time, the client may still revoke and list, but may make no other requests.
const MaxProofAgeDuringOutage = 24 * time.Hour

// UnauthenticatedCaller is the sender of a request, before authentication.
type UnauthenticatedCaller struct {
	Authorization string // the Authorization header
	From          limit.ClientSource
}

// AuthenticatedCaller is a holder or a company with a valid token.
type AuthenticatedCaller struct {
	*lookups.ResolvedRecord // its registry record
	Token                   BearerToken
	Account                 rows.Account
	Holder                  bool // false for a company
}

// ProofFreshness specifies how recent the registry's proof of a client's keys must be (apps/DESIGN.md, section 7).
type ProofFreshness int

const (
	// LastProof accepts the last proved keys, if their proof is no older than MaxProofAgeDuringOutage. It is used for revoking
	// and listing.
	LastProof ProofFreshness = iota
	// RecentProof requires a proof no older than lookups.MaxProofAge. It is used for a holder's own data.
	RecentProof
	// NewProof queries the registry now, if the rate limit allows. It is used for storing a grant or a strand's description.
	NewProof
)

var errUnknownToken = grant.Errorf(vault.Unauthorised,
	"this vault did not issue the token, or has replaced its secret since: get a new one")

var errJWTAsToken = grant.Errorf(vault.Unauthorised,
	"a grant or another JWT is no access token: get one from %s, with the scope 'grant:<name>'. %s", vault.PathToken, HowToFindGrantID)

// ParseToken verifies the token in an Authorization header, and returns its content. The error is grants.ErrNoToken if the header
// has no bearer token.
func (tk *Service) ParseToken(ctx context.Context, authHeader string) (BearerToken, error) {
	scheme, token, _ := strings.Cut(authHeader, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return BearerToken{}, grants.ErrNoToken
	}

	if strings.Count(token, ".") == 2 {
		return BearerToken{}, errJWTAsToken
	}
	raw, err := jws.DecodeBase64(strings.TrimSpace(token))
	if err != nil || len(raw) < sha256.Size {
		return BearerToken{}, errUnknownToken
	}
	sum := raw[:sha256.Size]
	text := raw[sha256.Size:]
	parts := strings.SplitN(string(text), " ", 4)
	if len(parts) != 4 {
		return BearerToken{}, errUnknownToken
	}

	b := BearerToken{Scope: vault.Scope(parts[0]), client: registry.ID(parts[1]), Key: jws.Multikey(parts[2])}
	b.Expires, _ = strconv.ParseInt(parts[3], 10, 64)
	if tk.Now().Unix() >= b.Expires {
		return BearerToken{}, grant.Errorf(vault.Unauthorised, "the token has expired: get a new one")
	}

	valid, err := tk.Secrets.verify(ctx, text, sum)
	if err != nil {
		return BearerToken{}, err
	}
	if !valid {
		return BearerToken{}, errUnknownToken
	}
	return b, nil
}

// Authenticate verifies a request's token, which must have one of the scopes, and returns the client.
func (tk *Service) Authenticate(ctx context.Context, c UnauthenticatedCaller, freshness ProofFreshness, scopes ...vault.Scope) (*AuthenticatedCaller, error) {
	b, err := tk.ParseToken(ctx, c.Authorization)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(scopes, b.Scope) {
		return nil, grant.Errorf(vault.WrongScope, "this request needs a token with one of the scopes %v", scopes)
	}
	return tk.CheckClientKeyStillListed(ctx, c.From, freshness, b)
}

// CheckClientKeyStillListed checks that the client's record still lists the key with which the token was obtained.
func (tk *Service) CheckClientKeyStillListed(ctx context.Context, source limit.ClientSource, freshness ProofFreshness,
	token BearerToken) (caller *AuthenticatedCaller, err error) {
	caller = &AuthenticatedCaller{Token: token, Holder: token.Scope == vault.ScopeHolder}
	if _, err := tk.Store.Read(ctx, rows.PrefixAccount+string(token.client), &caller.Account); err != nil {
		return nil, err
	}

	// Get the record. It must not be older than the version that any gate has stored in the account.
	if freshness == NewProof && tk.Lookups.AllowLookup(source) {
		caller.ResolvedRecord = tk.Lookups.LookUpFresh(ctx, token.client)
	}
	if caller.ResolvedRecord == nil || caller.IsOlderThanStoredVersion(caller.Account) {
		caller.ResolvedRecord = tk.Lookups.LookUpAtLeastStoredVersion(ctx, token.client, caller.Account)
	}

	keys := caller.PartyIfFresh(lookups.MaxProofAge, tk.Now())
	err = lookups.RequireProvedRecord(keys)
	if freshness == LastProof {
		keys, err = lastKeys(caller.ResolvedRecord, caller.Account, tk.Now())
	}

	// A holder signs in with an authentication key, and a company with a signing key.
	use := registry.UseSign
	if caller.Holder {
		use = registry.UseAuth
	}
	switch {
	case err != nil:
		return nil, err
	case keys.Record == nil && caller.Holder:
		return nil, grant.Errorf(grant.PassportInactive, "the passport was deactivated or erased")
	case keys.Record == nil:
		return nil, grant.Errorf(grant.GranteeInactive, "the organisation was deactivated")
	case !keys.Lists(token.Key, use):
		return nil, grant.Errorf(grant.KeyGone, "%s has retired or removed the key used to obtain this token", token.client)
	}
	return caller, nil
}

// lastKeys returns the client's newest keys that any of the provider's gates has verified within MaxProofAgeDuringOutage. These
// are normally the keys in the record p. If p has no recent proof or is outdated, they are the keys in the account.
func lastKeys(p *lookups.ResolvedRecord, a rows.Account, now time.Time) (grant.Party, error) {
	keys := p.PartyIfFresh(MaxProofAgeDuringOutage, now)
	err := lookups.RequireProvedRecord(keys)

	storedIsRecent := now.Sub(time.Unix(a.Proved, 0)) <= MaxProofAgeDuringOutage
	if storedIsRecent && (err != nil || p.IsOlderThanStoredVersion(a)) {
		if a.Keys == nil { // the record was deactivated or erased
			return grant.Party{}, nil
		}
		return grant.Party{Record: &registry.Record{Keys: a.Keys}}, nil
	}
	return keys, err
}
