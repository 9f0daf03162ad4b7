package gate

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// bearer is what an access token says: who has proved to have which key. It allows nothing by itself. Each
// request checks the grant and the key again.
type bearer struct {
	scope   vault.Scope
	client  registry.ID
	key     jws.Multikey
	expires int64
}

func (b bearer) grant() (grant.Name, bool) {
	text, ok := strings.CutPrefix(string(b.scope), vault.ScopePrefix)
	if !ok {
		return "", false
	}
	name, err := grant.ParseName(text)
	return name, err == nil
}

// seal returns the token.
func (b bearer) seal(secret []byte) string {
	text := fmt.Appendf(nil, "%s %s %s %d", b.scope, b.client, b.key, b.expires)
	return jws.EncodeBase64(append(mac(secret, text), text...))
}

func mac(secret, text []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(text)
	return h.Sum(nil)
}

var errNoToken = grant.Errorf(vault.Unauthorised, "expected the header Authorization: Bearer, with a token from %s", vault.PathToken)

// bearer reads the token of a request. The error is errNoToken if it has none.
func (g *Gate) bearer(c *call) (bearer, error) {
	scheme, token, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return bearer{}, errNoToken
	}
	raw, err := jws.DecodeBase64(strings.TrimSpace(token))
	if err != nil || len(raw) < sha256.Size || !hmac.Equal(raw[:sha256.Size], mac(g.secret, raw[sha256.Size:])) {
		return bearer{}, grant.Errorf(vault.Unauthorised, "the token is not one of this vault: get a new one")
	}
	parts := strings.Split(string(raw[sha256.Size:]), " ") // the gate wrote it
	b := bearer{scope: vault.Scope(parts[0]), client: registry.ID(parts[1]), key: jws.Multikey(parts[2])}
	if b.expires, _ = strconv.ParseInt(parts[3], 10, 64); g.now().Unix() >= b.expires {
		return bearer{}, grant.Errorf(vault.Unauthorised, "the token has expired: get a new one")
	}
	return b, nil
}

// client is a holder or a grantee whose token is good.
type client struct {
	*party
	token   bearer
	account account
	holder  bool
}

// need says how recent the proof of a client's keys must be (DESIGN 7).
type need int

const (
	lastProof   need = iota // for revoking and listing: the last keys that were proved, for a day
	recentProof             // for her own data
	newProof                // for a disclosure and a deposit: ask the registry now, if the budget allows
)

// client authenticates a request whose token has one of the scopes.
func (g *Gate) client(c *call, n need, scopes ...vault.Scope) (*client, error) {
	b, err := g.bearer(c)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(scopes, b.scope) {
		return nil, grant.Errorf(vault.WrongScope, "this request needs a token with one of the scopes %v", scopes)
	}
	return g.clientOf(c, n, b)
}

// clientOf checks that a token's key is still the client's.
func (g *Gate) clientOf(c *call, n need, b bearer) (who *client, err error) {
	ctx, who := c.r.Context(), &client{token: b, holder: b.scope == vault.ScopeHolder}
	if _, err := g.store.read(ctx, accounts+string(b.client), &who.account); err != nil {
		return nil, err
	}
	if n == newProof && g.mayLookUp(c) {
		who.party = g.parties.afresh(ctx, b.client)
	}
	if who.party == nil || who.seq < who.account.Seq {
		who.party = g.parties.atLeast(ctx, b.client, who.account.Seq)
	}
	keys := who.aged(fresh, g.now())
	if err = refusalFor(keys); n == lastProof {
		keys, err = g.lastKeys(who.party, who.account)
	}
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
		return nil, grant.Errorf(grant.KeyGone, "%s has retired or removed the key that got this token", b.client)
	}
	return who, nil
}

// refusalFor returns an error if nothing is known of a record now.
func refusalFor(p grant.Party) error {
	switch {
	case p.Unproved != nil:
		return p.Unproved
	case p.Moving:
		return grant.Errorf(grant.PassportMoving, "the passport is between two countries; try again when it has arrived")
	}
	return nil
}

// lastKeys returns the newest keys that any gate of the provider has proved within KeepKeys.
func (g *Gate) lastKeys(p *party, a account) (grant.Party, error) {
	keys := p.aged(KeepKeys, g.now())
	err := refusalFor(keys)
	if (err != nil || p.seq < a.Seq) && g.now().Sub(time.Unix(a.Proved, 0)) <= KeepKeys {
		if a.Keys == nil {
			return grant.Party{}, nil
		}
		return grant.Party{Record: &registry.Record{Keys: a.Keys}}, nil
	}
	return keys, err
}

var errBlocked = grant.Errorf(vault.Blocked,
	"the provider has blocked this passport: it can still read and delete its data, and revoke its grants")
