package recorddiff

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
)

// Store keeps the facts of each identifier's last lookup result in a file. Only one process at a time can open the file.
type Store struct{ db *bolt.DB }

// The file has a single bucket, which maps each identifier to its facts as JSON. The bucket also holds the format version, under
// versionKey.
var (
	bucket     = []byte("dcann-watch")
	versionKey = []byte("v")
)

const version = 1

// Open opens the state file at path, creating it if needed.
func Open(path string) (*Store, error) { return open(path, time.Millisecond) }

// The function open is like Open, but waits for up to the given duration if another process has locked the file.
func open(path string, wait time.Duration) (*Store, error) {
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: wait})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("another dcann is using %s", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be opened as the state of dcann watch: %w", path, err)
	}

	if err := checkFormat(db); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return &Store{db}, nil
}

// checkFormat fails if the file is not a state file, or if it has a newer format version. If the file is empty, checkFormat
// initialises it. It never writes to a file that is not empty.
func checkFormat(db *bolt.DB) error {
	tx, err := db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // fails only after Commit

	if b := tx.Bucket(bucket); b != nil {
		stored, _ := strconv.Atoi(string(b.Get(versionKey)))
		return formatversion.Check(db.Path(), stored, version)
	}
	if other, _ := tx.Cursor().First(); other != nil {
		return fmt.Errorf("%s is not a state file of dcann watch", db.Path())
	}

	b, err := tx.CreateBucket(bucket)
	if err != nil {
		return err
	}
	if err := b.Put(versionKey, []byte(strconv.Itoa(version))); err != nil {
		return err
	}
	return tx.Commit()
}

// read returns the stored facts of an identifier, or nil.
func read(tx *bolt.Tx, id registry.ID) (facts Facts, _ error) {
	text := tx.Bucket(bucket).Get([]byte(id))
	if text != nil && json.Unmarshal(text, &facts) != nil {
		return nil, fmt.Errorf("the state file %s is damaged: delete it to start again; "+
			"changes made before the next lookup will not be reported", tx.DB().Path())
	}
	return facts, nil
}

func (s *Store) Close() error { return s.db.Close() }

// Observation is the latest lookup result for one identifier.
type Observation struct {
	ID    registry.ID
	Facts Facts

	// Shared is the identifier's last result in SharedResultsFile, which outlives edits of the list. It is nil if there is none.
	Shared Facts
}

// ReportAndSave compares new results with the stored ones, and calls the "report" function for each result. That function
// receives the result's index, a flag that marks the identifier's first result, and the changes. The results are stored only
// after all those calls have succeeded. After a crash, a change may therefore be reported twice, but is never lost.
func (s *Store) ReportAndSave(observations []Observation, report func(i int, isFirst bool, changes []Change) error) error {
	tx, err := s.db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // fails only after Commit

	b := tx.Bucket(bucket)
	written := false
	for i, seen := range observations {
		was, err := read(tx, seen.ID)
		if err != nil {
			return err
		}

		changes, keep := seen.since(was)
		isFirst := was == nil && seen.Shared == nil
		if err := report(i, isFirst, changes); err != nil {
			return err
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
