// Package auditstore keeps an auditor's state for one log in Pebble: what the rules know of each subject, the hashes of the
// map's buckets, and the upper tiles of the log. The state is a cache. Package auditor can rebuild it from its file of leaves,
// and does so after any error of the kind ErrDamaged.
//
// As in a node, only the top of the map is in memory, at about 7 bytes for each subject (merkle.Map). Each update reads the
// buckets that it changes, and checks them against that top.
//
// Start reading at update.go. rows.go has the format.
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

// Head says which leaves the state covers. It is zero for an empty state.
type Head struct {
	audit.Position
	LogRoot merkle.Hash
	Purpose [32]byte // chosen by the caller, to recognise a state that it has built for one job

	// The store maintains these.
	Subjects int64
	mapRoot  merkle.Hash
}

// Store is the state of one log. It is not safe for concurrent use.
type Store struct {
	db      *database
	head    Head
	top     merkle.Map // set by LoadMap
	flushed int64      // the head's size at the last flush that the store has asked for
}

// New returns the store in dir. It does no I/O.
func New(on vfs.FS, dir string, budget *Budget) *Store {
	return &Store{db: newDatabase(on, dir, budget)}
}

// Open opens or creates the store, and reads its head. It may be called again.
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

// LoadMap reads the top of the map, which Begin needs. It reads one short row for about eleven subjects.
func (s *Store) LoadMap(ctx context.Context) error {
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

// Head returns the head after the last commit.
func (s *Store) Head() Head { return s.head }

// Tile implements merkle.Tiles for the levels above 0.
func (s *Store) Tile(t merkle.Tile) ([]byte, error) {
	hashes, err := s.db.get(tileKey(t.Level, t.Index))
	if err == nil && len(hashes) < t.Width*len(merkle.Hash{}) {
		return nil, damaged("it lacks hashes of %s", t.Path())
	}
	return hashes, err
}

// Recheck is the position of the pass that checks the file of leaves.
type Recheck struct {
	NextTile int64
	Finished int64 // Unix time at which the last pass ended
}

// Recheck returns the last position that was set.
func (s *Store) Recheck() (r Recheck, _ error) {
	value, err := s.db.get(recheckKey)
	if err != nil || value == nil {
		return r, err
	}
	if _, err := binary.Decode(value, binary.BigEndian, &r); err != nil {
		return r, damaged("the position of its check is truncated")
	}
	return r, nil
}

// SetRecheck stores the position. It becomes durable with the next flush.
func (s *Store) SetRecheck(r Recheck) error {
	if err := s.db.open(); err != nil {
		return err
	}
	value, _ := binary.Append(nil, binary.BigEndian, r) // fails only for a type without a fixed size
	batch := s.db.db.NewBatch()
	put(batch, recheckKey, value)
	s.apply(batch)
	return nil
}

// apply commits a batch in the background. The store's next call waits for it.
func (s *Store) apply(batch *pebble.Batch) {
	s.db.start(func() error {
		defer batch.Close()
		return pebbledisk.PlainError(batch.Commit(pebble.NoSync))
	})
}

// Flush makes all commits durable.
func (s *Store) Flush() error {
	s.flushed = s.head.Size
	return s.db.flush()
}

// maxTail is how many leaves an auditor that has caught up must replay after a crash, at most. That takes about a second.
// Fewer would mean more flushes, and each of them causes a compaction of random keys.
const maxTail = 16 << 10

// LimitTail starts a flush if a crash would lose more than maxTail leaves.
func (s *Store) LimitTail() error {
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

// CopyTo copies an open store to dir, which must not exist. The copy shares the tables through hard links.
func (s *Store) CopyTo(dir string) error {
	if err := s.Flush(); err != nil {
		return err
	}
	return pebbledisk.PlainError(s.db.db.Checkpoint(dir))
}

// Discard deletes the state. Open then creates an empty one.
func (s *Store) Discard() error {
	// Closing is safe only while no write waits for space.
	if err := s.db.flush(); err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	_ = s.db.closeNow() // a damaged database may fail to close cleanly

	old := s.db
	*s = *New(old.fs, old.dir, old.budget)
	return pebbledisk.PlainError(old.fs.RemoveAll(old.dir))
}

// Close flushes and closes the store. If the disk fails, Close returns its error, and finishes when the disk works again.
func (s *Store) Close() error { return s.db.close() }
