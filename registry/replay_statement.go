package registry

import "slices"

// ApplyStatus validates s by the rules in registry/DESIGN.md, and applies it. On error, r is unchanged, and the error has one of
// the kinds that Accreditation.Check lists.
func (r *Replay) ApplyStatus(s *StatusStatement, now Millis) (Outcome, error) {
	if err := r.home.Check(s.Sub, r.policy.Country); err != nil {
		return Outcome{}, err
	}
	if first, ok := r.known[s.Name]; ok {
		first.Known = true
		return first, nil
	}

	env := StatusEnv{Home: r.home, Now: now, Policy: r.policy, Lineage: r.lineage, InForce: r.InForce(), Named: r.named}
	next, err := r.accreditation.Check(s, env)
	if err != nil {
		return Outcome{}, err
	}
	r.accreditation = next
	return r.remember(Outcome{ID: s.Sub, Name: s.Name, Time: now}), nil
}

func (r *Replay) remember(o Outcome) Outcome {
	r.known[o.Name] = o
	return o
}

// The method named returns the seq and the record of the operation with this OpID, even if that operation was undone.
func (r *Replay) named(name OpID) (uint64, *Record, error) {
	i := slices.IndexFunc(r.operations, func(a Accepted) bool { return a.Operation.Name == name })
	if i < 0 {
		return 0, nil, Errorf(NotFound, "the history of %s has no operation %s", r.lineage.ID, name)
	}
	return uint64(i), r.operations[i].Operation.Record, nil
}

// ApplyAcceptance validates an acceptance by the rules in registry/DESIGN.md, and applies it. providerHistory is the history of
// the provider that signed the acceptance, and must not be nil. On error, r is unchanged, and the error has one of the kinds that
// AcceptanceState.Check lists.
func (r *Replay) ApplyAcceptance(a *Acceptance, providerHistory *Replay, now Millis) (Outcome, error) {
	if err := r.home.After(r.lineage).Check(a.Sub, r.policy.Country); err != nil {
		return Outcome{}, err
	}

	env := AcceptanceEnv{Home: r.home, Now: now, Policy: r.policy, Passport: r.lineage, Provider: providerHistory.lineage,
		ProviderRecord: providerHistory.InForce()}
	env.Signature = a.Verify(env.ProviderRecord)
	if first, ok := r.known[a.Name]; ok && env.Signature == nil {
		first.Known = true
		return first, nil
	}

	if record := r.InForce(); record != nil && slices.Contains(record.Strands, a.Strand) {
		if d, ok := r.disclosures[a.Strand]; ok {
			env.Strand = &d.Strand
		}
	}

	next, err := r.acceptances[a.Strand].Check(a, env)
	if err != nil {
		return Outcome{}, err
	}
	r.acceptances[a.Strand] = &next
	return r.remember(Outcome{ID: a.Sub, Name: a.Name, Time: now}), nil
}

// Accreditation returns an organisation's latest status statement, and its effective status (see Accreditation.EffectiveStatus).
// A passport's status is always OrgPending.
func (r *Replay) Accreditation() (Accreditation, OrgStatus) {
	if r.lineage == nil {
		return Accreditation{}, OrgPending
	}
	named, err := r.RecordAt(r.accreditation.Seq)
	if err != nil {
		named = nil
	}
	return r.accreditation, r.accreditation.EffectiveStatus(r.InForce(), named)
}

// AccreditedUses returns those uses in the current record that the last "active" status statement approved. The result is empty
// unless the record is Active and its effective status is OrgActive.
func (r *Replay) AccreditedUses() []Purpose {
	if _, status := r.Accreditation(); status != OrgActive || r.lineage.Status != Active {
		return nil
	}
	named, _ := r.RecordAt(r.accreditation.Seq) // this cannot fail, because an active status refers to this operation
	return AccreditedUses(r.InForce(), named)
}

// Acceptance returns the last acceptance or withdrawal of a strand by its provider, or nil if there is none.
func (r *Replay) Acceptance(strand Digest) *AcceptanceState { return r.acceptances[strand] }
