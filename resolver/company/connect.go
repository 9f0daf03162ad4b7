package company

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// maxSuccessors is how many replacements are followed at once. Gates can name them without end.
const maxSuccessors = 32

// connection is a verified grant with one token for it. It is immutable.
type connection struct {
	grant   *grant.Grant
	session *vault.Session // has the same token
	token   *oauth2.Token
	renew   time.Time // before the session would get a token by itself
	usable  []string  // the grant's paths that the gate allows now

	classes map[string][]string // by path, where the gate names them
}

// connect gets a token for the grant with this name, and verifies the grant. verified is a grant whose signature was
// checked before, or nil.
func (c *Company) connect(ctx context.Context, provider registry.ID, name grant.Name,
	verified *grant.Grant) (*connection, error) {
	gate, err := c.gateOf(ctx, provider)
	if err != nil {
		return nil, err
	}
	asked := time.Now()
	session := gate.As(c.by, vault.ScopeOf(name))
	t, err := session.Token(ctx)
	if err != nil {
		return nil, err
	}
	g := verified
	if g == nil || g.Name != name {
		if g, err = c.verify(ctx, provider, name, t.Grant); err != nil {
			return nil, err
		}
	}
	if err := c.inForce(ctx, g); err != nil {
		return nil, err
	}
	life := time.Duration(min(t.ExpiresIn, 3600)) * time.Second
	conn := &connection{grant: g, session: session, renew: asked.Add(life * 3 / 4), classes: map[string][]string{},
		token: &oauth2.Token{AccessToken: t.AccessToken, TokenType: "Bearer", Expiry: asked.Add(life)}}
	for _, path := range g.Paths {
		names := func(d vault.Detail) bool { return slices.Contains(d.Locations, conn.location(path)) }
		if i := slices.IndexFunc(t.Details, names); i >= 0 {
			conn.usable = append(conn.usable, path)
			conn.classes[path] = t.Details[i].Classes[conn.location(path)]
		}
	}
	if conn.usable == nil && !g.LinksAlone() {
		return nil, grant.Errorf(vault.WrongGate, "the gate at %s returned no strand URL for the grant", gate.Issuer)
	}
	return conn, nil
}

// reconnect is connect for a grant whose provider was active once, and may not be now.
func (c *Company) reconnect(ctx context.Context, provider registry.ID, name grant.Name,
	verified *grant.Grant) (*connection, error) {
	conn, err := c.connect(ctx, provider, name, verified)
	if errors.Is(err, grant.ProviderInactive) {
		replaced := c.replacedAt(ctx, provider, name)
		err = cmp.Or(replaced, err)
	}
	return conn, err
}

// replacedAt asks a provider that is no longer active where a grant went, and returns its answer if that is grant.Replaced.
// Nothing else is taken from such a provider. A successor proves itself: she has signed it, and it names the old grant.
func (c *Company) replacedAt(ctx context.Context, provider registry.ID, name grant.Name) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // such a gate is often dead
	defer cancel()
	p := resolver.Party(c.resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	if p.Standing == registry.OrgPending {
		return nil
	}
	gate, err := vault.DiscoverLast(ctx, provider, p, c.transportTo(provider))
	if err == nil {
		_, err = gate.Token(ctx, c.by, vault.ScopeOf(name))
	}
	if errors.Is(err, grant.Replaced) {
		return err
	}
	return nil
}

// inForce refuses a grant for which an honest gate gives no token: it is no consent now. The time is that of the
// company's proved record. While that cannot be proved, only this machine's clock is asked.
func (c *Company) inForce(ctx context.Context, g *grant.Grant) error {
	now := time.Now()
	own, err := c.resolver.Find(ctx, string(c.by.ID), resolver.Query{RecordOnly: true})
	if err == nil && !own.Proof.Stale {
		now = own.Proof.AsOf.Millis().Time()
	}
	switch {
	case now.Unix() >= g.Exp:
		return grant.Errorf(grant.Expired, "the grant %s has expired, although the provider %s still honours it", g.Name, g.Aud)
	case g.Iat > now.Add(25*time.Hour).Unix(): // a wallet follows a gate's clock for a day
		return grant.Errorf(vault.WrongGate, "the provider %s returned a grant that is dated in the future", g.Aud)
	case err == nil && own.Organisation != nil && own.Organisation.Epoch > g.Grantee.Epoch:
		return grant.Errorf(grant.EpochChanged,
			"the grant %s is from before this company was sold or merged: ask the holder again",
			g.Name)
	}
	return nil
}

func (conn *connection) location(path string) string { return conn.session.Gate.Issuer + path + "/" }

// verify returns the grant in a gate's answer, if its holder has given it to this company for this provider.
func (c *Company) verify(ctx context.Context, provider registry.ID, name grant.Name, text string) (*grant.Grant, error) {
	g, err := grant.Parse(text)
	switch {
	case err != nil:
		return nil, grant.Errorf(vault.WrongGate, "the provider %s returned an invalid grant: %v", provider, err)
	case g.Name != name:
		return nil, grant.Errorf(vault.WrongGate, "the provider %s was asked for the grant %s, but returned %s, a different grant",
			provider, name, g.Name)
	case g.Aud != provider || g.Grantee.ID != c.by.ID:
		return nil, grant.Errorf(vault.WrongGate, "%s returned a grant for another company or vault: it is for %s at %s",
			provider, g.Grantee.ID, g.Aud)
	}
	return g, c.withParty(ctx, g.Iss, func(holder grant.Party) error {
		switch {
		case holder.Moving:
			return grant.Errorf(grant.PassportMoving, "%s is moving between two countries; try again later", g.Iss)
		case holder.Record == nil:
			return grant.Errorf(grant.PassportInactive, "%s does not exist, or was deactivated or erased", g.Iss)
		}
		key, err := g.Verify(holder.Record)
		switch {
		case errors.Is(err, grant.KeyGone):
			return err
		case err != nil:
			return grant.Errorf(vault.WrongGate, "the provider %s returned a grant that the holder %s has not signed", provider, g.Iss)
		case key.Retired != nil && *key.Retired < g.Iat-int64(grant.ClockSkew/time.Second):
			return grant.Errorf(grant.KeyGone, "the grant is invalid: the holder %s had already retired the key %s that signed it",
				g.Iss, g.KeyID)
		}
		return nil
	})
}

// ResumeAt is Resume for a grant whose vault is dead, and so cannot name its successor. The holder has told the company
// the successor's name and provider. It is verified like one that a gate names, and Options.OnReplaced gets it.
func (c *Company) ResumeAt(ctx context.Context, g *grant.Grant, provider registry.ID, successor grant.Name) (*Access, error) {
	if g.Aud == provider && g.Name == successor {
		return c.Resume(ctx, g)
	}
	conn, err := c.followFrom(ctx, g, nil, &grant.Error{Reason: grant.Replaced, Provider: provider, Successor: successor})
	if err != nil {
		return nil, err
	}
	return newAccess(c, conn), nil
}

// follow is connect for old, or for the grant that has replaced it.
func (c *Company) follow(ctx context.Context, old, verified *grant.Grant) (*connection, error) {
	conn, err := c.reconnect(ctx, old.Aud, old.Name, verified)
	return c.followFrom(ctx, old, conn, err)
}

// followFrom goes on from the result of connecting to old. A gate does not show a replaced grant, so the
// grants in between are never seen. The last one must fit old all the same.
func (c *Company) followFrom(ctx context.Context, old *grant.Grant, conn *connection, err error) (*connection, error) {
	last := old.Name
	for n := 0; ; n++ {
		replaced, ok := errors.AsType[*grant.Error](err)
		if !ok || replaced.Reason != grant.Replaced {
			return conn, err
		}
		if n == maxSuccessors {
			return nil, grant.Errorf(FalseSuccessor,
				"the gates returned a chain of more than %d successors (replacement grants) "+
					"for the grant %s",
				n, old.Name)
		}
		conn, err = c.successor(ctx, old, last, replaced)
		last = replaced.Successor
		if err == nil && c.options.OnReplaced != nil {
			c.options.OnReplaced(old, conn.grant)
		}
	}
}

// successor connects to the grant that is said to replace last, which is old or one of its successors.
func (c *Company) successor(ctx context.Context, old *grant.Grant, last grant.Name, said *grant.Error) (*connection, error) {
	_, badProvider := registry.ParseID(string(said.Provider))
	if _, badName := grant.ParseName(string(said.Successor)); badProvider != nil || badName != nil {
		return nil, grant.Errorf(FalseSuccessor, "the gate says that the grant %s was replaced, but names no successor", last)
	}
	conn, err := c.reconnect(ctx, said.Provider, said.Successor, nil)
	if err != nil {
		return nil, err
	}
	if err := conn.grant.Succeeds(last, &old.Content); err != nil {
		return nil, grant.Errorf(FalseSuccessor, "%v", err)
	}
	before := old.Permission
	before.Since = conn.grant.Since // Succeeds has refused an earlier month
	if !conn.grant.Permission.Equal(before) {
		return nil, grant.Errorf(FalseSuccessor, "the grant that replaces %s has different actions, classes, purpose or terms",
			old.Name)
	}
	return conn, nil
}
