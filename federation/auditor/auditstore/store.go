// Package auditstore keeps an auditor's state for one log in Pebble: the audit state of each subject, the hashes of the map's
// buckets, and the log's tiles above level 0. The state is a cache. Package auditor can rebuild the state from the leaves file,
// and does so after any ErrDamaged.
//
// As in a registry node, only the top of the map is in memory, at about 7 bytes per subject (merkle.Map). Each update reads the
// buckets that it changes, and verifies them against the in-memory hashes.
//
// Start reading at update.go. rows.go defines the format.
package auditstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

// ErrDamaged is the kind of error for a state that must be rebuilt. After any other error, the call can be repeated.
var ErrDamaged = cause.FileDamaged.Attach(errors.New("the auditor's state is damaged"))

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// LogPosition records the position in the log up to which the state is built. It is zero for an empty state.
type LogPosition struct {
	audit.Position
	LogRoot merkle.Hash
	Purpose [32]byte // an opaque tag in which the caller records why it built this state

	// Subjects and mapRoot are set by the store, not by the caller.
	Subjects int64
	mapRoot  merkle.Hash
}

// Store is the state of one log. It is not safe for concurrent use.
type Store struct {
	db      *database
	head    LogPosition
	top     merkle.Map // set by LoadMerkleMap
	flushed int64      // head.Size when the last flush was started
}

// New returns a Store for the directory dir. It does no I/O.
func New(fileSystem vfs.FS, dir string, budget *MemoryBudget) *Store {
	return &Store{db: newDatabase(fileSystem, dir, budget)}
}

// Open opens or creates the store, and reads its head. It is safe to call more than once.
func (s *Store) Open() error {
	if err := s.db.open(); err != nil {
		return err
	}
	value, err := s.db.get(headKey)
	if err != nil || value == nil {
		return err
	}

	s.head, err = decodeHead(value)
	s.flushed = s.head.Size
	return err
}

// LoadMerkleMap loads the top of the map into memory, and must be called before BeginUpdate. It reads one short row for each bucket. A
// bucket covers about eleven subjects.
func (s *Store) LoadMerkleMap(ctx context.Context) error {
	if err := s.db.open(); err != nil {
		return err
	}
	it, err := s.db.db.NewIter(rowsWith(bucketPrefix))
	if err != nil {
		return s.db.classify(err)
	}
	defer it.Close()

	advance := it.First
	top, err := merkle.LoadMap(0, func() (name []byte, hash merkle.Hash, _ error) {
		found := advance()
		advance = it.Next
		if !found {
			return nil, hash, it.Error()
		}
		copy(hash[:], it.Value())
		return it.Key()[1:], hash, ctx.Err()
	})

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return s.db.classify(err)
	case top.Root() != s.head.mapRoot:
		return damaged("the hashes of its buckets do not give the root of its map")
	}
	s.top = top
	return nil
}

// LogPosition returns the store's head: its position in the log as of the last commit.
func (s *Store) LogPosition() LogPosition { return s.head }

// Tile implements merkle.Tiles for the levels above 0.
func (s *Store) Tile(t merkle.Tile) ([]byte, error) {
	hashes, err := s.db.get(tileKey(t.Level, t.Index))
	if err == nil && len(hashes) < t.Width*len(merkle.Hash{}) {
		return nil, damaged("it lacks hashes of %s", t.Path())
	}
	return hashes, err
}

// LeafCheckProgress is the position of the background pass that verifies the auditor's leaves file.
type LeafCheckProgress struct {
	NextTile int64
	Finished int64 // Unix time at which the last pass ended
}

// LeafCheckProgress returns the value last stored by SetLeafCheckProgress, or the zero value.
func (s *Store) LeafCheckProgress() (progress LeafCheckProgress, _ error) {
	value, err := s.db.get(recheckKey)
	if err != nil || value == nil {
		return progress, err
	}
	if _, err := binary.Decode(value, binary.BigEndian, &progress); err != nil {
		return progress, damaged("the position of its check is truncated")
	}
	return progress, nil
}

// SetLeafCheckProgress stores the progress. It becomes durable with the next flush.
func (s *Store) SetLeafCheckProgress(progress LeafCheckProgress) error {
	if err := s.db.open(); err != nil {
		return err
	}
	value, _ := binary.Append(nil, binary.BigEndian, progress) // fails only for a type without a fixed size
	batch := s.db.db.NewBatch()
	put(batch, recheckKey, value)
	s.apply(batch)
	return nil
}

// The method apply commits a batch in the background. The store's next call waits for that commit.
func (s *Store) apply(batch *pebble.Batch) {
	s.db.start(func() error {
		defer batch.Close()
		return pebbledisk.WrapFileError(batch.Commit(pebble.NoSync))
	})
}

// Flush makes all commits durable.
func (s *Store) Flush() error {
	s.flushed = s.head.Size
	return s.db.flush()
}

// maxTail limits how many leaves an up-to-date auditor must replay after a crash. Replaying that many takes about a second. A
// lower limit would mean more flushes. Each flush causes a compaction, because the keys are random.
const maxTail = 16 << 10

// StartFlushIfDue starts a background flush if at least maxTail leaves have been committed since the last flush.
func (s *Store) StartFlushIfDue() error {
	if s.head.Size-s.flushed < maxTail {
		return nil
	}
	if err := s.db.open(); err != nil {
		return err
	}

	s.flushed = s.head.Size
	db := s.db.db
	s.db.start(func() error {
		_, err := db.AsyncFlush()
		return err
	})
	return nil
}

// CopyTo copies an open store to dir, which must not exist. Pebble's table files are hard-linked, not duplicated.
func (s *Store) CopyTo(dir string) error {
	if err := s.Flush(); err != nil {
		return err
	}
	return pebbledisk.WrapFileError(s.db.db.Checkpoint(dir))
}

// DeleteState deletes the state. Open then creates an empty one.
func (s *Store) DeleteState() error {
	// Flush first, because it is safe to close the database only if no write is waiting for disk space.
	if err := s.db.flush(); err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	_ = s.db.closeNow() // a damaged database may fail to close cleanly

	old := s.db
	*s = *New(old.fs, old.dir, old.budget)
	return pebbledisk.WrapFileError(old.fs.RemoveAll(old.dir))
}

// Close flushes and closes the store. If the disk is failing, Close returns the disk's error, and finishes in the background once
// the disk recovers.
func (s *Store) Close() error { return s.db.close() }
