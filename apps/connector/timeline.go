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

// timelineRow distinguishes a store from the company's other stores, so that its backups do not expire theirs.
type timelineRow struct {
	ID string `json:"id"` // random

	// BackedUp is the time of the last backup. A later backup shows that the store was rolled back.
	BackedUp time.Time `json:"backedUp,omitzero"`

	// Credible replaces BackedUp while that is in the far future. BackedUp stays, because the present clock may be the wrong one.
	Credible time.Time `json:"credible,omitzero"`
}

// Timeline returns the timeline of an open connector's store, and creates it if there is none. It writes nothing otherwise, so it
// works on a full disk or a read-only database.
func Timeline(ctx context.Context, rows storage.Rows) (lastbackup.Timeline, error) {
	var row timelineRow
	err := rows.View(ctx, row.read)
	if errors.Is(err, storage.ErrNotFound) {
		err = rows.Update(ctx, func(t storage.Tx) error {
			if err := t.Lock(keyFormat); err != nil {
				return err
			}
			if _, err := t.Get(keyFormat); err != nil { // a store that has lost its data must stay empty for the restore
				return err
			}
			if err := row.read(t); !errors.Is(err, storage.ErrNotFound) { // another connector created it first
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

// NoteBackup records a backup at t, unless the store knows a later one. It returns the timeline, and the time of its last backup.
func NoteBackup(ctx context.Context, rows storage.Rows, t time.Time) (lastbackup.Timeline, time.Time, error) {
	timeline, err := Timeline(ctx, rows)
	if err != nil {
		return timeline, time.Time{}, err
	}

	var row timelineRow
	if err := rows.View(ctx, row.read); err != nil || !row.note(t) {
		return timeline, row.lastBackup(), err
	}

	err = rows.Update(ctx, func(tx storage.Tx) error {
		if err := tx.Lock(keyFormat); err != nil {
			return err
		}
		if err := row.read(tx); err != nil || !row.note(t) {
			return err
		}
		return storage.PutJSON(tx, keyTimeline, row)
	})
	return timeline, row.lastBackup(), err
}

// note adds a backup at t, which may be zero, and reports whether that has changed the row.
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

// inFarFuture allows for a clock that is set to the wrong time zone.
func inFarFuture(t time.Time) bool { return time.Until(t) > 24*time.Hour }

func (row *timelineRow) read(r storage.Reader) error {
	value, err := r.Get(keyTimeline)
	if err != nil {
		return err
	}
	*row = timelineRow{}
	return json.Unmarshal(value, row)
}

// begin makes row a new timeline, and stores it.
func (row *timelineRow) begin(t storage.Tx) error {
	*row = timelineRow{ID: rand.Text()}
	return storage.PutJSON(t, keyTimeline, row)
}
