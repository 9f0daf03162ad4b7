package registry

import (
	"fmt"
	"slices"
)

// OrgStatus is an organisation's accreditation status.
type OrgStatus string

// A new organisation is pending until a status statement makes it active. It becomes pending again whenever the identity in its
// record differs from the accredited identity (see Record.SameIdentity). Revocation is final.
const (
	OrgPending   OrgStatus = "pending"
	OrgActive    OrgStatus = "active"
	OrgSuspended OrgStatus = "suspended"
	OrgRevoked   OrgStatus = "revoked"
)

// Accreditation holds an organisation's latest status statement. It is zero if there has been none.
type Accreditation struct {
	Status OrgStatus
	Epoch  uint64
	Iat    int64
	Reason string

	// Seq is the seq of the operation that the last "active" statement approved. If the identity in the current record differs
	// from the identity in that operation, an active organisation is treated as pending (see EffectiveStatus).
	Seq uint64
}

// EffectiveStatus derives an organisation's status from this accreditation and from the organisation's current record.
// approvedRecord is the record of the operation whose seq is a.Seq, or nil if the organisation was never active.
func (a Accreditation) EffectiveStatus(currentRecord, approvedRecord *Record) OrgStatus {
	switch {
	case a.Status == OrgSuspended || a.Status == OrgRevoked:
		return a.Status
	case a.Status == OrgActive && approvedRecord != nil && approvedRecord.SameIdentity(currentRecord):
		return OrgActive
	}
	return OrgPending
}

// StatusEnv holds the inputs of Accreditation.Check other than the statement.
type StatusEnv struct {
	Home    Home
	Now     Millis // the registry time of the statement's log entry
	Clock   Millis // the leader's clock; 0 means Now
	Policy  *Policy
	Lineage *Lineage // the lineage of the statement's subject; nil if there is no such record
	InForce *Record
	// Named looks up one of the subject's operations, and returns the operation's seq and record. The record may be nil. The
	// error's kind is NotFound if the subject has no such operation.
	Named func(OpID) (seq uint64, r *Record, err error)
}

// Check validates the statement in the order given in registry/FORMAT.md, and returns the resulting accreditation. The caller must first
// check whether it is a duplicate. The error's kind is Misdirected, NotFound, Gone, Conflict, Forbidden, BadSignature or Invalid.
// An error from env.Named other than NotFound is returned unchanged.
func (a Accreditation) Check(statement *StatusStatement, env StatusEnv) (Accreditation, error) {
	if err := env.Home.Check(statement.Sub, env.Policy.Country); err != nil {
		return a, err
	}

	next := Accreditation{Status: statement.Status, Epoch: statement.Epoch, Iat: statement.Iat, Reason: statement.Reason, Seq: a.Seq}
	if err := a.checkSubject(statement, env, &next); err != nil {
		return a, err
	}
	switch {
	case a.Status == OrgRevoked:
		return a, conflict(env.Lineage, "the accreditation of %s is revoked, which is final: "+
			"the organisation cannot be accredited again", statement.Sub)
	case statement.Epoch < a.Epoch:
		return a, conflict(env.Lineage, "epoch is %d: expected at least %d, it never falls", statement.Epoch, a.Epoch)
	case statement.Iat < a.Iat:
		return a, conflict(env.Lineage, "iat is %d: expected no older than %d, of the status in force", statement.Iat, a.Iat)
	case !slices.Contains(env.Policy.Accreditation, statement.Signer):
		return a, Errorf(Forbidden,
			"the organisation's new status is signed by %s: expected an accreditation key of this registry",
			statement.Signer)
	case statement.signature != nil:
		return a, statement.signature
	}

	if err := checkIat(statement.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return a, err
	}
	return next, nil
}

// checkSubject checks that the organisation exists, and that its history has the operation that the statement names. If the
// statement activates the organisation, checkSubject sets next.Seq to that operation's seq.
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

// Withheld is the reason why a strand's endpoints are not shown, or empty if they are shown.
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
	// ProviderForeign means that a foreign provider has accepted the strand. Only a resolver can prove that provider's endpoint.
	ProviderForeign Withheld = "provider-foreign"

	// Only resolvers return the following reasons, which concern a foreign provider's country.
	CountryUnreachable  Withheld = "country-unreachable"
	CountrySuspended    Withheld = "country-suspended"
	CountryUnverifiable Withheld = "country-unverifiable"
)

// ProviderView holds the facts about a provider that Withhold needs. Known reports whether the organisation exists. Reachable
// reports whether its country's registry could be queried, and is always true for a local provider.
type ProviderView struct {
	// Foreign is true if the provider is registered in another country, and that country was not queried. The other fields are
	// then empty.
	Foreign   bool
	Known     bool
	Reachable bool
	Status    Status
	OrgStatus OrgStatus
	Endpoints []Endpoint
}

// Withhold returns the reason to withhold a strand's endpoints, or "" to show them. acceptance is nil if the
// provider has neither accepted nor withdrawn. Reasons that concern the provider come before those that concern the acceptance,
// because an unknown provider cannot accept anything.
func Withhold(acceptance *AcceptanceState, provider ProviderView) Withheld {
	switch {
	case provider.Foreign && acceptance == nil:
		return NotAccepted
	case provider.Foreign && !acceptance.Accepted:
		return Withdrawn
	case provider.Foreign:
		return ProviderForeign
	case !provider.Reachable:
		return CountryUnreachable
	case !provider.Known:
		return ProviderUnknown
	case provider.OrgStatus == OrgRevoked: // checked before Status, so that a deactivation does not hide the revocation
		return ProviderRevoked
	case provider.Status != Active:
		return ProviderDeactivated
	case provider.OrgStatus == OrgSuspended:
		return ProviderSuspended
	case provider.OrgStatus != OrgActive:
		return ProviderPending
	case len(provider.Endpoints) == 0:
		return ProviderUnknown
	case acceptance == nil:
		return NotAccepted
	case !acceptance.Accepted:
		return Withdrawn
	}
	return ""
}
