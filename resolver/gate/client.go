package gate

import (
	"context"
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/grants"
	"github.com/dcann/dcann/resolver/gate/internal/parties"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file authenticates the requests that carry an access token. tokens.go issues the tokens.
//
// A client gets a token by signing with a key from its registry record. Each request checks that the record still lists that
// key, using a proof from the registry. The client's account, its row in the store that all gates of the provider share, has
// the newest keys that any of these gates has seen proved, and the record's version (Seq).

// keepKeys is how long the last proof of a client's keys lets it revoke and list, while its registry is unreachable.
const keepKeys = 24 * time.Hour

// caller is the sender of a request, before authentication.
type caller struct {
	authorization string // the Authorization header
	from          limit.Source
}

// client is a holder or a grantee with a valid token.
type client struct {
	*parties.Resolved // its registry record
	token             bearer
	account           rows.Account
	holder            bool // false for a grantee
}

// freshness says how recent the registry's proof of a client's keys must be (registry/DESIGN.md, section 7).
type freshness int

const (
	lastProof   freshness = iota // for revoking and listing: the last proved keys, up to keepKeys (a day) old
	recentProof                  // for a holder's own data: a proof of at most parties.MaxProofAge
	newProof                     // for storing a strand's description or a grant: ask the registry now, if the rate limit allows
)

var errUnknownToken = grant.Errorf(vault.Unauthorised,
	"this vault did not issue the token, or has replaced its secret since: get a new one")

// open verifies the token in an Authorization header. The error is grants.ErrNoToken if the header has none.
func (tk *tokens) open(ctx context.Context, authorization string) (bearer, error) {
	scheme, token, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return bearer{}, grants.ErrNoToken
	}

	raw, err := jws.DecodeBase64(strings.TrimSpace(token))
	if err != nil || len(raw) < sha256.Size {
		return bearer{}, errUnknownToken
	}
	sum := raw[:sha256.Size]
	text := raw[sha256.Size:]
	parts := strings.SplitN(string(text), " ", 4)
	if len(parts) != 4 {
		return bearer{}, errUnknownToken
	}

	b := bearer{scope: vault.Scope(parts[0]), client: registry.ID(parts[1]), key: jws.Multikey(parts[2])}
	b.expires, _ = strconv.ParseInt(parts[3], 10, 64)
	if tk.now().Unix() >= b.expires {
		return bearer{}, grant.Errorf(vault.Unauthorised, "the token has expired: get a new one")
	}

	valid, err := tk.secrets.verify(ctx, text, sum)
	if err != nil {
		return bearer{}, err
	}
	if !valid {
		return bearer{}, errUnknownToken
	}
	return b, nil
}

// client authenticates a request whose token has one of the scopes.
func (tk *tokens) client(ctx context.Context, c caller, need freshness, scopes ...vault.Scope) (*client, error) {
	b, err := tk.open(ctx, c.authorization)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(scopes, b.scope) {
		return nil, grant.Errorf(vault.WrongScope, "this request needs a token with one of the scopes %v", scopes)
	}
	return tk.verify(ctx, c.from, need, b)
}

// verify checks that the client's record still lists the key with which the token was obtained.
func (tk *tokens) verify(ctx context.Context, from limit.Source, need freshness, b bearer) (who *client, err error) {
	who = &client{token: b, holder: b.scope == vault.ScopeHolder}
	if _, err := tk.store.Read(ctx, rows.PrefixAccount+string(b.client), &who.account); err != nil {
		return nil, err
	}

	// Get the record. It must not be older than the version that any gate has stored in the account.
	if need == newProof && tk.parties.MayLookUp(from) {
		who.Resolved = tk.parties.GetFresh(ctx, b.client)
	}
	if who.Resolved == nil || who.OlderThan(who.account) {
		who.Resolved = tk.parties.GetAtLeast(ctx, b.client, who.account)
	}

	keys := who.WithMaxAge(parties.MaxProofAge, tk.now())
	err = parties.RequireProved(keys)
	if need == lastProof {
		keys, err = lastKeys(who.Resolved, who.account, tk.now())
	}

	// A holder signs in with an authentication key, and a company with a signing key.
	use := registry.UseSign
	if who.holder {
		use = registry.UseAuth
	}
	switch {
	case err != nil:
		return nil, err
	case keys.Record == nil && who.holder:
		return nil, grant.Errorf(grant.PassportInactive, "the passport was deactivated or erased")
	case keys.Record == nil:
		return nil, grant.Errorf(grant.GranteeInactive, "the organisation was deactivated")
	case !keys.Lists(b.key, use):
		return nil, grant.Errorf(grant.KeyGone, "%s has retired or removed the key used to obtain this token", b.client)
	}
	return who, nil
}

// lastKeys returns the newest keys that any gate of the provider has proved within keepKeys. It falls back to the keys in
// the account if this gate's own record is unproved or older.
func lastKeys(p *parties.Resolved, a rows.Account, now time.Time) (grant.Party, error) {
	keys := p.WithMaxAge(keepKeys, now)
	err := parties.RequireProved(keys)

	storedIsRecent := now.Sub(time.Unix(a.Proved, 0)) <= keepKeys
	if storedIsRecent && (err != nil || p.OlderThan(a)) {
		if a.Keys == nil { // the record was deactivated or erased
			return grant.Party{}, nil
		}
		return grant.Party{Record: &registry.Record{Keys: a.Keys}}, nil
	}
	return keys, err
}
