package registry

import (
	"fmt"
	"slices"
)

// OrgStatus says whether a registry accredits an organisation.
type OrgStatus string

// A new organisation is pending until a status makes it active. It is pending again while its identity is
// another (Record.SameIdentity). Revoked is final.
const (
	OrgPending   OrgStatus = "pending"
	OrgActive    OrgStatus = "active"
	OrgSuspended OrgStatus = "suspended"
	OrgRevoked   OrgStatus = "revoked"
)

// Accreditation is the status statement in force for an organisation. It is zero if there was none.
type Accreditation struct {
	Status OrgStatus
	Epoch  uint64
	Iat    int64
	Reason string

	// Seq is the seq of the operation that the last active status confirmed. While the record in force has
	// another identity than that operation's, an active organisation is pending (see EffectiveOperation).
	Seq uint64
}

// EffectiveStatus derives the status of an organisation from the statement in force and the record in force. named
// is the record that operation a.Seq carried, or nil if there was no active status.
func (a Accreditation) EffectiveStatus(inForce, named *Record) OrgStatus {
	switch {
	case a.Status == OrgSuspended || a.Status == OrgRevoked:
		return a.Status
	case a.Status == OrgActive && named != nil && named.SameIdentity(inForce):
		return OrgActive
	}
	return OrgPending
}

// StatusEnv is what Accreditation.Check needs beside the statement.
type StatusEnv struct {
	Home    Home
	Now     Millis // the entry's registry time
	Clock   Millis // the leader's clock; 0 means Now
	Policy  *Policy
	Lineage *Lineage // of sub; nil if there is no such record
	InForce *Record
	// Named returns the seq of one of sub's operations and the record that it carried, or nil if it carried
	// none. The error's kind is NotFound if sub has no such operation.
	Named func(OpID) (seq uint64, r *Record, err error)
}

// Check judges s in the order given in registry/FORMAT.md and returns the accreditation after it. The caller must look for s
// among the known statements first. The error's kind is Misdirected, NotFound, Gone, Conflict, Forbidden,
// BadSignature or Invalid. Another error of env.Named is returned as it is.
func (a Accreditation) Check(s *StatusStatement, env StatusEnv) (Accreditation, error) {
	if err := env.Home.Check(s.Sub, env.Policy.Country); err != nil {
		return a, err
	}

	next := Accreditation{Status: s.Status, Epoch: s.Epoch, Iat: s.Iat, Reason: s.Reason, Seq: a.Seq}
	if err := a.checkSubject(s, env, &next); err != nil {
		return a, err
	}
	switch {
	case a.Status == OrgRevoked:
		return a, conflict(env.Lineage, "the accreditation of %s is revoked, which is final: "+
			"the organisation cannot be accredited again", s.Sub)
	case s.Epoch < a.Epoch:
		return a, conflict(env.Lineage, "epoch is %d: expected at least %d, it never falls", s.Epoch, a.Epoch)
	case s.Iat < a.Iat:
		return a, conflict(env.Lineage, "iat is %d: expected no older than %d, of the status in force", s.Iat, a.Iat)
	case !slices.Contains(env.Policy.Accreditation, s.Signer):
		return a, Errorf(Forbidden,
			"the organisation's new status is signed by %s: expected an accreditation key of this registry",
			s.Signer)
	case s.signature != nil:
		return a, s.signature
	}

	if err := checkIat(s.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return a, err
	}
	return next, nil
}

// checkSubject checks the organisation and the head that the statement names. For an active status it sets
// next.Seq.
func (a Accreditation) checkSubject(s *StatusStatement, env StatusEnv, next *Accreditation) error {
	l := env.Lineage
	switch {
	case l == nil || l.Kind != Organisation:
		return Errorf(NotFound, "%s is not an organisation known here", s.Sub)
	case l.Status != Active && s.Status == OrgActive:
		return Errorf(Gone, "%s is %s", s.Sub, l.Status)
	}

	seq, named, err := env.Named(s.Head)
	switch {
	case err != nil && KindOf(err) != NotFound:
		return err
	case err != nil:
		return conflict(l, "head %s is not an operation of %s: the head is %s", s.Head, s.Sub, l.Head)
	}

	if s.Status != OrgActive {
		return nil
	}
	if named == nil || !named.SameIdentity(env.InForce) {
		return conflict(l, "head %s has another name, LEI, jurisdiction, roles or domain than the record now: the head is %s", s.Head, l.Head)
	}
	next.Seq = seq
	return nil
}

func conflict(l *Lineage, format string, args ...any) error {
	return &Error{Kind: Conflict, Head: l.Head, Detail: fmt.Sprintf(format, args...)}
}

// Withheld is the reason why the endpoints of a strand are not shown. It is empty if they are.
type Withheld string

// The reasons to withhold endpoints.
const (
	NotAccepted         Withheld = "not-accepted"
	Withdrawn           Withheld = "withdrawn"
	ProviderUnknown     Withheld = "provider-unknown"
	ProviderPending     Withheld = "provider-pending"
	ProviderSuspended   Withheld = "provider-suspended"
	ProviderRevoked     Withheld = "provider-revoked"
	ProviderDeactivated Withheld = "provider-deactivated"
	ProviderForeign     Withheld = "provider-foreign" // accepted; only a resolver can prove the endpoint

	// Only resolvers give these. They are about the country of a foreign provider.
	CountryUnreachable  Withheld = "country-unreachable"
	CountrySuspended    Withheld = "country-suspended"
	CountryUnverifiable Withheld = "country-unverifiable"
)

// ProviderView is what must be known of a provider to show its strands. Known reports whether there is such
// an organisation. Reachable reports whether its country could be asked; this is always true for our own
// country.
type ProviderView struct {
	Foreign   bool // it lives in another country, which was not asked; the other fields are empty
	Known     bool
	Reachable bool
	Status    Status
	OrgStatus OrgStatus
	Endpoints []Endpoint
}

// Withhold decides whether the endpoints of a strand are shown. accepted is nil if the provider neither
// accepted nor withdrew. Reasons that concern the provider come first: a provider that is not known here
// cannot accept anything.
func Withhold(accepted *AcceptanceState, p ProviderView) Withheld {
	switch {
	case p.Foreign && accepted == nil:
		return NotAccepted
	case p.Foreign && !accepted.Accepted:
		return Withdrawn
	case p.Foreign:
		return ProviderForeign
	case !p.Reachable:
		return CountryUnreachable
	case !p.Known:
		return ProviderUnknown
	case p.OrgStatus == OrgRevoked: // comes first, so that a deactivation does not hide it
		return ProviderRevoked
	case p.Status != Active:
		return ProviderDeactivated
	case p.OrgStatus == OrgSuspended:
		return ProviderSuspended
	case p.OrgStatus != OrgActive:
		return ProviderPending
	case len(p.Endpoints) == 0:
		return ProviderUnknown
	case accepted == nil:
		return NotAccepted
	case !accepted.Accepted:
		return Withdrawn
	}
	return ""
}
