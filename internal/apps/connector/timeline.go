package connector

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// keyTimeline is the key of the timelineRow. Backups omit it, and a restore writes a new one.
const keyTimeline = "history"

// timelineRow distinguishes a store from the company's other stores, so that its backups do not expire theirs.
type timelineRow struct {
	ID    string    `json:"id"`             // random
	Began time.Time `json:"began,omitzero"` // zero in a store that an earlier release has created
}

// Timeline returns the timeline of an open connector's store. For a store from an earlier release, the first call
// creates it.
func Timeline(ctx context.Context, rows storage.Rows) (lastbackup.Timeline, error) {
	return ensureTimeline(ctx, rows, time.Time{})
}

// ensureTimeline writes only if the store has no timeline, so it works on a full disk or a read-only database.
func ensureTimeline(ctx context.Context, rows storage.Rows, began time.Time) (lastbackup.Timeline, error) {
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
			return row.begin(t, began)
		})
	}
	if err != nil {
		return lastbackup.Timeline{}, err
	}
	return lastbackup.NewTimeline(row.ID, row.Began), nil
}

func (row *timelineRow) read(r storage.Reader) error {
	value, err := r.Get(keyTimeline)
	if err != nil {
		return err
	}
	return json.Unmarshal(value, row)
}

// begin makes row a new timeline, and stores it.
func (row *timelineRow) begin(t storage.Tx, began time.Time) error {
	*row = timelineRow{ID: rand.Text(), Began: began.UTC()}
	value, err := json.Marshal(row)
	if err != nil {
		return err
	}
	return t.Put(keyTimeline, value)
}
