package state

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// Some statements rest on the log of another country, and come with its bundle (DESIGN 14). The proposer
// verifies the bundle against the root zone. The command has only what was verified, so Apply needs no zone.

// Zone returns whose signatures the root zone demands of a country. The error's kind is Forbidden if the
// country is not in the zone, or is suspended; it is Unavailable while there is no valid zone. It does no
// I/O.
type Zone func(registry.Country) (*proof.Trust, error)

func noZone(country registry.Country) (*proof.Trust, error) {
	return nil, registry.Errorf(registry.Forbidden, "this registry follows no root zone (the list of all registries), "+
		"so it cannot verify proofs from country %s", country)
}

// Federated reports whether the registry takes arrivals and statements of foreign providers now.
func (s *Store) Federated() bool {
	if s.Level() < federationLevel || s.Policy() == nil {
		return false
	}
	_, err := s.rootZone(s.Policy().Country)
	return err == nil
}

// attached is a statement with its bundle. It is for one goroutine.
type bundledStatement struct {
	registry.Signed
	command CommandType
	raw     []byte
	bundle  *proof.Bundle

	trust  *proof.Trust // under which answer was proved
	answer *proof.Answer
}

// Bytes implements registry.Signed.
func (o *bundledStatement) Bytes() []byte { return o.raw }

// bundleCommand completes the row of a statement that comes with a bundle. check is the proposer's part. It
// returns the content of the command, or the first result. apply gets that content.
func bundleCommand[T registry.Signed, C any](spec commandSpec, parse func([]byte) (T, error),
	check func(inputs, T, *bundledStatement) (*C, *Result, error), apply func(*applier, *C) (Result, error)) commandSpec {
	spec.parse = func(raw []byte) (registry.Signed, error) {
		statement, bundle, err := proof.Detach(raw)
		if err != nil {
			return nil, err
		}
		o, err := parse(statement)
		if err != nil {
			return nil, err
		}
		return &bundledStatement{Signed: o, command: spec.command, raw: raw, bundle: bundle}, nil
	}
	spec.validate = func(in inputs, o registry.Signed) (outcome, error) {
		bundled := o.(*bundledStatement)
		content, known, err := check(in, bundled.Signed.(T), bundled)
		if known != nil || err != nil {
			return outcome{known: known}, err
		}
		c := &Command{Type: spec.command}
		c.Bytes, err = encodeRow(content)
		if len(c.Bytes) > MaxBatchBytes {
			err = registry.Errorf(registry.TooLarge, "the %s has %d bytes: expected at most %d; include fewer strands",
				spec.name, len(c.Bytes), MaxBatchBytes)
		}
		return outcome{replacement: c}, err
	}
	spec.apply = func(a *applier, c *Command) (Result, error) {
		content := new(C)
		if err := decodeRow(c.Bytes, content); err != nil {
			return Result{}, c.unreadable(err)
		}
		if a.pending.policy == nil {
			return Result{}, noPolicy()
		}
		return apply(a, content)
	}
	return spec
}

// prove verifies the bundle as one of this country, and returns what it proves of a record. An object is
// checked again for each page of an arrival, so the answer is kept. The error's kind is Invalid, or that of
// the Zone.
func (o *bundledStatement) prove(in inputs, country registry.Country, id registry.ID) (*proof.Subject, error) {
	trust, err := in.zone(country)
	if err != nil {
		return nil, err
	}
	if o.trust != trust {
		answer, err := proof.Verify(o.bundle, trust, nil, in.clock.Time())
		if err != nil {
			return nil, registry.Errorf(registry.Invalid, "the attached proof bundle was rejected: "+
				"expected a fresh proof of country %s: %v", country, err)
		}
		o.trust = trust
		o.answer = answer
	}
	s := o.answer.Record(id)
	provedBy, _ := proof.SplitOrigin(o.answer.Origin)
	otherRecord := o.bundle.Record != nil && o.bundle.Record.ID != id
	if provedBy != country || s == nil || otherRecord {
		return nil, registry.Errorf(registry.Invalid,
			"the attached proof bundle is about another record: expected the proof from country %s for %s", country, id)
	}
	return s, nil
}

// foreignAcceptance is the command for a statement of a provider in another country.
type foreignAcceptance struct {
	_         struct{} `cbor:",toarray"`
	Statement []byte
	Head      registry.OpID // of the provider
	Key       jws.Multikey  // that has signed
	Origin    string        // of the log that has proved both
	Size      int64         // of that log; its last leaf is the seal
}

func checkForeignAcceptance(in inputs, acc *registry.Acceptance, o *bundledStatement) (*foreignAcceptance, *Result, error) {
	country := in.home.Of(acc.Iss)
	if country == in.policy.Country {
		return nil, nil, registry.Errorf(registry.Invalid,
			"provider %s is registered here: send its statement without a proof bundle", acc.Iss)
	}
	s, err := o.prove(in, country, acc.Iss)
	if err != nil {
		return nil, nil, err
	}
	provider := s.History()
	if provider == nil {
		return nil, nil, registry.Errorf(registry.NotFound, "the attached proof bundle has no history of provider %s", acc.Iss)
	}
	out, err := validateAcceptanceBy(in, acc, provider.Lineage(), provider.InForce())
	key, _ := provider.InForce().Key(acc.KeyID)
	return &foreignAcceptance{Statement: acc.Bytes(), Head: provider.Lineage().Head, Key: key.Key,
		Origin: o.answer.Origin, Size: o.answer.Size}, out.known, err
}

func (a *applier) applyForeignAcceptance(c *foreignAcceptance) (Result, error) {
	acc, err := registry.ParseAcceptance(c.Statement)
	if err != nil {
		return Result{}, &UnreadableError{ForeignAcceptanceCommand, err.Error()}
	}
	provider := &registry.Lineage{ID: acc.Iss, Kind: registry.Organisation, Status: registry.Active, Head: c.Head}
	keys := []registry.Key{{ID: acc.KeyID, Key: c.Key, Use: []registry.Use{registry.UseSign}}}
	out, err := validateAcceptanceBy(a.inputs(), acc, provider, &registry.Record{Keys: keys})
	return a.applyOutcome(out, err)
}

// succeeds reports whether the board has given this registry to the signer of p, and p is its first policy.
func isSuccessor(in inputs, p *registry.SignedPolicy) (bool, error) {
	trust, err := in.zone(in.policy.Country)
	if err != nil || in.counters.Level < federationLevel || !trust.Succeeds(in.policy.Country, p.Signer, in.epoch) {
		return false, nil
	}
	for version := range in.counters.Policy { // the key may do this once
		if m, err := policyMessage(in, version+1); err != nil || m.Header().Kid == string(p.Signer) {
			return false, err
		}
	}
	return true, nil
}

// succession applies a policy for which the proposer has found succeeds to be true.
func (a *applier) applySuccession(c *Command) (Result, error) {
	p, err := registry.ParseSignedPolicy(c.Bytes)
	switch {
	case err != nil:
		return Result{}, c.unreadable(err)
	case a.pending.policy == nil:
		return Result{}, noPolicy()
	}
	if err := p.CheckSuccession(a.pending.policy); err != nil {
		return Result{}, err
	}
	return a.applyPolicy(p)
}
