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

// This file gets an access token for a grant from the gate (the server of the holder's vault), verifies the grant, and follows
// its successors. A successor is a grant that replaces another, after the holder has renewed it or moved to another vault.
//
// A grant's fields have JWT names: Iss is the holder who signed it, Aud the vault's provider, Iat the issue time, and Exp the
// expiry. Its Paths name the strands that it covers, which are folders in the vault.

// maxSuccessors limits the chain of successors that one call follows, since gates could name them endlessly.
const maxSuccessors = 32

const (
	maxTokenSeconds = 3600 // upper limit on a token's lifetime, even if the gate reports a longer one

	// maxClockLead is how far in the future a grant may be dated. A wallet dates a grant by its gate's clock, which may be wrong
	// by up to a day.
	maxClockLead = 25 * time.Hour
)

// connection is a verified grant with one token for it. It is immutable.
type connection struct {
	grant   *grant.Grant
	session *vault.Session
	token   *oauth2.Token
	renew   time.Time // when to renew the token; earlier than the session's automatic renewal
	usable  []string  // the grant's paths that the gate allows now

	classes map[string][]string // path -> classes of data, if the gate reports them
}

// connect gets an access token for the named grant, and verifies the grant.
//
// The parameter "stored" is the company's copy of the grant or of a predecessor. connect sends this copy to the gate, so that a
// gate that has lost its own copy can still report that the grant has ended. The parameter "verified" is a grant whose signature
// need not be checked again. Both parameters may be nil.
func (c *Company) connect(ctx context.Context, provider registry.ID, name grant.Name,
	stored, verified *grant.Grant) (*connection, error) {
	var conn *connection
	err := c.atGate(ctx, provider, defaultTTL, func(d discovered) (err error) {
		conn, err = c.connectAt(ctx, d.gate, provider, name, stored, verified)
		return err
	})
	return conn, err
}

// connectAt is like connect, for a gate that is already discovered.
func (c *Company) connectAt(ctx context.Context, gate *vault.Gate, provider registry.ID, name grant.Name,
	stored, verified *grant.Grant) (*connection, error) {
	session := gate.As(c.by, vault.ScopeOf(name))
	if stored != nil && stored.Aud == provider {
		session.StoredGrant = stored.Text()
	}

	requestedAt := time.Now()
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

	life := time.Duration(min(t.ExpiresIn, maxTokenSeconds)) * time.Second
	// Round(0) drops the monotonic clock reading, because that clock stops while the machine is suspended.
	expiry := requestedAt.Add(life).Round(0)
	conn := &connection{grant: g, session: session, renew: requestedAt.Add(life * 3 / 4), classes: map[string][]string{},
		token: &oauth2.Token{AccessToken: t.AccessToken, TokenType: "Bearer", Expiry: expiry}}

	// A granted path is usable if its URL is listed in the token's authorization details.
	for _, path := range g.Paths {
		names := func(d vault.Detail) bool { return slices.Contains(d.Locations, conn.location(path)) }
		if i := slices.IndexFunc(t.Details, names); i >= 0 {
			conn.usable = append(conn.usable, path)
			conn.classes[path] = t.Details[i].Classes[conn.location(path)]
		}
	}
	if conn.usable == nil && !g.LinksAlone() { // a grant that only attests the holder's identity has no paths
		return nil, grant.Errorf(vault.WrongGate, "the gate at %s returned no strand URL for the grant", gate.Issuer)
	}
	return conn, nil
}

// reconnect is like connect, for a stored grant. If the provider is inactive, reconnect still queries it for the grant's
// successor.
func (c *Company) reconnect(ctx context.Context, provider registry.ID, name grant.Name,
	stored, verified *grant.Grant) (*connection, error) {
	conn, err := c.connect(ctx, provider, name, stored, verified)
	if errors.Is(err, grant.ProviderInactive) {
		replaced := c.replacedAt(ctx, provider, name)
		err = cmp.Or(replaced, err)
	}
	return conn, err
}

// errInactiveProvider is the Cause of a Replaced error that comes from an inactive provider.
var errInactiveProvider = errors.New("the provider is not active")

// replacedAt asks an inactive provider whether a grant was replaced. It returns the provider's grant.Replaced error, or nil for
// any other response. The provider need not be trusted, because the holder signs the successor, and the successor names the old
// grant.
func (c *Company) replacedAt(ctx context.Context, provider registry.ID, name grant.Name) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // an inactive provider's gate is often down
	defer cancel()
	p := resolver.Party(c.resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	if p.OrgStatus == registry.OrgPending { // do not contact an address from a record that is not accredited yet
		return nil
	}
	gate, err := vault.DiscoverLast(ctx, provider, p, c.transportTo(provider))
	if err == nil {
		_, err = gate.Token(ctx, c.by, vault.ScopeOf(name))
	}
	replaced, ok := errors.AsType[*grant.Error](err)
	if !ok || replaced.Reason != grant.Replaced {
		return nil
	}
	replaced.Cause = errInactiveProvider
	return replaced
}

// errStillHonoured is the Cause of an Expired error if the gate has issued a token for the expired grant.
var errStillHonoured = errors.New("the gate has issued a token")

// inForce rejects a grant that is no longer valid, even if a dishonest gate has issued a token for it. The current time comes
// from the proof of the company's own record. If that proof is not fresh, inForce uses the local clock.
func (c *Company) inForce(ctx context.Context, g *grant.Grant) error {
	now := time.Now()
	self, err := c.resolver.Find(ctx, string(c.by.ID), resolver.Query{RecordOnly: true})
	if err == nil && self.Organisation != nil && self.Organisation.Epoch < g.Grantee.Epoch { // the cached record may be stale
		self, err = c.resolver.Find(ctx, string(c.by.ID), resolver.Query{RecordOnly: true, Fresh: true})
	}
	if err == nil && !self.Proof.Stale {
		now = self.Proof.AsOf.Millis().Time()
	}
	switch {
	case now.Unix() >= g.Exp:
		expired := grant.Errorf(grant.Expired, "the grant %s has expired, although the provider %s still honours it", g.Name, g.Aud)
		expired.Cause = errStillHonoured
		return expired
	case g.Iat > now.Add(maxClockLead).Unix():
		return grant.Errorf(vault.WrongGate, "the provider %s returned a grant that is dated in the future", g.Aud)
	// An organisation's epoch rises when its legal identity changes, which ends its grants.
	case err == nil && self.Organisation != nil && self.Organisation.Epoch > g.Grantee.Epoch:
		return grant.Errorf(grant.EpochChanged,
			"the grant %s is from before this company was sold or merged: ask the holder again",
			g.Name)
	case err == nil && !self.Proof.Stale && self.Organisation != nil && self.Organisation.Epoch < g.Grantee.Epoch:
		return grant.Errorf(grant.EpochChanged, "the grant %s is for a future owner of this company: ask the holder again", g.Name)
	}
	return nil
}

func (conn *connection) location(path string) string { return conn.session.Gate.Issuer + path + "/" }

// verify parses the grant that a gate returned, and checks that its holder signed it for this company and this
// provider.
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

// ResumeAt is like Resume, for a grant whose vault is gone and so cannot report the successor. The caller supplies the
// successor's ID and provider, as received from the holder. The successor is verified as usual, and passed to
// Options.OnReplaced.
func (c *Company) ResumeAt(ctx context.Context, storedGrant *grant.Grant, provider registry.ID, successorID grant.Name) (*Access, error) {
	if storedGrant.Aud == provider && storedGrant.Name == successorID {
		return c.Resume(ctx, storedGrant)
	}
	conn, err := c.followFrom(ctx, storedGrant, nil, &grant.Error{Reason: grant.Replaced, Provider: provider, Successor: successorID})
	if err != nil {
		return nil, err
	}
	return newAccess(c, conn), nil
}

// follow connects to the stored grant (old), or to its successor if it was replaced.
func (c *Company) follow(ctx context.Context, old, verified *grant.Grant) (*connection, error) {
	conn, err := c.reconnect(ctx, old.Aud, old.Name, old, verified)
	return c.followFrom(ctx, old, conn, err)
}

// followFrom follows the chain of successors. The caller has tried to connect to the stored grant (old), and passes the result as
// conn and err. While err is grant.Replaced, followFrom connects to the successor that err names. A gate does not return a
// replaced grant, so the grants in the middle of the chain cannot be verified. Only the final grant is compared with the stored
// grant.
func (c *Company) followFrom(ctx context.Context, old *grant.Grant, conn *connection, err error) (*connection, error) {
	last := old.Name
	viaInactive := false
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

		// An inactive provider could name another customer's revoked or expired grant as the successor. A gate does not return
		// such a grant, so we cannot check who owns it. The successor's error therefore does not prove that the stored grant has
		// ended.
		viaInactive = viaInactive || replaced.Cause == errInactiveProvider
		if viaInactive && (errors.Is(err, grant.Revoked) || errors.Is(err, grant.Expired)) {
			return nil, grant.Errorf(grant.ProviderInactive,
				"an inactive provider names a successor of the grant %s that has ended, and so cannot be verified", old.Name)
		}
		if err == nil && c.options.OnReplaced != nil {
			c.options.OnReplaced(old, conn.grant)
		}
	}
}

// The method successor connects to the grant that a gate has reported as a replacement. It checks that this new grant allows the
// same access as the stored grant (old). The parameter "last" identifies the new grant's direct predecessor, which is either the
// stored grant or a later grant in the chain.
func (c *Company) successor(ctx context.Context, old *grant.Grant, last grant.Name, refusal *grant.Error) (*connection, error) {
	_, badProvider := registry.ParseID(string(refusal.Provider))
	if _, badName := grant.ParseName(string(refusal.Successor)); badProvider != nil || badName != nil {
		return nil, grant.Errorf(FalseSuccessor, "the gate says that the grant %s was replaced, but names no successor", last)
	}

	conn, err := c.reconnect(ctx, refusal.Provider, refusal.Successor, old, nil)
	if err != nil {
		return nil, err
	}

	if err := conn.grant.Succeeds(last, &old.Content); err != nil {
		return nil, grant.Errorf(FalseSuccessor, "%v", err)
	}
	before := old.Permission
	// Leave Since (the grant's first month) out of this comparison. Succeeds has already checked that the new grant does not
	// start in an earlier month.
	before.Since = conn.grant.Since
	if !conn.grant.Permission.Equal(before) {
		return nil, grant.Errorf(FalseSuccessor, "the grant that replaces %s has different actions, classes, purpose or terms",
			old.Name)
	}
	return conn, nil
}
