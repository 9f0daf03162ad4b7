package state

import (
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// historyCursor iterates over a record's entries in log order. It counts the leaves that it has passed.
type historyCursor struct{ operations, orgStatuses uint64 }

func (w *historyCursor) leaves() uint64 { return w.operations + w.orgStatuses }

// seek returns a cursor that has skipped the given number of leaves in a record's history.
//
// A passport has one leaf per operation, so its cursor can jump. An organisation has extra leaves for the changes of its
// effective status, so its cursor must walk. The walk starts at whichever end of the history is nearer. It is therefore short for
// a client that has cached the history and asks only for the newest entries.
func (p *prover) seek(rec *record, from uint64) (w historyCursor, err error) {
	if rec.lineage.Kind == registry.Passport {
		return historyCursor{operations: from}, nil
	}

	end := historyCursor{rec.lineage.Seq + 1, rec.OrgStatus.Count}
	if from > end.leaves()/2 {
		w = end
		for err == nil && w.leaves() > from {
			err = w.back(p, rec)
		}
	} else {
		for err == nil && w.leaves() < from {
			_, err = w.next(p, rec)
		}
	}

	if err == nil && w.leaves() != from {
		err = registry.Errorf(registry.Conflict, "the parameter 'from' is %d, "+
			"which splits the two log entries of one operation: use the entry count of an earlier proof bundle", from)
	}
	return w, err
}

// next returns the next operation or status statement, whichever comes first in the log. The cursor must not be at the end.
func (w *historyCursor) next(p *prover, rec *record) (e proof.Entry, err error) {
	var op *operationRow
	if w.operations <= rec.lineage.Seq {
		op, err = operationAt(p, rec, w.operations)
		if err != nil {
			return e, err
		}
	}

	if rec.OrgStatus != nil {
		var status statementRow
		found, err := p.view(rec.ref.status(w.orgStatuses), func(v []byte) error { return decodeRow(v, &status) })
		if err != nil {
			return e, err
		}
		if found && (op == nil || status.Position < op.Position) {
			w.orgStatuses++
			return p.entry(status.Position, status.Message.message().Compact())
		}
	}

	if op == nil {
		return e, errors.New("the database is inconsistent: its Merkle map counts more log entries for a record than are stored")
	}
	seq := w.operations
	w.operations++

	e, err = p.entry(op.Position, op.Message.message().Compact())
	if err != nil || rec.OrgStatus == nil {
		return e, err
	}
	e.OrgStatus, err = p.secondLeaf(rec, seq, op)
	if e.OrgStatus != nil {
		w.orgStatuses++
	}
	return e, err
}

// The method back moves the cursor of an organisation to the previous entry, which must exist.
func (w *historyCursor) back(p *prover, rec *record) error {
	op, err := operationAt(p, rec, w.operations-1)
	if err != nil {
		return err
	}

	var status statementRow
	found, err := p.view(rec.ref.status(w.orgStatuses-1), func(v []byte) error { return decodeRow(v, &status) })
	if err != nil {
		return err
	}
	if found && status.Position > op.Position {
		w.orgStatuses--
		return p.step()
	}

	w.operations--
	salt, err := p.secondLeaf(rec, w.operations, op)
	if err != nil {
		return err
	}
	if salt != nil {
		w.orgStatuses--
	}
	return p.step()
}

// secondLeaf returns the salt of an operation's second log entry, or nil if there is none. An operation has a second entry only
// if it changed its organisation's status.
func (p *prover) secondLeaf(rec *record, seq uint64, op *operationRow) (salt *proof.Bytes32, err error) {
	var second logEntryRow // stays empty if the operation is the last log entry
	_, err = p.view(logEntryKey(op.Position+1), func(v []byte) (err error) {
		second, err = decodeLogEntry(op.Position+1, v)
		return err
	})
	if err == nil && second.object != nil && *second.object == (objectRef{ref: rec.ref, seq: seq}) {
		salt = (*proof.Bytes32)(second.entry.Salt)
	}
	return salt, err
}
