package state

import (
	"bytes"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// This file counts the records, for metrics. The counts are local to a node: they affect neither validation nor the state hash.
// counts_passports.go and counts_organisations.go keep them up to date.

// RecordCounts holds a registry's record counts. The caller must not modify its maps.
type RecordCounts struct {
	// Passports is the number of passports by status. It is nil until all passports are counted.
	Passports map[registry.Status]int64

	// Organisations is the number of organisations by accreditation status. Those with a deactivated record are listed under
	// "deactivated". Until all organisations are counted, the map is nil and the fields below are zero.
	Organisations map[string]int64

	// Applications is the number of organisations that await the operator's decision: they are pending, or declare a use that is
	// not accredited.
	Applications int64
	// OldestApplication is the time of the oldest undecided application, or 0 if there is none.
	OldestApplication registry.Millis
}

// RecordCounts returns the record counts from memory. The organisation counts are as of the last call to UpdateRecordCounts.
func (s *Store) RecordCounts() RecordCounts {
	var counts RecordCounts
	if published := s.orgCounts.published.Load(); published != nil {
		counts = *published
	}
	counts.Passports = s.visible.Load().passports.byStatus()
	return counts
}

// UpdateRecordCounts performs one step of counting records, which takes a few milliseconds. While it returns true, call it again
// soon. After that, call it periodically. It reads nothing unless an organisation has changed, or the initial count is
// unfinished. After an error, the next call repeats the step. The store must not be read-only.
func (s *Store) UpdateRecordCounts() (moreToCount bool, err error) {
	s.counting.Lock()
	defer s.counting.Unlock()

	moreOrganisations, err := s.orgCounts.update(s.db)
	if err != nil {
		s.orgCounts.published.Store(nil) // report no counts rather than outdated ones
		return false, fmt.Errorf("cannot count the organisations: %w", err)
	}
	if s.visible.Load().passports.complete {
		return moreOrganisations, nil
	}

	it, err := s.beginPassportScan()
	if err == nil {
		err = s.finishPassportScan(it, recordsPerScan)
	}
	if err != nil {
		return false, fmt.Errorf("cannot count the passports: %w", err)
	}
	return true, nil
}

// recordClass holds a record's kind and status, as the numeric codes that its row stores. It is zero if there is no record.
type recordClass struct{ kind, status uint8 }

// classOf extracts the recordClass from the first bytes of a spaceRecord row, without decoding the rest. value may be nil.
func classOf(value []byte) recordClass {
	if len(value) == 0 {
		return recordClass{}
	}

	heads := "\x88\x89" // the CBOR array headers of recordRow and lineageRow
	if value[0] == movedVersion {
		heads = "\x82" + heads // the CBOR array header of movedRow
	}
	codes, ok := bytes.CutPrefix(value[1:], []byte(heads))
	if !ok || len(codes) < 2 || int(codes[0]) >= len(kindCodes) || int(codes[1]) >= len(statusCodes) {
		return recordClass{} // the row is corrupt; a lookup of the record will report that
	}
	return recordClass{kind: codes[0], status: codes[1]}
}

func (c recordClass) is(kind registry.RecordKind) bool { return kindCodes[c.kind] == kind }

// recordWrite holds a record's class before and after a write to its spaceRecord row.
type recordWrite struct {
	ref           ref
	before, after recordClass
}
