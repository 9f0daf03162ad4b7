package state

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// This file handles statements that depend on another country's registry, such as a foreign provider's acceptance (its promise to
// store a part of a passport's data). Such a statement comes with a bundle of Merkle proofs from that registry's log.
//
// The leader verifies the bundle before it proposes. It takes the other registry's keys from the root zone, the signed list of
// all registries. The Raft command contains only the verified facts, so ApplyBatch does not need the root zone.

// TrustFunc returns the keys and the quorum that the root zone requires for a country's checkpoints (the signed roots of its
// log). It does no I/O.
//
// The error's kind is Forbidden if the country is not in the zone or is suspended, and Unavailable while there is no valid zone.
type TrustFunc func(registry.Country) (*proof.Trust, error)

// noZone is the TrustFunc of a registry that follows no root zone.
func noZone(country registry.Country) (*proof.Trust, error) {
	return nil, registry.Errorf(registry.Forbidden, "this registry follows no root zone (the list of all registries), "+
		"so it cannot verify proofs from country %s", country)
}

// IsFederated reports whether the registry currently accepts arrivals and statements of foreign providers.
func (s *Store) IsFederated() bool {
	if s.ClusterVersion() < versionWithFederation || s.Policy() == nil {
		return false
	}
	_, err := s.rootZone(s.Policy().Country)
	return err == nil
}

// bundledStatement is a signed statement together with its proof bundle. It is not safe for concurrent use.
type bundledStatement struct {
	registry.Signed
	command CommandType
	raw     []byte
	bundle  *proof.Bundle

	// These fields cache the result of verifying the bundle, and the trust settings used for that verification.
	trust  *proof.Trust
	answer *proof.Answer
}

func (o *bundledStatement) Bytes() []byte { return o.raw }

// bundleCommand completes the spec of a command whose statement comes with a proof bundle.
//
// The check function runs on the leader. It returns the content to propose, or the original result if the statement is a
// duplicate. The apply function runs on every node and receives that content.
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

// The method prove verifies that the bundle comes from the given country, and returns what the bundle proves about the record
// with the given id. The error's kind is Invalid, or a kind that TrustFunc returns.
//
// The result of the verification is cached, because the leader may check the same bundle several times. When a passport moves
// here, its history can need several Raft entries, and the leader checks the bundle before each of them.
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

// foreignAcceptance is the content of a ForeignAcceptanceCommand: a statement of a provider in another country.
type foreignAcceptance struct {
	_         struct{} `cbor:",toarray"`
	Statement []byte
	Head      registry.OpID // the provider's newest operation
	Key       jws.Multikey  // the provider's key that signed Statement
	Origin    string        // name of the log that proved Head and Key
	Size      int64         // size of that log at the time of the proof
}

// checkForeignAcceptance validates a foreign provider's statement against the provider's record in the bundle.
func checkForeignAcceptance(in inputs, acc *registry.Acceptance, o *bundledStatement) (*foreignAcceptance, *Result, error) {
	country := acc.Iss.Country()
	if country == in.policy.Country {
		return nil, nil, registry.Errorf(registry.Invalid,
			"provider %s is registered here: send its statement without a proof bundle", acc.Iss)
	}

	s, err := o.prove(in, country, acc.Iss)
	if err != nil {
		return nil, nil, err
	}
	history := s.History()
	if history == nil {
		return nil, nil, registry.Errorf(registry.NotFound, "the attached proof bundle has no history of provider %s", acc.Iss)
	}

	provider := in.proved.keepNewest(acc.Iss, in.clock, &provedProvider{
		lineage:    history.Lineage(),
		record:     history.InForce(),
		ring:       history.Keyring(),
		orgStatus:  s.OrgStatus(),
		checkpoint: o.answer.Checkpoint,
		trust:      o.trust,
	})
	return checkProvedAcceptance(in, acc, provider)
}

// cachedSigner returns a statement's foreign provider from the cache, if a recent bundle has proved the key that signed the
// statement. Otherwise it returns nil. A signature that does not verify is not an error here, because the key may be newer than
// the bundle. An error would also reveal to outsiders which providers have sent a bundle.
func cachedSigner(in inputs, acc *registry.Acceptance) *provedProvider {
	trust, err := in.zone(acc.Iss.Country())
	if err != nil {
		return nil
	}
	provider := in.proved.get(acc.Iss, trust, in.clock)
	if provider == nil || provider.lineage.Status != registry.Active {
		return nil
	}

	key, listed := provider.record.Key(acc.KeyID)
	maySign := listed && key.Has(registry.UseSign) && key.Retired == nil
	if !maySign || acc.Verify(provider.record) != nil {
		return nil
	}
	return provider
}

// validateBareAcceptance validates a foreign provider's statement that arrived without a bundle. It uses the provider's cached
// proof, and yields the same command as if that proof had been attached.
func validateBareAcceptance(in inputs, acc *registry.Acceptance, provider *provedProvider) (outcome, error) {
	content, known, err := checkProvedAcceptance(in, acc, provider)
	if known != nil || err != nil {
		return outcome{known: known}, err
	}

	raw, err := encodeRow(content)
	return outcome{replacement: &Command{Type: ForeignAcceptanceCommand, Bytes: raw}}, err
}

// checkProvedAcceptance returns the content to propose, or the original result if the statement is a duplicate.
func checkProvedAcceptance(in inputs, acc *registry.Acceptance, provider *provedProvider) (*foreignAcceptance, *Result, error) {
	out, err := validateAcceptanceBy(in, acc, acceptingProvider{
		lineage: provider.lineage,
		record:  provider.record,
		revoked: provider.orgStatus == registry.OrgRevoked,
		keyring: func() (registry.Keyring, error) { return provider.ring, nil },
	})

	key, _ := provider.record.Key(acc.KeyID)
	return &foreignAcceptance{Statement: acc.Bytes(), Head: provider.lineage.Head, Key: key.Key,
		Origin: provider.checkpoint.Origin, Size: provider.checkpoint.Size}, out.known, err
}

// applyForeignAcceptance validates and applies the statement. The provider's record is not stored here, so a minimal
// record is built from the facts that the leader verified.
func (a *applier) applyForeignAcceptance(c *foreignAcceptance) (Result, error) {
	acc, err := registry.ParseAcceptance(c.Statement)
	if err != nil {
		return Result{}, &UnreadableCommandError{What: ForeignAcceptanceCommand, Why: err.Error()}
	}

	provider := &registry.Lineage{ID: acc.Iss, Kind: registry.Organisation, Status: registry.Active, Head: c.Head}
	keys := []registry.Key{{ID: acc.KeyID, Key: c.Key, Use: []registry.Use{registry.UseSign}}}
	out, err := validateAcceptanceBy(a.inputs(), acc, acceptingProvider{lineage: provider, record: &registry.Record{Keys: keys}})
	return a.applyOutcome(out, err)
}

// isSuccessor reports whether the root zone names the signer of p as the new operator of this registry, and that signer has never
// signed a policy here.
func isSuccessor(in inputs, p *registry.SignedPolicy) (bool, error) {
	trust, err := in.zone(in.policy.Country)
	if err != nil || in.counters.ClusterVersion < versionWithFederation || !trust.Succeeds(in.policy.Country, p.Signer, in.timelineNumber) {
		return false, nil
	}

	for version := range in.counters.Policy { // a successor key can take over only once
		if m, err := policyMessage(in, version+1); err != nil || m.Header().Kid == string(p.Signer) {
			return false, err
		}
	}
	return true, nil
}

// applySuccession applies the first policy of a new operator. The leader has checked it with isSuccessor.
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
