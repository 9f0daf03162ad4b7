package state

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file validates and applies status statements, with which the registry's operator accredits, suspends or revokes an
// organisation.
//
// An organisation's accreditation is the operator's last statement about the organisation. The effective status can differ from
// the accreditation: an accredited organisation that changes its identity is pending until it is accredited again.

// validateStatus validates a status statement. Accreditation.Check lists the kinds of error.
func validateStatus(in inputs, st *registry.StatusStatement) (outcome, error) {
	if err := checkIssuedIn(st.Sub, in.policy.Country); err != nil {
		return outcome{}, err
	}
	if known, err := knownStatement(in, st.Name); known != nil || err != nil {
		return outcome{known: known}, err
	}

	org, err := loadRecord(in, st.Sub)
	if err != nil {
		return outcome{}, err
	}
	env := registry.StatusEnv{Now: in.now, Clock: in.clock, Policy: in.policy}
	var acc registry.Accreditation
	// env.Named saves a database failure in storeErr, so that the failure is not reported as a rejection.
	var storeErr error
	if org != nil && org.lineage.Kind == registry.Organisation {
		acc = org.OrgStatus.accreditation()
		env.Lineage = org.lineage
		env.InForce, err = org.inForce()
		if err != nil {
			return outcome{}, err
		}
		env.Named = func(op registry.OpID) (uint64, *registry.Record, error) {
			seq, rec, err := namedRecord(in, org, op)
			if err != nil && registry.KindOf(err) == registry.Internal {
				storeErr = err
			}
			return seq, rec, err
		}
	}

	next, err := acc.Check(st, env)
	if storeErr != nil {
		err = storeErr
	}
	if err == nil && in.proposing {
		err = checkRestrictedStatus(in.policy, st, acc)
	}
	if err == nil && in.proposing {
		err = checkStatusTexts(in.counters.ClusterVersion, st, org)
	}
	return outcome{apply: func(a *applier) (Result, error) { return a.applyStatus(st, org, next) }}, err
}

// checkRestrictedStatus stops a restricted key from revoking an organisation or raising its epoch, since neither can be undone.
// Only the leader enforces this rule. ApplyBatch does not, because it must reach the same result as older releases, which lack
// the rule.
func checkRestrictedStatus(policy *registry.Policy, st *registry.StatusStatement, present registry.Accreditation) error {
	switch {
	case !policy.Restricts(st.Signer):
		return nil
	case st.Status == registry.OrgRevoked:
		return restrictedKeyError(st.Signer, "revoke an organisation")
	case st.Epoch > max(1, present.Epoch):
		return restrictedKeyError(st.Signer, "raise an epoch")
	}
	return nil
}

func restrictedKeyError(key jws.Multikey, action string) error {
	return registry.Errorf(registry.Forbidden, "the key %s is restricted to approvals and suspensions, and cannot %s: "+
		"sign with an unrestricted accreditation key", key, action)
}

// namedRecord returns the version of an organisation's record that a status statement identifies by the operation ID op. It also
// returns that operation's seq. The record is nil if the operation contains none.
func namedRecord(r reader, org *record, op registry.OpID) (uint64, *registry.Record, error) {
	seq, found, err := findOperation(r, org, op)
	if err != nil {
		return 0, nil, err
	}
	if !found {
		return 0, nil, registry.Errorf(registry.NotFound, "the history of %s has no operation %s", org.id, op)
	}
	row, err := operationAt(r, org, seq)
	if err != nil || row.recordJSON() == nil {
		return seq, nil, err
	}
	rec, err := recordAt(r, org, seq)
	return seq, rec, err
}

// applyStatus stores a valid status statement and updates the organisation's row with its new accreditation.
func (a *applier) applyStatus(st *registry.StatusStatement, org *record, next registry.Accreditation) (Result, error) {
	row := org.OrgStatus
	count := row.Count
	res, err := a.addStatement(&st.Statement, org.ref, org.ref.status(count), entrySpec{
		typ: orgStatusEntries[next.Status], seq: count, object: &objectRef{ref: org.ref, statement: true, seq: count},
	})
	if err != nil {
		return res, err
	}

	if row.Effective != next.Status {
		row.Since = a.now
	}
	row.accredit(next)

	// The effective status equals the statement's status. That holds for "active" too, because Accreditation.Check has verified
	// that the accredited version matches the current record.
	row.Effective = next.Status
	row.Count = count + 1

	org.Position = res.Position
	a.markChanged(org.ref)
	return res, a.w.setRow(org.ref.key(), &org.recordRow)
}
