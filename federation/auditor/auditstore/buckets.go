package auditstore

// This file holds the in-memory copy of the rows that an Update has read.

import (
	"bytes"
	"slices"
	"sort"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

func compareKeys(a, b merkle.Key) int { return bytes.Compare(a[:], b[:]) }

// A merkle.Row is a list of versions, each made of a log size and a map entry (merkle.Opening). An auditor needs only the newest
// map, so each of its rows has a single version. That version's log size is always 0, and is not stored.
const (
	sizeBytes    = 8
	openingBytes = 41
)

// A row is the state of one subject.
type row struct {
	key     merkle.Key
	opening merkle.Opening
	note    audit.SubjectState
	// inMap is a merkle.Row. It holds the opening that the subject had when Update.top was computed.
	inMap   [sizeBytes + openingBytes]byte
	stored  bool
	changed bool
}

// A bucket holds all rows in one key range, sorted by key.
type bucket struct {
	last merkle.Key
	rows []row
}

// readRows returns the stored rows with keys in the range first..last.
func readRows(it *pebble.Iterator, first, last merkle.Key) ([]row, error) {
	rows := make([]row, 0, 17) // room for a full bucket and one new subject
	end := subjectKey(last)
	for found := it.SeekGE(subjectKey(first)); found && bytes.Compare(it.Key(), end) <= 0; found = it.Next() {
		value, err := verified(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		if len(it.Key()) != len(end) || len(value) != openingBytes+audit.SubjectStateSize {
			return nil, damaged("the row %x has a wrong length", it.Key())
		}

		r := row{key: merkle.Key(it.Key()[1:]), stored: true}
		copy(r.inMap[sizeBytes:], value[:openingBytes])
		r.opening = merkle.Row(r.inMap[:]).OpeningAt(0)
		r.note = audit.DecodeSubjectState([audit.SubjectStateSize]byte(value[openingBytes:]))
		rows = append(rows, r)
	}
	return rows, it.Error()
}

// loadedRows holds the buckets that an Update has read, sorted by key. It implements merkle.Rows, but iterates only within one
// bucket.
type loadedRows struct {
	buckets []bucket
	rest    []row // the rows that Next has yet to return
}

// find returns the bucket that covers k, and the index of its first row whose key is at least k.
func (l *loadedRows) find(k merkle.Key) (*bucket, int) {
	i := sort.Search(len(l.buckets), func(i int) bool { return bytes.Compare(l.buckets[i].last[:], k[:]) >= 0 })
	b := &l.buckets[i]
	return b, sort.Search(len(b.rows), func(i int) bool { return bytes.Compare(b.rows[i].key[:], k[:]) >= 0 })
}

// The method row returns the row for key k, and adds an empty row if there is none.
func (l *loadedRows) row(k merkle.Key) *row {
	b, at := l.find(k)
	if at == len(b.rows) || b.rows[at].key != k {
		b.rows = slices.Insert(b.rows, at, row{key: k})
	}
	return &b.rows[at]
}

// Seek implements merkle.Rows.
func (l *loadedRows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	b, at := l.find(k)
	l.rest = b.rows[at:]
	return l.Next()
}

// Next implements merkle.Rows.
func (l *loadedRows) Next() (merkle.Key, merkle.Row, error) {
	if len(l.rest) == 0 {
		return merkle.Key{}, nil, nil
	}
	r := &l.rest[0]
	l.rest = l.rest[1:]
	return r.key, r.inMap[:], nil
}
