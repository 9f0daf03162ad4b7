package state

import (
	"github.com/dcann/dcann/registry"
)

// This file validates operations, the signed changes of a record. ValidateAndBuildProposal (on the leader) and ApplyBatch run the
// same code with different readers. An error that wraps no registry.Kind is a failure of the store, not a rejection.
//
// Operations are numbered by seq, and an operation's name is its hash. Package registry has the rules, and this file supplies the
// stored data that the rules need. Most of that data is in the record's lineage, which summarises the record's history.

// validatedOp is an operation that has passed validation, together with the record that it changes.
type validatedOp struct {
	registry.Verified
	before *record // nil for a create operation
}

// checkTimes are the two times that validation uses.
type checkTimes struct {
	// The field now holds the time of the Raft entry. That is the leader's clock, adjusted so that it never goes backwards.
	now   registry.Millis
	clock registry.Millis // the leader's unadjusted clock, with which signing times (iat) are compared
}

// validateOperation runs the checks in the order of registry/FORMAT.md. The first check is that the record is registered in this
// country. Lineage.Check lists the kinds of error.
func validateOperation(in inputs, op *registry.Operation) (outcome, error) {
	rec, err := in.loadResident(op.ID)
	if err != nil {
		return outcome{}, err
	}
	if known, err := knownOperation(in, rec, op); known != nil || err != nil {
		return outcome{known: known}, err
	}

	env := in.env(nil) // InForce is set below if the record exists
	var lineage *registry.Lineage
	var storeErr error // set by the env.Held callback, which cannot return an error
	if rec != nil {
		lineage = rec.lineage
		env.InForce, err = rec.inForce()
		if err != nil {
			return outcome{}, err
		}
		env.RecordAt = func(seq uint64) (*registry.Record, error) { return recordAt(in, rec, seq) }
	}
	// A passport lists its strands by their digests. An operation need not resend the disclosure behind a digest if the registry
	// already stores it.
	env.Held = func(d registry.Digest) (registry.Disclosure, bool) {
		if rec == nil {
			return registry.Disclosure{}, false
		}
		s, err := storedDisclosure(in, rec, d, in.now)
		if err != nil || s == nil {
			storeErr = err
			return registry.Disclosure{}, false
		}
		return s.disclosure(), true
	}

	v, err := lineage.Check(op, env)
	if storeErr != nil {
		err = storeErr
	}

	// The rules for names, revoked organisations and transfers apply only on the leader.
	valid := validatedOp{Verified: v, before: rec}
	if err == nil && in.proposing {
		err = checkName(in, in.counters.ClusterVersion, valid)
	}
	if err == nil && in.proposing {
		err = checkRevoked(in, valid, env.InForce)
	}
	if err == nil && in.proposing && op.Act == registry.Transfer {
		err = checkTransfer(in, op, rec)
	}
	return outcome{apply: func(a *applier) (Result, error) { return a.applyOperation(valid) }}, err
}

// checkRevoked rejects an operation that gives a revoked organisation a new identity. The operator never reviews a revoked
// organisation again, so the new identity could only mislead. A recovery is exempt if it restores the identity that the
// organisation had before the undone operations.
func checkRevoked(r reader, valid validatedOp, inForce *registry.Record) error {
	org := valid.before
	if org == nil || org.OrgStatus == nil || org.OrgStatus.Status != registry.OrgRevoked {
		return nil
	}
	next := valid.Operation().Record
	if next == nil || next.SameIdentity(inForce) {
		return nil
	}

	stack := valid.Next().Stack
	base, err := recordAt(r, org, stack[len(stack)-1].Base)
	if err != nil || next.SameIdentity(base) {
		return err
	}
	return registry.Errorf(registry.Forbidden, "the accreditation of %s is revoked, so its name, LEI, jurisdiction, roles and "+
		"domain cannot change: create a new organisation to apply again", org.id)
}

// knownOperation detects a duplicate: it returns the original result if op was accepted before, and nil otherwise.
//
// For an erased record, only the erase operation itself counts as a duplicate, so that a client that missed the response can
// retry.
func knownOperation(r reader, rec *record, op *registry.Operation) (*Result, error) {
	if rec == nil {
		return nil, nil
	}

	known := &Result{Duplicate: true, ID: op.ID, Op: op.Name, Seq: op.Seq, Position: rec.Position}
	if rec.lineage.Status == registry.Erased {
		if op.Name != rec.lineage.Head {
			return nil, nil
		}
		return known, nil
	}

	if op.Seq > rec.lineage.Seq {
		return nil, nil
	}
	row, err := operationAt(r, rec, op.Seq)
	if err != nil {
		return nil, err
	}
	if op.Act != registry.Create && registry.OpID(row.Message.message().Name()) != op.Name {
		// A different operation has this seq. A create operation never gets here, because its name is part of the ID and always
		// matches.
		return nil, nil
	}
	known.Position = row.Position
	return known, nil
}
