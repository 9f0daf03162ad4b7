package state

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// This file validates and applies acceptances. A strand is a part of a person's data that one provider stores. An acceptance is
// the provider's signed statement that it stores the strand, or the withdrawal of such a statement.
//
// A strand is either public or private: visible only to the parties that the passport's holder has chosen. Nothing here may
// reveal a private strand to anyone else.

// acceptingProvider holds the provider data that is needed to validate an acceptance. It is zero for an unknown provider.
type acceptingProvider struct {
	lineage *registry.Lineage
	record  *registry.Record

	// Only the leader uses these two fields, in checkAcceptanceLimits.
	revoked bool
	keyring func() (registry.Keyring, error)
}

// validateAcceptance validates an acceptance or withdrawal that has no proof bundle attached. For the error kinds, see
// AcceptanceState.Check and checkAcceptanceLimits.
func validateAcceptance(in inputs, acc *registry.Acceptance) (outcome, error) {
	if in.issuer != nil {
		record, err := in.issuer.inForce()
		if err != nil {
			return outcome{}, err
		}
		status := in.issuer.OrgStatus
		return validateAcceptanceBy(in, acc, acceptingProvider{
			lineage: in.issuer.lineage,
			record:  record,
			revoked: status != nil && status.Effective == registry.OrgRevoked,
			keyring: func() (registry.Keyring, error) { return in.keyring(acc.Iss) },
		})
	}

	foreign := acc.Iss.Country() != in.policy.Country
	if foreign && in.proposing {
		if provider := cachedSigner(in, acc); provider != nil {
			return validateBareAcceptance(in, acc, provider)
		}
	}

	out, err := validateAcceptanceBy(in, acc, acceptingProvider{})
	if errors.Is(err, registry.NotFound) && foreign {
		err = fmt.Errorf("%w; a provider of another country must attach its bundle (the proof of its record) to the statement",
			err)
	}
	return out, err
}

// validateAcceptanceBy validates a statement against the given provider.
func validateAcceptanceBy(in inputs, acc *registry.Acceptance, provider acceptingProvider) (outcome, error) {
	passport, err := in.loadResident(acc.Sub)
	if err != nil {
		return outcome{}, err
	}

	env := registry.AcceptanceEnv{Now: in.now, Clock: in.clock, Policy: in.policy, Provider: provider.lineage,
		ProviderRecord: provider.record}
	if in.proposing {
		env.Signature = acc.Verify(env.ProviderRecord)
	}

	// Look for a duplicate only if the signature is valid (env.Signature is the verification error). Otherwise anyone could guess
	// a provider's statement, and send it with an invalid signature. A "duplicate" response would then confirm that the passport
	// has this private strand.
	if env.Signature == nil {
		if known, err := knownStatement(in, acc.Name); known != nil || err != nil {
			return outcome{known: known}, err
		}
	}

	var strand *strandRow
	var last *registry.AcceptanceState
	if passport != nil {
		env.Passport = passport.lineage
		strand = passport.strand(acc.Strand)
	}
	if strand != nil {
		env.Strand = strand.Strand.strand()
		last = strand.Accepted.state()
	}

	next, err := last.Check(acc, env)
	// last.Check rejects every signer but the strand's provider, so the errors below cannot reveal a private strand to anyone
	// else.
	if err == nil && in.proposing {
		err = checkAcceptanceLimits(in, acc, provider, passport, strand)
	}

	apply := func(a *applier) (Result, error) { return a.applyAcceptance(acc, passport, strand, next) }
	return outcome{apply: apply}, err
}

// applyAcceptance stores a valid statement and updates the passport's row. The argument "next" is the strand's new acceptance
// state.
func (a *applier) applyAcceptance(acc *registry.Acceptance, passport *record, strand *strandRow,
	next registry.AcceptanceState) (Result, error) {
	const firstEntry = 0 // the command writes only one log entry
	res, err := a.storeAcceptance(acc, passport.ref, strand, next, firstEntry)
	if err != nil {
		return res, err
	}

	if strand.public() { // for a private strand, a new log position or a cache invalidation would reveal the change
		passport.Position = res.Position
		a.markChanged(passport.ref)
	}
	return res, a.w.setRow(passport.ref.key(), &passport.recordRow)
}

// storeAcceptance stores a statement, appends its log entry, and updates the given strand row in memory. nth is the number of log
// entries that the current command has already written; it gives each entry a different salt.
func (a *applier) storeAcceptance(acc *registry.Acceptance, passport ref, strand *strandRow,
	next registry.AcceptanceState, nth byte) (Result, error) {
	digest := acc.Strand.Bytes()
	key := func(count uint64) []byte { return passport.acceptance(digest, count) }

	count := next.Count - 1
	if a.preservesAcceptances() {
		// The statements about a strand are numbered, and the number is part of the key. Cluster version 1 could reset a strand's
		// counter, so the next number may be in use already. If so, skip to a free one. A cluster that is still at version 1
		// overwrites the old row instead, because all its nodes must write the same rows.
		var err error
		count, err = a.firstUnused(count, key)
		if err != nil {
			return Result{}, err
		}
	}
	next.Count = count + 1

	typ := registry.EntryWithdrawn
	if next.Accepted {
		typ = registry.EntryAccepted
	}

	strand.Accepted = newAcceptedRow(next)
	return a.addStatement(&acc.Statement, passport, key(count),
		entrySpec{typ: typ, subject: strand.disclosure().Subject(acc.Sub), seq: count, nth: nth})
}
