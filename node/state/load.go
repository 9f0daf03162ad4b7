package state

import (
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
)

// This file reads a record, its operations and its disclosures. Validation, ApplyBatch and lookups share these functions.
//
// A record's history is a list of signed operations, numbered by seq. A disclosure is a strand with its salt. The operations list
// only its digest. The record's own row holds the current version with its disclosures. Older operations, and disclosures that
// only older versions need, have rows of their own.

// loadRecord returns a record, or nil without an error if there is none.
func loadRecord(r reader, id registry.ID) (*record, error) {
	ref, ok := refOf(id)
	if !ok {
		return nil, nil
	}
	return loadRecordAt(r, ref)
}

// loadRecordAt is like loadRecord, but takes the identifier in binary form.
func loadRecordAt(r reader, ref ref) (rec *record, err error) {
	_, err = r.view(ref.key(), func(v []byte) (err error) {
		rec, err = decodeRecord(ref, v)
		return err
	})
	return rec, err
}

// operationAt reads one of the record's operations. It fails if there is none with this seq.
func operationAt(r reader, rec *record, seq uint64) (*operationRow, error) {
	if seq == rec.lineage.RecordSeq { // the current version, which is in the record's row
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
	if err == nil && row.Position == carriedPosition {
		// Another country accepted the operation, so it has no entry in this registry's log. Report the position of the
		// passport's arrival entry instead.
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

// storedDisclosure returns the record's disclosure with digest d, or nil if it is not stored. A disclosure of an older version
// expires, and is then treated as missing even if its row has not been deleted yet.
func storedDisclosure(r reader, rec *record, d registry.Digest, now registry.Millis) (*strandRow, error) {
	if s := rec.strand(d); s != nil {
		return s, nil
	}

	if rec.Kept == 0 { // no disclosures of older versions are stored
		return nil, nil
	}

	kept, err := loadKept(r, rec.ref, d)
	if err != nil || kept == nil || kept.Until < now {
		return nil, err
	}
	return &kept.Strand, nil
}

// loadKept reads the disclosure of a strand that has been removed from the record. It returns nil, nil if none is stored.
func loadKept(r reader, ref ref, d registry.Digest) (*keptRow, error) {
	row := new(keptRow)
	found, err := r.view(ref.disclosure(d.Bytes()), func(v []byte) error { return decodeRow(v, row) })
	if err != nil || !found {
		return nil, err
	}
	return row, nil
}

// The method strand returns the current record's disclosed strand with digest d, or nil.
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

func (s *strandRow) digest() registry.Digest { return digestOf(s.appendText(nil)) }

// findOperation returns the seq of the record's operation whose ID is op. rec itself holds the IDs of three operations: the
// first, the newest, and the one that contains the record's current version. All other IDs are looked up in spaceVersion.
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
