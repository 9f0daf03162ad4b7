package clerkpage

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// A note records one decision of a clerk. An empty verdict withdraws the previous decision.
type note struct {
	accreditation.Decision
	Head    registry.OpID `json:"head"`
	At      time.Time     `json:"at"`
	Uses    []string      `json:"uses,omitempty"`   // the uses that awaited approval
	Contact string        `json:"contact,omitzero"` // from the applicant's domain file
	Saved   time.Time     `json:"saved,omitzero"`   // when the note was first downloaded for signing
}

// appliesTo reports whether the note was written for e's current application, that is, for the same head and status.
func (n note) appliesTo(e *accreditation.Entry) bool {
	return n.Head == e.Head && n.Accreditation == e.Accreditation
}

// matchesIdentityOf reports whether the note was written for the name, LEI, jurisdiction, roles and domain that e has.
func (n note) matchesIdentityOf(e *accreditation.Entry) bool {
	op, err := registry.ReplayOperation([]byte(n.Operation))
	if err != nil || op.Record == nil {
		return true // a damaged note must not silence an alarm
	}
	identity := registry.Record{Name: e.Name, LEI: e.LEI, Jurisdiction: e.Jurisdiction, Roles: e.Roles, Domain: e.Domain}
	return op.Record.SameIdentity(&identity)
}

// notes is the database of all notes. Its only bucket maps an organisation's identifier to a JSON array of notes, newest first.
type notes struct{ db *bolt.DB }

var bucket = []byte("notes-1")

func openNotes(path string) (notes, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Second})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return notes{}, fmt.Errorf("another dcann org desk is using %s", path)
	} else if err != nil {
		return notes{}, fmt.Errorf("open %s: %w", path, err)
	}

	err = db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	})
	err = errors.Join(err, durable.SyncDir(filepath.Dir(path)))
	if err != nil {
		return notes{}, errors.Join(err, db.Close())
	}
	return notes{db}, nil
}

func notesIn(tx *bolt.Tx, id registry.ID) (all []note, _ error) {
	if row := tx.Bucket(bucket).Get([]byte(id)); row != nil {
		if err := json.Unmarshal(row, &all); err != nil {
			return nil, fmt.Errorf("cannot read the notes on %s: %w", id, err)
		}
	}
	return all, nil
}

// The method fill loads each row's notes.
func (s notes) fill(rows ...*row) error {
	return s.db.View(func(tx *bolt.Tx) error {
		for _, r := range rows {
			all, err := notesIn(tx, r.ID)
			if err != nil {
				return err
			}
			r.setNotes(all)
		}
		return nil
	})
}

// The method "each" calls f for every organisation that has notes.
func (s notes) each(f func(registry.ID, []note)) error {
	return s.db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(bucket).ForEach(func(key, _ []byte) error {
			all, err := notesIn(tx, registry.ID(key))
			if err == nil {
				f(registry.ID(key), all)
			}
			return err
		})
	})
}

var errNewerNote = errors.New("another decision on this application was saved at the same time")

// The method add stores a note, and returns when the note is on disk. The argument "known" is the number of notes that the caller
// has seen for the organisation. If the database has a different number, the error is errNewerNote.
func (s notes) add(id registry.ID, n note, known int) error {
	return s.db.Update(func(tx *bolt.Tx) error {
		earlier, err := notesIn(tx, id)
		if err != nil {
			return err
		}
		if len(earlier) != known {
			return errNewerNote
		}
		return putNotes(tx, id, append([]note{n}, earlier...))
	})
}

// markSaved records that the newest note of each row was downloaded in a decision file.
func (s notes) markSaved(rows []*row, at time.Time) error {
	return s.db.Update(func(tx *bolt.Tx) error {
		for _, r := range rows {
			all, err := notesIn(tx, r.ID)
			if err != nil {
				return err
			}
			// Count from the end instead of using all[0], because a clerk may have added a note since the row was read.
			all[len(all)-len(r.Notes)].Saved = at
			if err := putNotes(tx, r.ID, all); err != nil {
				return err
			}
		}
		return nil
	})
}

func putNotes(tx *bolt.Tx, id registry.ID, all []note) error {
	row, err := json.Marshal(all, jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return err
	}
	return tx.Bucket(bucket).Put([]byte(id), row)
}
