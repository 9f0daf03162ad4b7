package registry

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// TypPolicy is the JWS type of a signed policy.
const TypPolicy = "dcann-policy+jwt"

// Policy holds the settings that all nodes of a registry share. It is replicated, versioned and signed. Durations are in whole
// seconds, so that nodes cannot round them differently.
type Policy struct {
	V              int            `json:"v"`       // version of this format: 1
	Version        uint64         `json:"version"` // version of the policy: 1, 2, 3, …
	Country        Country        `json:"country"`
	Accreditation  []jws.Multikey `json:"accreditation"`         // 1–5 keys that sign statuses and the next policy
	Service        []jws.Multikey `json:"service,omitempty"`     // accreditation keys with fewer rights; see Restricts
	Checkpoint     []string       `json:"checkpoint,omitempty"`  // the log's keys, as signed-note verifier keys
	RecoveryWindow int64          `json:"recoveryWindowSeconds"` // at least 72 h, except on test networks
	MaxClockSkew   int64          `json:"maxClockSkewSeconds"`   // how far iat may be from the leader's clock
	PerHour        int            `json:"operationsPerHour"`     // this quota and the next two apply per record
	PerDay         int            `json:"operationsPerDay"`
	Deactivations  int            `json:"deactivationsPerDay"`
	Iat            int64          `json:"iat"`
}

// The default values of a policy.
const (
	DefaultRecoveryWindow = 72 * time.Hour
	DefaultClockSkew      = 10 * time.Minute
	DefaultPerHour        = 10
	DefaultPerDay         = 30
	DefaultDeactivations  = 3
)

// DefaultPolicy returns version 1 of a policy for country with the default values. The caller adds the keys
// and Iat.
func DefaultPolicy(country Country) Policy {
	return Policy{
		V: 1, Version: 1, Country: country,
		RecoveryWindow: int64(DefaultRecoveryWindow / time.Second),
		MaxClockSkew:   int64(DefaultClockSkew / time.Second),
		PerHour:        DefaultPerHour, PerDay: DefaultPerDay, Deactivations: DefaultDeactivations,
	}
}

// Window returns the recovery window: how long an operation can be undone.
func (p *Policy) Window() time.Duration { return time.Duration(p.RecoveryWindow) * time.Second }

// Restricts reports whether accreditationKey is restricted, meaning that it is also listed in Service. A registry does not let
// such a key revoke an organisation, raise an organisation's epoch or sign a policy. Verifiers treat such a key like any other
// accreditation key.
//
// If all accreditation keys are listed in Service, none is restricted, because otherwise nobody could sign the next policy.
func (p *Policy) Restricts(accreditationKey jws.Multikey) bool {
	if !slices.Contains(p.Accreditation, accreditationKey) || !slices.Contains(p.Service, accreditationKey) {
		return false
	}
	return slices.ContainsFunc(p.Accreditation, func(other jws.Multikey) bool { return !slices.Contains(p.Service, other) })
}

// Sign returns p as a signed statement. signer must be an accreditation key of the current policy, or of p itself if p is the
// first policy. An error either comes from signer, or has the kind Invalid.
func (p *Policy) Sign(signer jws.Signer) (jws.Message, error) {
	if err := p.check(); err != nil {
		return jws.Message{}, err
	}
	payload, err := encodeJSON(p)
	if err != nil {
		return jws.Message{}, err
	}
	return jws.Sign(signer, string(signer.Public().Multikey()), TypPolicy, payload)
}

// SignedPolicy is a well-formed signed policy, and is immutable. Its signature may be invalid: call Check to find out.
type SignedPolicy struct {
	Statement
	Policy
	Signer    jws.Multikey
	signature error
}

// ParseSignedPolicy checks the size, form and signature of a policy. A bad signature is not an error here;
// Check reports it. The error's kind is TooLarge or Invalid.
func ParseSignedPolicy(policyJWT []byte) (*SignedPolicy, error) {
	p := new(SignedPolicy)
	var err error
	if p.Statement, err = parseStatement(policyJWT, TypPolicy, &p.Policy); err != nil {
		return nil, err
	}
	if err := p.check(); err != nil {
		return nil, err
	}

	p.Signer = jws.Multikey(p.message.Header().Kid)
	key, err := jws.ParseMultikey(string(p.Signer))
	if err != nil {
		p.signature = invalid("header.kid: %v", err)
	} else {
		p.signature = p.message.Verify(key)
	}
	return p, nil
}

// Check verifies that p may replace the current policy, and that p's signature is valid. currentPolicy is nil for the first
// policy. The error's kind is:
//   - Conflict if p is not the next version;
//   - Forbidden if the signer is not an accreditation key of the current policy, the country would change, or the recovery window
//     would be shorter;
//   - Invalid or BadSignature otherwise.
func (p *SignedPolicy) Check(currentPolicy *Policy) error {
	if err := p.follows(currentPolicy, p.Signer); err != nil {
		return err
	}
	return p.signature
}

// CheckSuccession is like Check, for the first policy of a new operator. The root zone's board appoints such an operator. The
// signer must be one of p's own accreditation keys, rather than a key of the current policy. The caller must check that the board
// has named the signer.
func (p *SignedPolicy) CheckSuccession(currentPolicy *Policy) error {
	given := *currentPolicy
	given.Accreditation = p.Accreditation
	return p.Check(&given)
}

// CheckAgain checks a resubmission of a policy that was accepted earlier. It verifies the signature, because p.Name is a hash of
// the content only. It does not check the signer, which was authorised when the policy was accepted. The error's kind is Conflict
// if p.Version differs from currentVersion, which is the version of the current policy. Other errors have the kind Invalid or
// BadSignature.
func (p *SignedPolicy) CheckAgain(currentVersion uint64) error {
	if p.signature == nil && p.Version != currentVersion {
		return Errorf(Conflict, "policy.version is %d: that version is outdated, and version %d is now in force; "+
			"a new policy must have version %d",
			p.Version, currentVersion, currentVersion+1)
	}
	return p.signature
}

// ParsePolicy calls ParseSignedPolicy and then Check, and returns the policy.
func ParsePolicy(policyJWT []byte, current *Policy) (*Policy, error) {
	p, err := ParseSignedPolicy(policyJWT)
	if err != nil {
		return nil, err
	}
	if err := p.Check(current); err != nil {
		return nil, err
	}
	return &p.Policy, nil
}

func (p *Policy) follows(current *Policy, signer jws.Multikey) error {
	if current == nil {
		if p.Version != 1 {
			return Errorf(Conflict, "policy.version is %d: expected 1 in the first policy", p.Version)
		}
		current = p
	} else if p.Version != current.Version+1 {
		return Errorf(Conflict, "policy.version is %d: expected %d", p.Version, current.Version+1)
	}

	if p.RecoveryWindow < current.RecoveryWindow {
		return Errorf(Forbidden, "policy.recoveryWindowSeconds is %d: expected at least %d, since the window cannot be shortened",
			p.RecoveryWindow, current.RecoveryWindow)
	}
	if p.Country != current.Country {
		return Errorf(Forbidden, "policy.country is %s: expected %s, since a registry cannot change its country",
			p.Country, current.Country)
	}
	if !slices.Contains(current.Accreditation, signer) {
		return Errorf(Forbidden, "the new policy is signed by the key %s: "+
			"expected an accreditation key that the current policy lists", signer)
	}
	return nil
}

func (p *Policy) check() error {
	if _, err := ParseCountry(string(p.Country)); err != nil {
		return invalid("policy.%v", err)
	}

	tooManyKeys := max(len(p.Accreditation), len(p.Service), len(p.Checkpoint)) > MaxPolicyKeys
	perDayInRange := p.PerHour <= p.PerDay && p.PerDay <= MaxPerDay
	switch {
	case p.V != 1:
		return invalid("policy.v is %d: expected 1", p.V)
	case p.Version < 1:
		return invalid("policy.version: expected 1 or more")
	case len(p.Accreditation) < 1 || tooManyKeys:
		return invalid("the policy has too few or too many keys: policy.accreditation has %d keys and needs 1 to %d; "+
			"the same maximum applies to policy.service and policy.checkpoint", len(p.Accreditation), MaxPolicyKeys)
	case p.RecoveryWindow < 1 || p.RecoveryWindow > 30*86400:
		return invalid("policy.recoveryWindowSeconds is %d: expected 1 to %d", p.RecoveryWindow, 30*86400)
	case p.RecoveryWindow < int64(DefaultRecoveryWindow/time.Second) && !p.Country.UserAssigned():
		return invalid("policy.recoveryWindowSeconds is %d: expected at least 72 h outside test networks", p.RecoveryWindow)
	case p.MaxClockSkew < 1 || p.MaxClockSkew > 3600:
		return invalid("policy.maxClockSkewSeconds is %d: expected 1 to 3600", p.MaxClockSkew)
	case p.RecoveryWindow*int64(p.PerDay) > MaxUndoable*86400:
		return invalid("policy: operationsPerDay multiplied by the recovery window in days must be at most %d", MaxUndoable)
	case p.PerHour < 1 || !perDayInRange || p.Deactivations < 1:
		return invalid("the policy's quotas are invalid: operationsPerDay must be between operationsPerHour and %d; "+
			"operationsPerHour and deactivationsPerDay must be at least 1", MaxPerDay)
	}

	for _, k := range slices.Concat(p.Accreditation, p.Service) {
		if _, err := jws.ParseMultikey(string(k)); err != nil {
			return invalid("policy key %.60q: %v", k, err)
		}
	}
	return nil
}

// MaxUndoable limits how many operations of a record can be undoable at once, because the record's database row lists them all. A
// policy's daily quota times its recovery window in days must not exceed this number.
const MaxUndoable = 3000

// MaxPerDay is the highest daily quota that a policy may set. The limit is needed because a record's database row stores the time
// of each operation in the last 24 hours.
const MaxPerDay = 1000
