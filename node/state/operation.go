package state

import (
	"slices"

	"github.com/dcann/dcann/registry"
)

// This file applies operations after validate.go has validated them. An operation is a signed change of a record.
//
// A passport's record lists its strands only as digests. A disclosure is the clear text behind a digest. It is stored with the
// strand's acceptance, the provider's statement that it stores the strand. When a strand is removed from the record, a recovery
// could still undo the removal. While that is possible, the disclosure is "kept" in a row of its own. After that the disclosure
// is dropped.

// applyOperation appends the operation's log entry and writes the new version of the record.
func (a *applier) applyOperation(valid validatedOp) (Result, error) {
	op := valid.Operation()
	ref, _ := refOf(op.ID)
	position, now := a.appendEntry(a.operationEntry(ref, valid))
	res := Result{ID: op.ID, Op: op.Name, Seq: op.Seq, Position: position}
	a.markChanged(ref)

	next := &record{ref: ref, id: op.ID}
	next.Lineage = lineageToRow(valid.Next())
	next.Position = position

	var err error
	switch op.Act {
	case registry.Erase:
		err = a.erase(valid.before, next)
	case registry.Deactivate:
		err = a.deactivate(valid, next, newOperationRow(op, position, now))
	default:
		next.Op = newOperationRow(op, position, now)
		err = a.replace(valid, next)
	}

	// A transfer to another country can be undone during the recovery window. Close the passport when the window ends.
	if err == nil && op.Act == registry.Transfer {
		err = a.schedule(now.Add(a.pending.policy.Window()), closeMoved, ref)
	}
	return res, err
}

// operationEntry describes the log entry of an operation. An organisation's entry points to the signed operation, which is
// public. A passport's entry has only the hash of its identifier.
func (a *applier) operationEntry(r ref, valid validatedOp) entrySpec {
	op := valid.Operation()
	e := entrySpec{typ: actEntries[op.Act], seq: op.Seq, message: op.Message(), omitSalt: op.Act == registry.Erase}
	if valid.Next().Kind == registry.Organisation {
		e.object = &objectRef{ref: r, seq: op.Seq}
	} else {
		e.subject = op.ID.Subject()
	}
	return e
}

// deactivate applies a deactivation. The record's content stays as it is, and the operation gets a row of its own.
func (a *applier) deactivate(valid validatedOp, next *record, row *operationRow) error {
	lineage := next.Lineage
	position := next.Position
	next.recordRow = valid.before.recordRow
	next.Lineage = lineage
	next.Position = position
	if err := a.storeOperation(next, valid.Next().Seq, row); err != nil {
		return err
	}
	return a.w.setRow(next.ref.key(), &next.recordRow)
}

// replace makes the record in the validated operation the current version. The operation that held the previous version moves to
// a row of its own. next.Op must be set.
func (a *applier) replace(valid validatedOp, next *record) error {
	op := valid.Operation()
	next.Rotation = op.Record.Rotation
	next.Keys = keyRows(op.Record.Keys)

	if before := valid.before; before != nil {
		if err := a.storeOperation(before, before.lineage.RecordSeq, before.Op); err != nil {
			return err
		}
		if err := a.markUndone(before, valid.Undone()); err != nil {
			return err
		}
	}

	if op.Record.Kind == registry.Passport {
		if err := a.fillStrands(valid, next); err != nil {
			return err
		}
	} else if err := a.organisationChanged(valid, next); err != nil {
		return err
	}
	return a.w.setRow(next.ref.key(), &next.recordRow)
}

// storeOperation writes an operation to a row of its own, and adds an index row that maps the operation's ID to its seq. Each
// operation is stored here only once, so both keys are new, as addRow requires.
func (a *applier) storeOperation(rec *record, seq uint64, row *operationRow) error {
	if err := a.w.addRow(rec.ref.operation(seq), row); err != nil {
		return err
	}
	if seq == 0 {
		return nil // a create operation needs no index row, because its ID is part of the record's identifier
	}
	name := registry.OpID(row.Message.message().Name())
	return a.w.addRow(rec.ref.version(name), &seq)
}

// markUndone sets Undone in the rows of the operations that a recovery has undone.
func (a *applier) markUndone(before *record, undone []registry.EffectiveOperation) error {
	for _, s := range undone {
		row, err := operationAt(a.w, before, s.Seq)
		if err != nil {
			return err
		}
		row.Undone = true
		if err := a.w.setRow(before.ref.operation(s.Seq), row); err != nil {
			return err
		}
	}
	return nil
}

// fillStrands fills next.Strands with the disclosures for the digests in the new record. Each disclosure either came with the
// operation or is stored already. fillStrands then decides which of the other stored disclosures to keep.
func (a *applier) fillStrands(valid validatedOp, next *record) error {
	op := valid.Operation()
	before := valid.before
	if before != nil {
		next.Kept = before.Kept
	}

	for _, digest := range op.Record.Strands {
		s, err := a.takeStrand(before, next, digest, op.Disclosures)
		if err != nil {
			return err
		}
		if s != nil {
			next.Strands = append(next.Strands, *s)
		}
	}

	if before == nil {
		return nil
	}
	return a.keepStrands(valid, next)
}

// takeStrand returns the disclosure that has the given digest, together with the strand's acceptance state. It returns nil if
// there is no such disclosure. It looks in the previous record, then among the kept disclosures, and then among those sent with
// the operation. A kept disclosure moves back into the record's row, and so is removed from spaceDisclosure.
func (a *applier) takeStrand(before, next *record, digest registry.Digest, sent []registry.Disclosure) (*strandRow, error) {
	if before != nil {
		if s := before.strand(digest); s != nil {
			return s, nil
		}
	}

	i := slices.IndexFunc(sent, func(d registry.Disclosure) bool { return d.Digest == digest })
	if before != nil && before.Kept > 0 {
		kept, err := loadKept(a.w, next.ref, digest)
		if err != nil {
			return nil, err
		}

		// An expired disclosure is treated as deleted. But if the operation has sent it again, reuse its row, which preserves the
		// strand's acceptance.
		resent := i >= 0 && a.preservesAcceptances()
		if kept != nil && (kept.Until >= a.now || resent) {
			next.Kept--
			return &kept.Strand, a.unkeep(next.ref, digest, kept.Until)
		}
	}

	if i < 0 {
		return nil, nil
	}
	return a.newDisclosure(before, sent[i])
}

// newDisclosure returns the row for a disclosure that is not stored. If the same disclosure was dropped earlier, the row inherits
// the dropped disclosure's acceptance state. rec is nil for a new record.
func (a *applier) newDisclosure(rec *record, d registry.Disclosure) (*strandRow, error) {
	s, err := newStrandRow(d)
	if err != nil || rec == nil {
		return &s, err
	}

	key := rec.ref.strand(d.Digest.Bytes())
	accepted := new(acceptedRow)
	found, err := a.w.view(key, func(v []byte) error { return decodeRow(v, accepted) })
	if err != nil || !found {
		return &s, err
	}

	if accepted.Time < rec.lineage.LastMove().Arrived {
		// The passport has been abroad since this acceptance, and the provider may have withdrawn the acceptance there. Forget
		// the acceptance, and keep only the number of statements, so that their numbering continues.
		accepted = &acceptedRow{Count: accepted.Count}
	}
	s.Accepted = accepted
	return &s, a.w.del(key)
}

// unkeep deletes a disclosure's row in spaceDisclosure, and cancels the task that would delete that row on expiry.
func (a *applier) unkeep(r ref, digest registry.Digest, until registry.Millis) error {
	d := digest.Bytes()
	if err := a.w.del(r.disclosure(d)); err != nil {
		return err
	}
	return a.w.del(dueKey(until, dropDisclosure, r, d[:]))
}
