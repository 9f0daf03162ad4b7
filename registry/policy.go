package registry

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// TypPolicy is the JWS type of a signed policy.
const TypPolicy = "dcann-policy+jwt"

// Policy has the settings that all nodes of a registry share. It is replicated, versioned and signed.
// Durations are in whole seconds, so that nodes cannot round them differently.
type Policy struct {
	V              int            `json:"v"`       // version of this format: 1
	Version        uint64         `json:"version"` // of the policy: 1, 2, 3, …
	Country        Country        `json:"country"`
	Accreditation  []jws.Multikey `json:"accreditation"`         // 1–5 keys for statuses and next policy
	Service        []jws.Multikey `json:"service,omitempty"`     // see Restricts
	Checkpoint     []string       `json:"checkpoint,omitempty"`  // note verifier keys of the log
	RecoveryWindow int64          `json:"recoveryWindowSeconds"` // at least 72 h; less only on test networks
	MaxClockSkew   int64          `json:"maxClockSkewSeconds"`   // limit for iat against the leader's clock
	PerHour        int            `json:"operationsPerHour"`     // quotas for one record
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

// Window returns how long an operation can be undone.
func (p *Policy) Window() time.Duration { return time.Duration(p.RecoveryWindow) * time.Second }

// Restricts reports whether key is a restricted accreditation key: one that is also listed in Service. A registry accepts no
// revocation, raised epoch or policy from such a key. Verifiers treat it like any accreditation key.
//
// A policy that lists all its accreditation keys in Service restricts none, because nobody could sign the next policy.
func (p *Policy) Restricts(key jws.Multikey) bool {
	if !slices.Contains(p.Accreditation, key) || !slices.Contains(p.Service, key) {
		return false
	}
	return slices.ContainsFunc(p.Accreditation, func(other jws.Multikey) bool { return !slices.Contains(p.Service, other) })
}

// Sign returns p as a signed statement. signer is an accreditation key of the policy in force, or of p itself
// if p is the first policy. The error's kind is Invalid, or the error is that of signer.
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

// SignedPolicy is a signed policy of the right form. Check reports a bad signature. It is immutable.
type SignedPolicy struct {
	Statement
	Policy
	Signer    jws.Multikey
	signature error
}

// ParseSignedPolicy checks the size, form and signature of a policy. A bad signature is not an error here;
// Check reports it. The error's kind is TooLarge or Invalid.
func ParseSignedPolicy(raw []byte) (*SignedPolicy, error) {
	p := new(SignedPolicy)
	var err error
	if p.Statement, err = parseStatement(raw, TypPolicy, &p.Policy); err != nil {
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

// Check checks whether p may follow current, and its signature. current is nil for the first policy. The
// error's kind is Conflict (the version does not follow), Forbidden (the signer is not an accreditation key
// of current, the country would change, or the recovery window would be shorter), Invalid or BadSignature.
func (p *SignedPolicy) Check(current *Policy) error {
	if err := p.follows(current, p.Signer); err != nil {
		return err
	}
	return p.signature
}

// CheckSuccession is Check for the first policy of a new operator, who has the registry from the board.
// Its signer need not be in current, but must be in p. The caller checks that the board has
// named the signer.
func (p *SignedPolicy) CheckSuccession(current *Policy) error {
	given := *current
	given.Accreditation = p.Accreditation
	return p.Check(&given)
}

// CheckAgain judges a policy that was accepted before and is submitted again. It verifies the signature,
// which the policy's name does not cover. It does not check the signer, who was entitled when the policy was
// accepted. inForce is the version in force. The error's kind is Invalid, BadSignature, or Conflict if p has
// another version.
func (p *SignedPolicy) CheckAgain(inForce uint64) error {
	if p.signature == nil && p.Version != inForce {
		return Errorf(Conflict, "policy.version is %d: that version is outdated, and version %d is now in force; "+
			"a new policy must have version %d",
			p.Version, inForce, inForce+1)
	}
	return p.signature
}

// ParsePolicy is ParseSignedPolicy and Check.
func ParsePolicy(raw []byte, current *Policy) (*Policy, error) {
	p, err := ParseSignedPolicy(raw)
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

// MaxUndoable is the limit for the daily quota times the days of the recovery window. It bounds the
// operations of a record that can be undone at once, which are all in the record's row.
const MaxUndoable = 3000

// MaxPerDay is the highest daily quota that a policy may set. The record's row holds the time of each
// operation of the last day.
const MaxPerDay = 1000
