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

// keyHistory has a historyRow. Backups leave it out, and a restore writes a new one.
const keyHistory = "history"

// historyRow tells a store from the company's other stores, so that its backups do not displace theirs.
type historyRow struct {
	ID    string    `json:"id"`             // random
	Began time.Time `json:"began,omitzero"` // zero in a store that an earlier release has created
}

// History returns the history of an open connector's store. A store of an earlier release gets one at the first call.
func History(ctx context.Context, rows storage.Rows) (lastbackup.History, error) {
	return ensureHistory(ctx, rows, time.Time{})
}

// ensureHistory writes only if the store has no history, so it works on a full disk or a read-only database.
func ensureHistory(ctx context.Context, rows storage.Rows, began time.Time) (lastbackup.History, error) {
	var row historyRow
	err := rows.View(ctx, row.read)
	if errors.Is(err, storage.ErrNotFound) {
		err = rows.Update(ctx, func(t storage.Tx) error {
			if err := t.Lock(keyFormat); err != nil {
				return err
			}
			if _, err := t.Get(keyFormat); err != nil { // a store that has lost its data must stay empty for the restore
				return err
			}
			if err := row.read(t); !errors.Is(err, storage.ErrNotFound) { // another connector came first
				return err
			}
			return row.begin(t, began)
		})
	}
	if err != nil {
		return lastbackup.History{}, err
	}
	return lastbackup.NewHistory(row.ID, row.Began), nil
}

func (h *historyRow) read(r storage.Reader) error {
	value, err := r.Get(keyHistory)
	if err != nil {
		return err
	}
	return json.Unmarshal(value, h)
}

// begin makes h a new history, and stores it.
func (h *historyRow) begin(t storage.Tx, began time.Time) error {
	*h = historyRow{ID: rand.Text(), Began: began.UTC()}
	value, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return t.Put(keyHistory, value)
}
