package changes

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/internal/plumbing/newer"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
)

// Store keeps the facts of the last answers in a file, which one process at a time can use.
type Store struct{ db *bolt.DB }

// The one bucket has the facts of each identifier as JSON, and the version of the format.
var (
	bucket     = []byte("dcann-watch")
	versionKey = []byte("v")
)

const version = 1

// Open opens the file at path, or makes it.
func Open(path string) (*Store, error) {
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Millisecond})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("another dcann is using %s", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be opened as the state of dcann watch: %w", path, err)
	}

	err = db.Update(func(tx *bolt.Tx) error {
		if b := tx.Bucket(bucket); b != nil {
			stored, _ := strconv.Atoi(string(b.Get(versionKey)))
			return newer.Check(path, stored, version)
		}
		if other, _ := tx.Cursor().First(); other != nil {
			return fmt.Errorf("%s is not a state file of dcann watch", path)
		}
		b, err := tx.CreateBucket(bucket)
		if err != nil {
			return err
		}
		return b.Put(versionKey, []byte(strconv.Itoa(version)))
	})
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return &Store{db}, nil
}

// Close closes the file.
func (s *Store) Close() error { return s.db.Close() }

// Seen is an answer for an identifier.
type Seen struct {
	ID    registry.ID
	Facts Facts
}

// Update compares answers with the last ones. It calls tell with the index of each that is the first for its
// identifier, or has changes. The answers are kept only after tell has succeeded for all. So after a crash a change may
// be told again, and none is lost.
func (s *Store) Update(answers []Seen, tell func(i int, first bool, changes []Change) error) error {
	tx, err := s.db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // it fails only after Commit

	b := tx.Bucket(bucket)
	written := false
	for i, seen := range answers {
		var was Facts
		if text := b.Get([]byte(seen.ID)); text != nil && json.Unmarshal(text, &was) != nil {
			return fmt.Errorf("the state file %s is damaged: delete it to start again; "+
				"changes made before the next lookup will not be reported",
				s.db.Path())
		}

		changes, keep := Compare(was, seen.Facts)
		if was == nil || changes != nil {
			if err := tell(i, was == nil, changes); err != nil {
				return err
			}
		}

		if maps.Equal(was, keep) {
			continue
		}
		text, err := json.Marshal(keep)
		if err != nil {
			return err
		}
		if err := b.Put([]byte(seen.ID), text); err != nil {
			return err
		}
		written = true
	}

	if !written {
		return nil
	}
	return tx.Commit()
}
