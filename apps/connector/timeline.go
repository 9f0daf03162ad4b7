package connector

import (
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// keyTimeline is the key of the timelineRow. Backups omit it, and a restore writes a new one.
const keyTimeline = "history"

// timelineRow identifies the store's timeline. The ID distinguishes this store's backups from those of the company's other
// stores, so that pruning old backups does not delete another store's backups.
type timelineRow struct {
	ID string `json:"id"` // random

	// BackedUp is the time of the last backup. If a newer backup of this timeline exists, the store was rolled back.
	BackedUp time.Time `json:"backedUp,omitzero"`

	// Credible is the latest backup time that was at most a day ahead of the clock. While BackedUp is further ahead than that,
	// the connector uses Credible instead. BackedUp is not overwritten, because it may be correct and the current clock may be
	// wrong.
	Credible time.Time `json:"credible,omitzero"`
}

// LoadOrCreateTimeline returns the timeline of an open connector's store, and creates one if there is none. If the timeline
// exists, nothing is written, so the call works on a full disk or a read-only database.
func LoadOrCreateTimeline(ctx context.Context, store storage.Rows) (lastbackup.Timeline, error) {
	var row timelineRow
	err := store.View(ctx, row.read)
	if errors.Is(err, storage.ErrNotFound) {
		err = store.Update(ctx, func(t storage.Tx) error {
			if err := t.Lock(keyFormat); err != nil {
				return err
			}
			// A store without the keyFormat row may have lost its data. Leave such a store empty, so that it can be restored.
			if _, err := t.Get(keyFormat); err != nil {
				return err
			}
			if err := row.read(t); !errors.Is(err, storage.ErrNotFound) { // another connector may have created the timeline first
				return err
			}
			return row.begin(t)
		})
	}
	if err != nil {
		return lastbackup.Timeline{}, err
	}
	return lastbackup.NewTimeline(row.ID), nil
}

// SetLastBackupTime stores backupTime as the time of the last backup, unless a later time is already stored. It returns the
// store's timeline and the time of its last backup.
func SetLastBackupTime(ctx context.Context, store storage.Rows, backupTime time.Time) (lastbackup.Timeline, time.Time, error) {
	timeline, err := LoadOrCreateTimeline(ctx, store)
	if err != nil {
		return timeline, time.Time{}, err
	}

	var row timelineRow
	if err := store.View(ctx, row.read); err != nil || !row.note(backupTime) {
		return timeline, row.lastBackup(), err
	}

	err = store.Update(ctx, func(tx storage.Tx) error {
		if err := tx.Lock(keyFormat); err != nil {
			return err
		}
		if err := row.read(tx); err != nil || !row.note(backupTime) {
			return err
		}
		return storage.PutJSON(tx, keyTimeline, row)
	})
	return timeline, row.lastBackup(), err
}

// The method note records a backup taken at t, and reports whether the row changed. A zero t changes nothing.
func (row *timelineRow) note(t time.Time) bool {
	before := *row
	if t.After(row.BackedUp) {
		row.BackedUp = t
	}
	if !t.IsZero() && !inFarFuture(t) && (t.After(row.Credible) || inFarFuture(row.Credible)) {
		row.Credible = t
	}
	return *row != before
}

func (row *timelineRow) lastBackup() time.Time {
	if inFarFuture(row.BackedUp) {
		return row.Credible
	}
	return row.BackedUp
}

// inFarFuture reports whether t is over a day ahead. The margin tolerates a clock that is set to the wrong time zone.
func inFarFuture(t time.Time) bool { return time.Until(t) > 24*time.Hour }

func (row *timelineRow) read(r storage.Reader) error {
	value, err := r.Get(keyTimeline)
	if err != nil {
		return err
	}
	*row = timelineRow{}
	return json.Unmarshal(value, row)
}

func (row *timelineRow) begin(t storage.Tx) error {
	*row = timelineRow{ID: rand.Text()}
	return storage.PutJSON(t, keyTimeline, row)
}
