package state

import (
	"bytes"
	"fmt"

	"github.com/dcann/dcann/registry"
)

// This file counts the records, for metrics. The counts are local to a node: no rule reads them, and no hash covers them.
// counts_passports.go and counts_organisations.go keep them up to date.

// Counts says how many records a registry has. The caller must not modify its maps.
type Counts struct {
	// Passports has the number of passports for each status. It is nil until all are counted.
	Passports map[registry.Status]int64

	// Organisations has the number of organisations for each accreditation status, and under "deactivated" the number
	// whose record is deactivated. It is nil until all are counted, and the fields below are then zero.
	Organisations map[string]int64

	// Applications is how many organisations wait for the operator: they are pending, or declare a use that is not accredited.
	Applications int64
	// OldestApplication is when the longest of these waits began, or 0 if none waits.
	OldestApplication registry.Millis
}

// Counts returns the counts from memory. Those of organisations are as of the last call of UpdateCounts.
func (s *Store) Counts() Counts {
	var counts Counts
	if published := s.orgCounts.published.Load(); published != nil {
		counts = *published
	}
	counts.Passports = s.visible.Load().passports.byStatus()
	return counts
}

// UpdateCounts does a few milliseconds of counting. Call it again soon while more is true, and otherwise now and then. It
// reads nothing unless an organisation has changed, or the first count is unfinished. After an error, the next call repeats
// the step. The store must not be read-only.
func (s *Store) UpdateCounts() (more bool, err error) {
	s.counting.Lock()
	defer s.counting.Unlock()

	moreOrganisations, err := s.orgCounts.update(s.db)
	if err != nil {
		s.orgCounts.published.Store(nil) // no count is better than an outdated one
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

// recordClass is the kind and the status of a record, as their codes in a row. It is zero if there is no record.
type recordClass struct{ kind, status uint8 }

// classOf reads only the first bytes of a row of spaceRecord. value may be nil.
func classOf(value []byte) recordClass {
	if len(value) == 0 {
		return recordClass{}
	}

	heads := "\x88\x89" // CBOR's heads of the arrays recordRow and lineageRow
	if value[0] == movedVersion {
		heads = "\x82" + heads // movedRow
	}
	codes, ok := bytes.CutPrefix(value[1:], []byte(heads))
	if !ok || len(codes) < 2 || int(codes[0]) >= len(kindCodes) || int(codes[1]) >= len(statusCodes) {
		return recordClass{} // a lookup of the record reports the damage
	}
	return recordClass{kind: codes[0], status: codes[1]}
}

func (c recordClass) is(kind registry.RecordKind) bool { return kindCodes[c.kind] == kind }

// recordWrite is a write to a row of spaceRecord.
type recordWrite struct {
	ref           ref
	before, after recordClass
}
