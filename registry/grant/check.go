package grant

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// AccessLength is how long one access to a strand lasts. All reads during an access share one receipt.
const AccessLength = time.Hour

// Party holds the verified registry data of a passport or an organisation.
type Party struct {
	// Unproved is set if there is no usable proof. Its reason is CountryUnreachable, CountrySuspended or Unverifiable.
	Unproved *Error
	Moving   bool             // the passport is moving between two countries
	Record   *registry.Record // nil unless the record is active

	// The remaining fields apply only to organisations.
	OrgStatus registry.OrgStatus
	Epoch     uint64
	Uses      []registry.Purpose // the accredited uses
	Keyring   registry.Keyring   // for Receipt.VerifyAt and Attestation.Verify

	// LastEndpoints are the endpoints in a deactivated organisation's last record.
	LastEndpoints []registry.Endpoint
}

func (p *Party) active(role registry.Role) bool {
	return p.Record != nil && p.OrgStatus == registry.OrgActive && p.Record.HasRole(role)
}

func (p *Party) inactiveCompanyError(id registry.ID) error {
	if p.Record != nil && p.OrgStatus != "" && p.OrgStatus != registry.OrgActive {
		return Errorf(GranteeInactive, "the organisation %s is %s: only its registry's operator can make it an active company",
			id, p.OrgStatus)
	}
	return Errorf(GranteeInactive, "%s is not an active, accredited company", id)
}

// ActiveProvider reports whether a verified proof shows the party to be an active, accredited provider.
func (p *Party) ActiveProvider() bool { return p.Unproved == nil && p.active(registry.RoleProvider) }

// ActiveAttestor reports whether a verified proof shows the party to be an active, accredited attestor.
func (p *Party) ActiveAttestor() bool { return p.Unproved == nil && p.active(registry.RoleAttestor) }

// Lists reports whether the party's record lists key for the given use, and the key is not retired.
func (p *Party) Lists(key jws.Multikey, keyUse registry.Use) bool {
	k, ok := p.key(key, keyUse)
	return ok && k.Retired == nil
}

// The method key searches the party's record by public key, not by key ID. Matching by ID would be unsafe, because a thief can
// list another key under the same ID.
func (p *Party) key(key jws.Multikey, use registry.Use) (registry.Key, bool) {
	if p.Record != nil {
		for _, k := range p.Record.Keys {
			if k.Key == key && k.Has(use) {
				return k, true
			}
		}
	}
	return registry.Key{}, false
}

// Strand holds the fields that Check needs from a strand's disclosure, which the holder has sent to the gate.
type Strand struct {
	Digest registry.Digest
	Public bool
	Class  []string
}

// In reports whether a passport's record lists the strand. passportRecord may be nil.
func (s Strand) In(passportRecord *registry.Record) bool {
	return passportRecord != nil && slices.Contains(passportRecord.Strands, s.Digest)
}

// Deposit is what a gate has stored about a grant that the holder has sent to it. Times are seconds since 1970.
type Deposit struct {
	Time int64
	Key  jws.Multikey // the key that signed the grant

	// Stopped is empty while the grant is live. Otherwise it is Revoked, Replaced, Expired, StrandGone or Paused.
	Stopped   Reason
	Provider  registry.ID // the provider of the new grant, if Stopped is Replaced
	Successor Name        // the ID of the new grant, if Stopped is Replaced
}

// Accesses records the accesses to one strand under one grant. Times are seconds since 1970.
type Accesses struct {
	Read int64 // the start of the last read access
	// Recent holds the start times of the latest reads and appends, oldest first. It has at most Frequency.N entries.
	Recent []int64
}

// Reading reports whether a read at the given time continues the last read access, which lasts for AccessLength.
func (a Accesses) Reading(now time.Time) bool {
	since := now.Unix() - a.Read
	return since >= -skew && since < int64(AccessLength/time.Second)
}

// Add returns a copy of the accesses, with a new access that starts at the given time.
func (a Accesses) Add(action Action, frequencyLimit registry.Frequency, now time.Time) Accesses {
	if action == Read {
		a.Read = now.Unix()
	}
	a.Recent = append(slices.Clip(a.Recent), now.Unix())
	a.Recent = a.Recent[max(0, len(a.Recent)-frequencyLimit.N):]
	return a
}

// Facts holds every input of Check except the grant itself.
type Facts struct {
	Now     time.Time
	Deposit Deposit

	// A links-only grant carries identity links, and gives no access to strands. For such a grant, Path is empty, and Strands
	// covers all of the holder's folders at the vault.
	Path   string // the strand's path
	Action Action // empty when the holder deposits the grant or the company requests a token
	// TokenKey is the key with which the company obtained the token. It is empty for a deposit and for an open grant.
	TokenKey jws.Multikey
	Strands  []Strand // all disclosures for the folder at Path; none if the folder is gone
	Accesses Accesses

	Provider, Grantee, Holder Party // an open grant needs no Grantee
}

// Check decides whether a grant allows an operation on one of its strands. The error is an
// *Error with the first Reason that applies.
func Check(grant *Content, facts *Facts) error {
	if err := CheckScope(grant, facts); err != nil {
		return err
	}
	if err := checkParties(grant, facts); err != nil {
		return err
	}
	if err := checkKeys(grant, facts); err != nil {
		return err
	}
	if err := checkStrand(grant, facts); err != nil {
		return err
	}
	return checkFrequency(grant, facts)
}

// CheckScope applies only the first few of Check's rules. These rules read only the fields Now, Deposit, Path and Action of
// Facts, so a gate needs no registry lookup to reject a grant that has ended.
func CheckScope(grant *Content, facts *Facts) error {
	linksOnly := facts.Path == "" && facts.Action == "" && grant.LinksAlone()
	switch d := facts.Deposit; {
	case d.Stopped == Revoked:
		return Errorf(Revoked, "the grant was revoked; ask the holder for a new one")
	case d.Stopped == Replaced:
		e := Errorf(Replaced, "the grant was replaced: continue with the grant %s at the provider %s", d.Successor, d.Provider)
		e.Provider = d.Provider
		e.Successor = d.Successor
		return e
	case d.Stopped == Expired || facts.Now.Unix() >= grant.Exp:
		e := Errorf(Expired, "the grant expired at %s; ask the holder for a new one", date(grant.Exp))
		e.Exp = grant.Exp
		return e
	case d.Stopped == StrandGone:
		return Errorf(StrandGone, "the holder has left this vault, and may have moved the grant to another one")
	case d.Stopped != "":
		return Errorf(Paused, "the vault was restored from a backup; the grant is paused until its holder confirms it")
	case !slices.Contains(grant.Paths, facts.Path) && !linksOnly:
		return Errorf(OutsideGrant, "the grant does not cover this path: use the locations listed in the token response")
	case facts.Action != "" && !grant.Allows(facts.Action):
		return Errorf(OutsideGrant, "the grant allows only the actions %v", grant.Actions)
	}
	return nil
}

func checkParties(g *Content, f *Facts) error {
	for _, reason := range []Reason{CountryUnreachable, CountrySuspended, Unverifiable} {
		for _, e := range []*Error{f.Provider.Unproved, f.Grantee.Unproved, f.Holder.Unproved} {
			if e != nil && e.Reason == reason {
				return e
			}
		}
	}

	if !f.Provider.active(registry.RoleProvider) {
		return Errorf(ProviderInactive, "the vault's provider %s is not active", g.Aud)
	}
	switch needs := g.needs(); {
	case g.Open():
	case !f.Grantee.active(registry.RoleRecipient):
		return f.Grantee.inactiveCompanyError(g.Grantee.ID)
	case f.Grantee.Epoch != g.Grantee.Epoch:
		return Errorf(EpochChanged, "the grant is for ownership epoch %d of %s, which is in epoch %d now: "+
			"after a sale or a merger, ask the holder for a new grant",
			g.Grantee.Epoch, g.Grantee.ID, f.Grantee.Epoch)
	case !needs.within(f.Grantee.Uses, g.Exp-g.Iat):
		return needs.notAccredited(g.Grantee.ID, f.Grantee.Uses, g.Exp-g.Iat)
	}

	switch {
	case f.Holder.Moving:
		return Errorf(PassportMoving, "the passport is moving between two countries; try again later")
	case f.Holder.Record == nil:
		return Errorf(PassportInactive, "the passport was deactivated or erased")
	}
	return nil
}

func checkKeys(g *Content, f *Facts) error {
	key, ok := f.Holder.key(f.Deposit.Key, registry.UseGrant)
	switch {
	case !ok:
		return Errorf(KeyGone, "the passport no longer lists the key that signed the grant")
	case key.Retired != nil && *key.Retired < f.Deposit.Time:
		return Errorf(KeyGone, "the key that signed the grant was retired before the grant was deposited at the vault")
	case f.TokenKey != "" && !f.Grantee.Lists(f.TokenKey, registry.UseSign):
		return Errorf(KeyGone, "the company %s has retired or removed the key used to obtain this token: "+
			"get a new token with a current key", g.Grantee.ID)
	}
	return nil
}

func checkStrand(g *Content, f *Facts) error {
	ready := false
	covered := true
	for _, s := range f.Strands {
		if !s.In(f.Holder.Record) {
			continue
		}
		if g.Open() && !s.Public {
			return Errorf(StrandGone, "the strand at %s is not public, "+
				"and an open grant (one for everybody) covers only public strands", f.Path)
		}
		ready = true
		covered = covered && g.Covers(s.Class)
	}

	switch {
	case g.LinksAlone() && !ready:
		return Errorf(StrandGone, "the passport has no strand at this vault now")
	case g.LinksAlone():
	case !ready:
		return Errorf(StrandGone, "the passport currently has no strand at the path %s", f.Path)
	case !covered:
		return Errorf(ClassChanged, "the strand at %s has no class, or a data class that the grant does not cover", f.Path)
	}
	return nil
}

func checkFrequency(g *Content, f *Facts) error {
	limit := g.Frequency
	recent := f.Accesses.Recent
	if limit.IsZero() || f.Action == "" {
		return nil
	}
	sameAccess := f.Action == Read && f.Accesses.Reading(f.Now)
	if sameAccess || len(recent) < limit.N {
		return nil
	}

	free := recent[len(recent)-limit.N] + seconds(limit.Per)
	if f.Now.Unix() >= free {
		return nil
	}
	e := Errorf(TooFrequent, "the grant allows %s, and that limit is used up until %s", often(limit), date(free))
	e.RetryAfter = time.Duration(free-f.Now.Unix()) * time.Second
	return e
}
