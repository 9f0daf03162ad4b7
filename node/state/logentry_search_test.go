package state

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// LogEntriesAfter returns the first entries after a given time, up to a limit, and the total number of entries after that time.
func TestLogCanBeSearchedByTime(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	empty := openMem(t, vfs.NewMem())
	defer empty.Close()
	if entries, count, err := empty.LogEntriesAfter(0, 10); len(entries) != 0 || count != 0 || err != nil {
		t.Errorf("empty journal: got count %d, %v, want no entries", count, err)
	}

	// Write five entries, a minute apart.
	first := fx.store.NextLogPosition()
	var times []registry.Millis
	for range 5 {
		fx.now = fx.now.Add(time.Minute)
		fx.createPassport()
		times = append(times, fx.store.LastLogEntryTime())
	}

	// Query from 1 ms before each entry, with a limit of 2. The count includes the entries beyond the limit.
	for i, at := range times {
		entries, count, err := fx.store.LogEntriesAfter(at-1, 2)
		switch {
		case err != nil:
			t.Errorf("from entry %d on: unexpected error: %v", i, err)
		case count != uint64(len(times)-i):
			t.Errorf("from entry %d on: count = %v, want %v", i, count, uint64(len(times)-i))
		case entries[0].Position != first+uint64(i):
			t.Errorf("from entry %d on: entries[0].Position = %v, want %v", i, entries[0].Position, first+uint64(i))
		case len(entries) != min(2, len(times)-i):
			t.Errorf("from entry %d on: len(entries) = %v, want %v", i, len(entries), min(2, len(times)-i))
		}
	}

	if _, count, err := fx.store.LogEntriesAfter(times[4], 10); count != 0 || err != nil {
		t.Errorf("after the last entry: got count %d, %v, want 0", count, err)
	}
}
