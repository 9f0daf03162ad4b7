package state

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// There are too many passports to count at each start, so each commit adjusts a running tally. The tally is kept in a node-local
// row.
//
// After a downgrade, an earlier release may change records without updating that row. To detect this, the row includes the
// state's content hash. If the hash does not match, the passports are recounted, in short scans that run concurrently with
// ApplyBatch.

// recordsPerScan is how many records one scan reads.
const recordsPerScan = 1024

// passportTally counts the passports whose keys sort before a cursor (the "next" field). The zero value has counted nothing.
type passportTally struct {
	counts [5]int64 // indexed like statusCodes
	// The field next is the first record that has not been counted yet. It is unused once the tally is complete.
	next     ref
	complete bool
}

func (t *passportTally) covers(r ref) bool { return t.complete || bytes.Compare(r[:], t.next[:]) < 0 }

func (t *passportTally) add(class recordClass, n int64) {
	if class.is(registry.Passport) {
		t.counts[class.status] += n
	}
}

// adjust updates the tally for a write. It returns false, and changes nothing, if the record is beyond the cursor.
func (t *passportTally) adjust(w recordWrite) bool {
	if !t.covers(w.ref) {
		return false
	}
	t.add(w.before, -1)
	t.add(w.after, 1)
	return true
}

func (t *passportTally) byStatus() map[registry.Status]int64 {
	if !t.complete {
		return nil
	}

	counts := make(map[registry.Status]int64)
	for code := 1; code < len(statusCodes); code++ {
		counts[statusCodes[code]] = t.counts[code]
	}
	return counts
}

// tallyBytes is the length of the row of a complete tally.
const tallyBytes = 1 + 32 + 8*len(passportTally{}.counts)

// encode returns the value of the keyPassports row: version (1 byte) ‖ content hash (32) ‖ counts (8 each) ‖ cursor. A complete
// tally has no cursor.
func (t *passportTally) encode(content [32]byte) []byte {
	row := make([]byte, 0, tallyBytes)
	row = append(row, rowVersion)
	row = append(row, content[:]...)
	for _, n := range t.counts {
		row = binary.BigEndian.AppendUint64(row, uint64(n))
	}
	if !t.complete {
		row = append(row, t.next[:]...)
	}
	return row
}

// loadPassportTally returns the stored tally if it matches the state's content hash. Otherwise it returns an empty tally, so that
// the passports are recounted.
func loadPassportTally(r reader, applied appliedRow) (t passportTally, err error) {
	if applied.Index == 0 {
		return passportTally{complete: true}, nil
	}

	prefix := append([]byte{rowVersion}, applied.Content[:]...)
	_, err = r.view(keyPassports, func(row []byte) error {
		counts, current := bytes.CutPrefix(row, prefix)
		if !current || len(row) < tallyBytes {
			return nil
		}

		for i := range t.counts {
			t.counts[i] = int64(binary.BigEndian.Uint64(counts[8*i:]))
		}
		copy(t.next[:], row[tallyBytes:])
		t.complete = len(row) == tallyBytes
		return nil
	})
	return t, err
}

// passportScan collects the writes that are made during a scan, because the scan's iterator does not see them.
type passportScan struct{ missed []recordWrite }

// tallyPassports updates the passport tally for the pending writes, and adds the tally's row to the same commit.
func (a *applier) tallyPassports() {
	tally := &a.pending.passports
	for _, w := range a.w.records {
		counted := tally.adjust(w)
		if !counted && a.passportScan != nil {
			a.passportScan.missed = append(a.passportScan.missed, w)
		}
	}
	// The state hash does not cover local rows, so there is no need to read this row's old value.
	a.w.add(keyPassports, tally.encode(a.w.content.bytes()))
}

// beginPassportScan returns an iterator over the records that are not counted yet, for finishPassportScan.
func (s *Store) beginPassportScan() (*pebble.Iterator, error) {
	s.applying.Lock()
	defer s.applying.Unlock()

	from := s.visible.Load().passports.next
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: from.key(), UpperBound: prefixEnd([]byte{spaceRecord})})
	if err != nil {
		return nil, err
	}
	s.passportScan = new(passportScan)
	return it, nil
}

// finishPassportScan counts up to limit records from the iterator, closes the iterator, and stores the progress. It does not
// block ApplyBatch while it reads.
func (s *Store) finishPassportScan(it *pebble.Iterator, limit int) error {
	found, err := scanPassports(it, limit)

	s.applying.Lock()
	defer s.applying.Unlock()
	missed := s.passportScan.missed
	s.passportScan = nil
	if err != nil {
		return err
	}

	for _, w := range missed {
		found.adjust(w) // found.adjust ignores writes beyond the new cursor; a later scan will see them
	}
	cur := *s.visible.Load()
	for code, n := range cur.passports.counts {
		found.counts[code] += n
	}

	if err := s.db.Set(keyPassports, found.encode(cur.applied.Content), pebble.NoSync); err != nil {
		return err
	}
	cur.passports = found
	s.visible.Store(&cur)
	return nil
}

// scanPassports tallies the iterator's first limit records, and closes the iterator.
func scanPassports(it *pebble.Iterator, limit int) (found passportTally, err error) {
	for it.First(); it.Valid() && limit > 0 && err == nil; it.Next() {
		var value []byte
		value, err = it.ValueAndErr()
		found.add(classOf(value), 1)
		limit--
	}

	found.complete = !it.Valid()
	if !found.complete {
		copy(found.next[:], it.Key()[1:])
	}
	return found, pebbledisk.WrapFileError(errors.Join(err, it.Close()))
}
