package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
	berrors "go.etcd.io/bbolt/errors"
)

// This file implements raft.LogStore on top of a BoltStore. It keeps a checksum in the Extensions field of each entry, and
// verifies the checksum whenever the entry is read.

// The type bounds holds the indexes of the first and the last entry. Both are 0 if the log is empty.
type bounds struct{ first, last uint64 }

func (b bounds) expect(want bounds) error {
	if b != want {
		return fmt.Errorf("the Raft log's file holds entries %d to %d: expected %d to %d, so the file is inconsistent",
			b.first, b.last, want.first, want.last)
	}
	return nil
}

// readBounds reads the bounds from the store. No write may be in progress.
func (f *File) readBounds() (b bounds, err error) {
	b.first, err = f.store.FirstIndex()
	if err != nil {
		return b, err
	}
	b.last, err = f.store.LastIndex()
	return b, err
}

// loadBounds refreshes the cached bounds from the store.
func (f *File) loadBounds() error {
	b, err := f.readBounds()
	if err != nil {
		return err
	}
	f.bounds.Store(&b)
	return nil
}

// checkEnds checks that the keys of the first and the last entry match the indexes in those entries. checkPages detects a corrupt
// key only if it breaks the key order, and so misses a first key that has decreased or a last key that has increased. checkEnds
// does not verify the content of the two entries, because the node may never need them. GetLog does that when it reads an entry.
func (f *File) checkEnds() error {
	b := f.bounds.Load()
	for _, index := range []uint64{b.first, b.last} {
		var l raft.Log
		if f.store.GetLog(index, &l) == nil && l.Index != index {
			return damaged(f.path, fmt.Errorf("the Raft log entry stored under index %d says that its index is %d", index, l.Index))
		}
	}
	return nil
}

// IndexRange returns the indexes of the first and the last entry. Both are 0 if the log is empty.
func (f *File) IndexRange() (first, last uint64, err error) {
	b := f.bounds.Load()
	return b.first, b.last, nil
}

// FirstIndex returns the index of the first entry, or 0 if the log is empty.
func (f *File) FirstIndex() (uint64, error) { return f.bounds.Load().first, nil }

// LastIndex returns the index of the last entry, or 0 if the log is empty.
func (f *File) LastIndex() (uint64, error) { return f.bounds.Load().last, nil }

// GetLog reads an entry into l. The error is raft.ErrLogNotFound if index is outside the log. It is a *DamageError if
// the entry is corrupt, or is missing from the middle of the log.
func (f *File) GetLog(index uint64, l *raft.Log) (err error) {
	if !f.spans(index) {
		return raft.ErrLogNotFound
	}

	defer recoverDamage(f.path, &err)()
	*l = raft.Log{}
	err = f.store.GetLog(index, l)
	if errors.Is(err, raft.ErrLogNotFound) {
		// A concurrent write may just have deleted the entry. Wait for that write, and look again.
		f.writing.Lock()
		defer f.writing.Unlock()
		if !f.spans(index) {
			return raft.ErrLogNotFound
		}
		err = f.store.GetLog(index, l)
	}

	switch {
	case errors.Is(err, berrors.ErrDatabaseNotOpen), errors.Is(err, berrors.ErrInvalidMapping):
		return err // the database is closed or unusable, but the file may be intact
	case errors.Is(err, raft.ErrLogNotFound):
		err = errMissing
	case err == nil:
		// Entries before the index ChecksumsFrom were written by an earlier release, and may have no checksum. If such an entry
		// has no checksum, only its index is checked.
		predatesChecksums := len(l.Extensions) == 0 && index < f.record.Load().ChecksumsFrom
		if !predatesChecksums || l.Index != index {
			err = verifyEntry(l, index)
		}
	}
	if err != nil {
		return damaged(f.path, fmt.Errorf("entry %d: %w", index, err))
	}
	return nil
}

// The method spans reports whether index is within the bounds of the log.
func (f *File) spans(index uint64) bool {
	b := f.bounds.Load()
	return b.last > 0 && b.first <= index && index <= b.last
}

// errMissing is the error for an entry that is missing from the middle of the log. It wraps raft.ErrLogNotFound, because a gap
// can be legitimate: installing a snapshot beyond the end of the log leaves a temporary gap.
var errMissing = fmt.Errorf("the Raft log should have this entry, but it is missing: %w", raft.ErrLogNotFound)

// StoreLogs durably writes entries to the log. It adds a checksum to each entry that has none: such an entry is new, or comes
// from a leader that runs an earlier release. If an entry has a wrong checksum, StoreLogs writes nothing and returns an error
// that wraps ErrBadChecksum.
func (f *File) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if len(l.Extensions) == 0 {
			l.Extensions = entryChecksum(l)
		} else if err := verifyEntry(l, l.Index); err != nil {
			return fmt.Errorf("%w: entry %d: %w", ErrBadChecksum, l.Index, err)
		}
	}
	return f.write(func() error { return f.store.StoreLogs(logs) })
}

// StoreLog is StoreLogs for one entry.
func (f *File) StoreLog(l *raft.Log) error { return f.StoreLogs([]*raft.Log{l}) }

// ErrBadChecksum is the error for an entry that arrives with a wrong checksum.
var ErrBadChecksum = errors.New("entries for the Raft log were corrupted in transit, and were not stored")

// DeleteRange deletes the entries from first to last, both included.
func (f *File) DeleteRange(first, last uint64) error {
	return f.write(func() error { return f.store.DeleteRange(first, last) })
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entryChecksum returns the CRC-32C of an entry's index, term, type and data.
func entryChecksum(l *raft.Log) []byte {
	head := make([]byte, 0, 8+8+1) // index, term and type
	head = binary.BigEndian.AppendUint64(head, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = append(head, byte(l.Type))

	sum := crc32.Checksum(head, castagnoli)
	sum = crc32.Update(sum, castagnoli, l.Data)
	return binary.BigEndian.AppendUint32(nil, sum)
}

// verifyEntry checks that l is the entry at index, and that its checksum matches.
func verifyEntry(l *raft.Log, index uint64) error {
	if l.Index != index || !bytes.Equal(l.Extensions, entryChecksum(l)) {
		return errors.New("the Raft log entry's checksum does not match")
	}
	return nil
}
