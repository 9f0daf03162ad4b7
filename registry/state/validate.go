package state

import (
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file validates operations, the signed changes of a record. The leader's Check and ApplyBatch run the same code
// with different readers. An error without a kind of package registry is a failure of the store, not a rejection.

// validatedOp is an operation that has passed validation, together with the record that it changes.
type validatedOp struct {
	registry.Verified
	before *record // nil for a create
}

// checkTimes are the two times that validation uses.
type checkTimes struct {
	now   registry.Millis // registry time of the entry
	clock registry.Millis // the leader's clock; the object's iat is compared with it
}

// validateOperation runs the checks of DESIGN 6 in order, beginning with the check that the record resides here.
// Lineage.Check lists the kinds of error.
func validateOperation(in inputs, op *registry.Operation) (outcome, error) {
	rec, err := in.loadResident(op.ID)
	if err != nil {
		return outcome{}, err
	}
	if known, err := knownOperation(in, rec, op); known != nil || err != nil {
		return outcome{known: known}, err
	}

	env := in.env(nil)
	var lineage *registry.Lineage
	var storeErr error // set by env.Held, which cannot return an error
	if rec != nil {
		lineage = rec.lineage
		env.InForce, err = rec.inForce()
		if err != nil {
			return outcome{}, err
		}
		env.RecordAt = func(seq uint64) (*registry.Record, error) { return recordAt(in, rec, seq) }
	}
	env.Held = func(d registry.Digest) (registry.Disclosure, bool) {
		if rec == nil {
			return registry.Disclosure{}, false
		}
		s, err := heldAt(in, rec, d, in.now)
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

	// The rules for names and transfers apply only on the leader.
	valid := validatedOp{Verified: v, before: rec}
	if err == nil && in.proposing {
		err = checkName(in, in.counters.Level, valid)
	}
	if err == nil && in.proposing && op.Act == registry.Transfer {
		err = checkTransfer(in, op, rec)
	}
	return outcome{apply: func(a *applier) (Result, error) { return a.applyOperation(valid) }}, err
}

// loadRecord returns a record, or nil without an error if there is none.
func loadRecord(r reader, id registry.ID) (rec *record, err error) {
	ref, ok := refOf(id)
	if !ok {
		return nil, nil
	}
	_, err = r.view(ref.key(), func(v []byte) (err error) {
		rec, err = decodeRecord(ref, v)
		return err
	})
	return rec, err
}

// knownOperation detects a duplicate: it returns the original result if op was accepted before, and nil otherwise.
//
// For an erased record, only the erase operation itself is recognised. A client that missed the answer to its erasure
// can therefore retry it.
func knownOperation(r reader, rec *record, op *registry.Operation) (*Result, error) {
	if rec == nil {
		return nil, nil
	}

	known := &Result{Known: true, ID: op.ID, Op: op.Name, Seq: op.Seq, Position: rec.Position}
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
		return nil, nil // a different operation has this seq; a create needs no comparison, as the ID contains its name
	}
	known.Position = row.Position
	return known, nil
}

// operationAt reads one of the record's operations. It fails if there is none with this seq.
func operationAt(r reader, rec *record, seq uint64) (*operationRow, error) {
	if seq == rec.lineage.RecordSeq {
		return rec.Op, nil
	}

	row := new(operationRow)
	found, err := r.view(rec.ref.operation(seq), func(v []byte) error { return decodeRow(v, row) })
	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: a row is missing")
	}
	if err == nil {
		err = row.check()
	}
	if err == nil && row.Position == carriedPosition { // accepted abroad: report the position of the arrival
		var move moveRow
		move, err = loadMove(r, rec.ref, rec.arrivals()-1)
		row.Position = move.Position
	}

	if err != nil {
		return nil, fmt.Errorf("operation %d of %s: %w", seq, rec.id, err)
	}
	return row, nil
}

// recordAt returns the version of the record that operation seq contains.
func recordAt(r reader, rec *record, seq uint64) (*registry.Record, error) {
	row, err := operationAt(r, rec, seq)
	if err != nil {
		return nil, err
	}

	op, err := row.operation()
	if err != nil {
		return nil, fmt.Errorf("operation %d of %s: %w", seq, rec.id, err)
	}
	if op.Record == nil {
		return nil, fmt.Errorf("the database is inconsistent: operation %d of %s should contain a version of the record, "+
			"but does not", seq, rec.id)
	}
	return op.Record, nil
}

// heldAt returns the record's stored disclosure with digest d, or nil. A disclosure that has expired by now counts as
// missing, even if the sweep has not removed it yet.
func heldAt(r reader, rec *record, d registry.Digest, now registry.Millis) (*strandRow, error) {
	if s := rec.strand(d); s != nil {
		return s, nil
	}

	if rec.Kept == 0 {
		return nil, nil
	}

	kept, err := loadKept(r, rec.ref, d)
	if err != nil || kept == nil || kept.Until < now {
		return nil, err
	}
	return &kept.Strand, nil
}

// loadKept reads a row of spaceDisclosure. It returns nil without an error if there is none.
func loadKept(r reader, ref ref, d registry.Digest) (*keptRow, error) {
	row := new(keptRow)
	found, err := r.view(ref.disclosure(d.Bytes()), func(v []byte) error { return decodeRow(v, row) })
	if err != nil || !found {
		return nil, err
	}
	return row, nil
}

// strand returns a disclosed strand of the record in force, or nil.
func (rec *record) strand(d registry.Digest) *strandRow {
	if rec.digests == nil {
		for i := range rec.Strands {
			rec.digests = append(rec.digests, rec.Strands[i].digest())
		}
	}
	if i := slices.Index(rec.digests, d); i >= 0 {
		return &rec.Strands[i]
	}
	return nil
}

func (s *strandRow) digest() registry.Digest { return digestOf(jws.EncodeBase64(s.Plain)) }

// findOperation returns the seq of the record's operation with this name.
func findOperation(r reader, rec *record, op registry.OpID) (seq uint64, found bool, err error) {
	switch op {
	case rec.id.Create():
		return 0, true, nil
	case rec.lineage.Head:
		return rec.lineage.Seq, true, nil
	case rec.opName():
		return rec.lineage.RecordSeq, true, nil
	}

	found, err = r.view(rec.ref.version(op), func(v []byte) error { return decodeRow(v, &seq) })
	return seq, found, err
}
