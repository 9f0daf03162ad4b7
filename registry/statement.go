package registry

import (
	"strings"

	"github.com/dcann/dcann/registry/jws"
)

// The JWS types of statements.
const (
	TypStatus     = "dcann-status+jwt"
	TypAcceptance = "dcann-acceptance+jwt"
)

// MaxReason is the maximum size of the reason in a status statement, in bytes.
const MaxReason = 500

// StatusContent is the payload of a status statement, by which a registry accredits, suspends or revokes an
// organisation.
type StatusContent struct {
	V      int       `json:"v"`
	Sub    ID        `json:"sub"`
	Head   OpID      `json:"head"` // the operation that holds the record version that the operator reviewed
	Status OrgStatus `json:"status"`
	Epoch  uint64    `json:"epoch"` // starts at 1, and rises when the legal identity changes
	Reason string    `json:"reason,omitempty"`
	Iat    int64     `json:"iat"`
}

// AcceptanceContent is the payload of an acceptance or withdrawal. In such a statement, a provider says that it accepts a strand,
// or no longer does.
type AcceptanceContent struct {
	V        int    `json:"v"`
	Iss      ID     `json:"iss"`
	Sub      ID     `json:"sub"`
	Strand   Digest `json:"strand"`
	Accepted *bool  `json:"accepted"`
	Iat      int64  `json:"iat"`
}

// StatusStatement is a well-formed signed StatusContent, and is immutable. Its signature may be invalid: call Accreditation.Check
// to find out.
type StatusStatement struct {
	Statement
	StatusContent
	Signer    jws.Multikey
	signature error
}

// Acceptance is a provider's well-formed acceptance or withdrawal of a strand. Parsing does not check its signature, because the
// key is in the provider's record: see Verify. An Acceptance is immutable.
type Acceptance struct {
	Statement
	AcceptanceContent
	KeyID    string // the ID of the signing key in the provider's record
	Accepted bool
}

// ParseStatus checks the size, form and signature of a status statement. A bad signature is not an error here;
// Accreditation.Check reports it. The error's kind is TooLarge or Invalid.
func ParseStatus(statusJWT []byte) (*StatusStatement, error) {
	s, err := ReplayStatus(statusJWT)
	if err != nil {
		return nil, err
	}
	key, err := jws.ParseMultikey(string(s.Signer))
	if err != nil {
		return nil, invalid("header.kid: %v", err)
	}
	s.signature = s.message.Verify(key)
	return s, nil
}

// ReplayStatus parses a status statement that was already validated. Like ReplayOperation, it does not check the signature.
func ReplayStatus(checkedStatement []byte) (*StatusStatement, error) {
	s := new(StatusStatement)
	var err error
	if s.Statement, err = parseStatement(checkedStatement, TypStatus, &s.StatusContent); err != nil {
		return nil, err
	}
	s.Signer = jws.Multikey(s.message.Header().Kid)

	if _, err := ParseID(string(s.Sub)); err != nil {
		return nil, invalid("sub: %v", err)
	}
	if _, err := ParseOpID(string(s.Head)); err != nil {
		return nil, invalid("head: %v", err)
	}
	switch {
	case s.V != 1:
		return nil, invalid("v: expected 1")
	case s.Status != OrgActive && s.Status != OrgSuspended && s.Status != OrgRevoked:
		return nil, invalid("status %.16q: expected active, suspended or revoked", s.Status)
	case s.Epoch < 1:
		return nil, invalid("the statement's field 'epoch' must be 1 or more")
	case s.Iat <= 0:
		return nil, invalid("invalid signing time iat: expected seconds since 1970")
	case len(s.Reason) > MaxReason || strings.ContainsFunc(s.Reason, isControl):
		return nil, invalid("the statement's field 'reason' must have at most %d bytes, without control characters", MaxReason)
	}
	return s, nil
}

// ParseAcceptance checks the size and form of an acceptance. The error's kind is TooLarge or Invalid.
func ParseAcceptance(acceptanceJWT []byte) (*Acceptance, error) {
	a := new(Acceptance)
	var err error
	if a.Statement, err = parseStatement(acceptanceJWT, TypAcceptance, &a.AcceptanceContent); err != nil {
		return nil, err
	}

	if _, err := ParseID(string(a.Iss)); err != nil {
		return nil, invalid("iss: %v", err)
	}
	if _, err := ParseID(string(a.Sub)); err != nil {
		return nil, invalid("sub: %v", err)
	}
	if _, err := ParseDigest(string(a.Strand)); err != nil {
		return nil, invalid("strand: %v", err)
	}
	if a.KeyID, err = a.listedKey(a.Iss); err != nil {
		return nil, err
	}
	switch {
	case a.V != 1:
		return nil, invalid("v: expected 1")
	case a.AcceptanceContent.Accepted == nil:
		return nil, invalid("the statement's field 'accepted' is missing: expected true or false")
	case a.Iat <= 0:
		return nil, invalid("invalid signing time iat: expected seconds since 1970")
	}

	a.Accepted = *a.AcceptanceContent.Accepted
	return a, nil
}

// Sign returns the signed statement. signer is an accreditation key.
func (c StatusContent) Sign(signer jws.Signer) (jws.Message, error) {
	c.V = 1
	return signStatement(signer, string(signer.Public().Multikey()), TypStatus, c)
}

// Sign returns the signed statement. keyID is the ID of signer's key in the provider's record. If c.Accepted is nil, Sign returns
// an Invalid error instead of assuming false.
func (c AcceptanceContent) Sign(signer jws.Signer, keyID string) (jws.Message, error) {
	c.V = 1
	if c.Accepted == nil {
		return jws.Message{}, invalid("the statement's field 'accepted' is missing: expected true or false")
	}
	return signStatement(signer, string(c.Iss)+"#"+keyID, TypAcceptance, c)
}

// AcceptanceState is the last acceptance or withdrawal of a strand by its provider.
type AcceptanceState struct {
	Accepted bool
	Iat      int64
	Time     Millis // registry time
	Count    uint64 // the number of statements so far, which is also the seq of the next one
}

// AcceptanceEnv holds the inputs of AcceptanceState.Check other than the statement. Provider and ProviderRecord are nil if the
// provider is unknown.
type AcceptanceEnv struct {
	Home           Home
	Now            Millis // the registry time of the statement's log entry
	Clock          Millis // the leader's clock; 0 means Now
	Policy         *Policy
	Passport       *Lineage // the lineage of the statement's subject; nil if there is no such record
	Strand         *Strand  // the strand that the statement names, or nil unless the current record discloses it
	Provider       *Lineage
	ProviderRecord *Record
	Signature      error // the result of Acceptance.Verify, or nil if the proposer has already verified the signature
}

// Check validates the acceptance a, and returns the strand's new state. registry/FORMAT.md gives the order of the checks. s is
// the strand's current state, or nil if the strand has no statement yet.
//
// A passport's digests are public. Which of them belong to private strands, and who provides those strands, must stay secret.
// Check therefore reveals a private strand only to its provider. Anyone else gets the same error as for a strand that does not
// exist. The timing is also the same, because the caller verifies the signature before it looks up the strand.
//
// The error's kind is Misdirected, NotFound, Gone, Conflict, Forbidden, BadSignature or Invalid.
func (s *AcceptanceState) Check(a *Acceptance, env AcceptanceEnv) (AcceptanceState, error) {
	if err := a.checkPassport(env); err != nil {
		return AcceptanceState{}, err
	}

	strand := env.Strand
	entitled := a.checkSigner(env)
	byProvider := entitled == nil && env.Signature == nil && strand != nil && strand.Provider == a.Iss
	switch {
	case strand == nil || strand.Visibility != Public && !byProvider:
		return AcceptanceState{}, Errorf(NotFound, "the passport %s has no disclosed strand with digest %s, "+
			"or this provider is not allowed to accept or withdraw that strand", a.Sub, a.Strand)
	case env.Provider == nil:
		return AcceptanceState{}, entitled
	case s != nil && a.Iat < s.Iat:
		return AcceptanceState{}, conflict(env.Passport, "iat is %d: expected no older than %d, of the statement in force", a.Iat, s.Iat)
	case entitled != nil:
		return AcceptanceState{}, entitled
	case strand.Provider != a.Iss:
		return AcceptanceState{}, Errorf(Forbidden, "the strand is placed with %s as its provider: "+
			"the statement must come from that provider, not from %s", strand.Provider, a.Iss)
	case env.Signature != nil:
		return AcceptanceState{}, env.Signature
	}

	if err := checkIat(a.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return AcceptanceState{}, err
	}
	if moves := env.Passport.closedMoves(); moves != nil && a.Iat < moves[len(moves)-1].Closed.Unix() {
		// Reject an acceptance that was signed before the passport moved. The provider may have withdrawn it since, and the
		// holder may have left that withdrawal out of the imported history.
		return AcceptanceState{}, conflict(env.Passport,
			"iat is %d, before the passport has moved: sign the statement again", a.Iat)
	}

	next := AcceptanceState{Accepted: a.Accepted, Iat: a.Iat, Time: env.Now, Count: 1}
	if s != nil {
		next.Count = s.Count + 1
	}
	return next, nil
}

func (a *Acceptance) checkPassport(env AcceptanceEnv) error {
	if err := env.Home.After(env.Passport).Check(a.Sub, env.Policy.Country); err != nil {
		return err
	}
	switch {
	case env.Passport == nil:
		return Errorf(NotFound, "%s is not known here: this registry has no such record", a.Sub)
	case env.Passport.Status != Active:
		return Errorf(Gone, "%s is %s", a.Sub, env.Passport.Status)
	}
	return nil
}

// checkSigner checks that the provider is an active organisation, and that a.KeyID names a signing key that is not retired.
func (a *Acceptance) checkSigner(env AcceptanceEnv) error {
	switch {
	case env.Provider == nil:
		return Errorf(NotFound, "provider %s is not known here", a.Iss)
	case env.Provider.Status != Active || env.Provider.Kind != Organisation:
		return Errorf(Forbidden, "provider %s cannot sign this statement: its registry entry is not an active record, "+
			"or is not an organisation's", a.Iss)
	}
	key, ok := env.ProviderRecord.Key(a.KeyID)
	if !ok || !key.Has(UseSign) || key.Retired != nil {
		return Errorf(Forbidden, "header.kid #%s: this key cannot sign for the provider: "+
			"choose a sign key that the provider's record lists, and that is not retired", a.KeyID)
	}
	return nil
}

// Verify checks the signature with the key that the provider's record lists under KeyID. Pass the record of a.Iss, or nil if
// there is none. Call Verify before looking up anything that is not public. The error's kind is Forbidden if there is no such
// key, and BadSignature if the signature is wrong.
func (a *Acceptance) Verify(providerRecord *Record) error {
	return a.verify(a.Iss, providerRecord, a.KeyID)
}

// Stands reports whether an acceptance is still valid under the provider's current record. loggedAt is the time at which the
// acceptance was logged. The record must still list the signing key. If that key is retired, the acceptance must have been logged
// before the retirement. Errors come from Verify.
//
// This is the rule below cluster version 7. Later versions use [Keyring.Counts], which also covers keys that are no longer
// listed.
func (a *Acceptance) Stands(providerRecord *Record, loggedAt Millis) (bool, error) {
	if err := a.Verify(providerRecord); err != nil {
		return false, err
	}
	key, _ := providerRecord.Key(a.KeyID)
	return key.Retired == nil || loggedAt.Unix() < *key.Retired, nil
}
