package holder

import (
	"encoding/json/v2"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// A newer wallet may sign a grant that grant.Parse rejects, for example because of a new field. Such an "unreadable"
// grant is listed and can be revoked. It is never reissued, because its successor would lack the terms that this wallet
// cannot read.

// statusUnreadable is the status of an unreadable grant until it ends.
const statusUnreadable = "unreadable"

// unreadableSuffix is the file extension for unreadable grants. Earlier releases skip such files, but would fail to
// parse them as .json files.
const unreadableSuffix = ".unreadable"

// outline holds the fields of an unreadable grant that the wallet needs to find it.
type outline struct {
	Iss      registry.ID   `json:"iss"`
	Aud      registry.ID   `json:"aud"`
	Grantee  grant.Grantee `json:"grantee"`
	Iat      int64         `json:"iat"`
	Exp      int64         `json:"exp"`
	Replaces grant.Name    `json:"replaces"`
	Paths    []string      `json:"paths"`
}

// parseOutline parses the outline of an unreadable grant. ok is false if the outline is invalid, or if none of the
// passport's grant keys signed it.
func (st *grantStore) parseOutline(text string) (_ *Grant, ok bool) {
	message, err := jws.Parse([]byte(text), grant.MaxText)
	if err != nil || message.Header().Typ != grant.TypGrant {
		return nil, false
	}

	var o outline
	err = json.Unmarshal(message.Payload(), &o)
	if err != nil || o.Iss != st.device.Owner.Passport || o.Grantee.ID == "" || o.Exp == 0 {
		return nil, false
	}
	key, signed := st.signerOf(message)
	if !signed {
		return nil, false
	}

	content := grant.Content{Iss: o.Iss, Aud: o.Aud, Grantee: o.Grantee, Iat: o.Iat, Exp: o.Exp, Replaces: o.Replaces, Paths: o.Paths}
	g := newUnreadable(grant.Name(message.Name()), text, content)
	g.Issued = time.Unix(o.Iat, 0).UTC()
	g.Expires = time.Unix(o.Exp, 0).UTC()
	g.key = key
	return g, true
}

// signerOf returns the key that signed a message, if it is one of the passport's past or present grant keys.
func (st *grantStore) signerOf(message jws.Message) (_ jws.Multikey, found bool) {
	tried := map[jws.Multikey]bool{}
	for _, record := range slices.Backward(st.record.records) {
		for _, key := range record.Keys {
			if !key.Has(registry.UseGrant) || tried[key.Key] {
				continue
			}
			tried[key.Key] = true

			public, err := jws.ParseMultikey(string(key.Key))
			if err == nil && message.Verify(public) == nil {
				return key.Key, true
			}
		}
	}
	return "", false
}

func newUnreadable(name grant.Name, text string, c grant.Content) *Grant {
	return &Grant{Name: name, Grantee: c.Grantee.ID, Provider: c.Aud, Replaces: c.Replaces, Text: text,
		grant: &grant.Grant{Name: name, Content: c}, held: lifecycle.Unknown, unreadable: true, suffix: unreadableSuffix}
}

// parseListed parses an entry in a vault's listing. If even the outline cannot be verified, it returns an opaque grant.
// ok is false if the grant is forged or belongs to another vault.
func (st *grantStore) parseListed(provider registry.ID, held vault.Held) (_ *Grant, ok bool) {
	g, err := st.parse(held.Grant)
	if err == nil && g.Provider == provider {
		return g, true
	}

	readable := err == nil && !g.unreadable || errors.Is(err, registry.BadSignature)
	_, err = grant.ParseName(string(held.Name))
	if readable || err != nil {
		return nil, false
	}

	g = newUnreadable(held.Name, held.Grant, grant.Content{Aud: provider})
	g.Company = "an unknown company"
	return g, true
}

// The method opaque reports whether the wallet knows only the grant's ID. That ID comes from a vault's listing and is unverified,
// so an opaque grant is neither saved nor exported.
func (g *Grant) opaque() bool { return g.unreadable && g.key == "" }

// linkOpaque links the old grant to its opaque successor, if the old grant's ending receipt names one. The receipt is the only
// source for this link, because the wallet cannot read which grant an opaque grant replaces.
func (st *grantStore) linkOpaque(old *Grant) {
	if old.opaque() { // without this check, a vault could create a cycle of opaque grants
		return
	}

	end := old.end()
	for _, g := range onlyAt(end.Provider, st.list) {
		if g.opaque() && g.Name == end.Successor && st.byName[g.Name] == nil {
			st.successors[old.Name] = append(st.successors[old.Name], g)
		}
	}
}

// checkReadable returns an error for an unreadable grant, which must not be reissued.
func (g *Grant) checkReadable() error {
	if !g.unreadable {
		return nil
	}
	return advice.GrantUnreadable.Wrap(registry.Errorf(registry.Conflict,
		"this wallet cannot read grant %s, which a newer release may have signed", g.Name), g.Name)
}

// unreadableStatus returns the status of an unreadable grant, which lifecycle.EvaluateGrantStatus cannot evaluate.
func (g *Grant) unreadableStatus(now time.Time) string {
	switch end := g.end(); {
	case end != nil:
		return string(end.Event)
	case g.dropped && !g.atGate():
		return lifecycle.Dropped
	case g.expired(now):
		return string(grant.Expired)
	}
	return statusUnreadable
}

// checkCompaniesKnown returns an error for each opaque grant that may be in force and is not in the "found" list. The wallet
// cannot tell which company such a grant belongs to.
func checkCompaniesKnown(grants, found []*Grant) (failed error) {
	for _, g := range grants {
		if g.opaque() && g.toRevoke() && !slices.Contains(found, g) {
			failed = errors.Join(failed, advice.GrantUnreadable.Wrap(registry.Errorf(registry.Conflict,
				"the company may also have grant %s, which this wallet cannot read", g.Name), g.Name))
		}
	}
	return failed
}
