package rollback

import (
	"context"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
	_ "github.com/dcann/dcann/internal/testkit" // skips fsync
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeWith returns a new store with these rows.
func storeWith(t *testing.T, content map[string]any) rows.Store {
	db, err := boltdb.Open(filepath.Join(t.TempDir(), "gate.db"))
	check(t, err)
	t.Cleanup(func() { check(t, db.Close()) })

	store := rows.NewStore(db)
	check(t, store.Update(t.Context(), rows.KeyGate, func(txn *rows.Txn) error {
		for key, row := range content {
			txn.Put(key, row)
		}
		return nil
	}))
	return store
}

func TestMarkerFileDetectsWrongStore(t *testing.T) {
	const written = 100_000_000 // Unix time 100, in microseconds
	marker := LastRunMarker{store: "own", LastWrite: written}

	for name, test := range map[string]struct {
		marker LastRunMarker
		store  rows.StoreInfo
		wrong  bool
	}{
		"the same store":            {marker, rows.StoreInfo{ID: "own"}, false},
		"another store":             {marker, rows.StoreInfo{ID: "other"}, true},
		"nothing was written":       {LastRunMarker{store: "own"}, rows.StoreInfo{ID: "other"}, false},
		"an unknown time":           {LastRunMarker{store: "own", LastWrite: UnknownLastWriteTime}, rows.StoreInfo{ID: "other"}, true},
		"restored after the write":  {marker, rows.StoreInfo{ID: "other", Restored: 100}, false},
		"restored before the write": {marker, rows.StoreInfo{ID: "other", Restored: 99}, true},
		"migrated with the write":   {marker, rows.StoreInfo{ID: "other", Migrated: written}, false},
		"migrated without it":       {marker, rows.StoreInfo{ID: "other", Migrated: written - 1, Restored: 200}, true},
		"no file, an empty store":   {LastRunMarker{LastWrite: UnknownLastWriteTime}, rows.StoreInfo{}, true},
		"no file, a used store":     {LastRunMarker{LastWrite: UnknownLastWriteTime}, rows.StoreInfo{Secret: []byte("used")}, false},
	} {
		if got := test.marker.IsDataMissingFrom(test.store); got != test.wrong {
			t.Errorf("%s: DataMissingFrom is %t, want %t", name, got, test.wrong)
		}
	}
}

func TestOverlappingDataLossPeriodsAreMerged(t *testing.T) {
	for from, want := range map[int64][][2]int64{
		41: {{10, 20}, {30, 40}, {41, 50}},
		40: {{10, 20}, {30, 50}},
		25: {{10, 20}, {25, 50}},
		15: {{10, 50}},
	} {
		history := LossHistory{Lost: [][2]int64{{10, 20}, {30, 40}}}
		history.AddDataLossPeriod(from, 50)
		if !slices.Equal(history.Lost, want) {
			t.Errorf("with a loss from %d to 50: got %v, want %v", from, history.Lost, want)
		}
	}
}

// A gate starts on a store that it shares with another gate. The starting gate's marker file has the stamp 5.
func TestRollbackPausesGrantsWhileJournalIsMissing(t *testing.T) {
	now := time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		stamp     int64
		otherIdle time.Duration // the age of the other gate's heartbeat
		// The map "stopped" holds the size of the other gate's journal when that gate stopped. The store has the first 100 bytes.
		stopped      map[string]int64
		lost, paused bool
	}{
		"no loss":                     {stamp: 5},
		"the marker file lags":        {stamp: 6},
		"the other gate ran":          {stamp: 4, otherIdle: time.Hour, lost: true, paused: true},
		"it has retired":              {stamp: 4, otherIdle: time.Hour + time.Second, lost: true},
		"it has stopped cleanly":      {stamp: 4, stopped: map[string]int64{"other": 100}, lost: true},
		"its last entry is lost, too": {stamp: 4, stopped: map[string]int64{"other": 101}, lost: true, paused: true},
	} {
		t.Run(name, func(t *testing.T) {
			log := slog.New(slog.DiscardHandler)
			own, err := journal.Open(filepath.Join(t.TempDir(), "revocations"), log)
			check(t, err)
			storeRow := rows.StoreInfo{ID: "store"}
			store := storeWith(t, map[string]any{
				rows.KeyGate:                       storeRow,
				stampKey(own.ID(), guardSlot):      test.stamp,
				rows.PrefixHeartbeat + own.ID():    now.Unix(),
				rows.PrefixHeartbeat + "other":     now.Add(-test.otherIdle).Unix(),
				rows.PrefixJournalOffset + "other": 100,
			})

			noEntries := func(context.Context, rows.Store, io.Reader, map[string]bool) (int, error) { return 0, nil }
			options := Options{Replay: noEntries, Now: func() time.Time { return now }, Log: log}
			guard, err := NewGuard(t.Context(), store, options, own, storeRow, LastRunMarker{store: "store", stamps: []int64{5}})
			check(t, err)
			defer func() { check(t, guard.CloseFiles()) }()
			guard.stopped = test.stopped

			_, err = guard.Check(t.Context())
			check(t, err)
			if got := guard.RestoreState(); (got.restored != 0) != test.lost || (got.paused != 0) != test.paused {
				t.Errorf("got %+v, want a rollback: %t, and a pause: %t", got, test.lost, test.paused)
			}
		})
	}
}
