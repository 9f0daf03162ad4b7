package state

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

func TestJournalAfterATime(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	empty := openMem(t, vfs.NewMem())
	defer empty.Close()
	if entries, count, err := empty.JournalAfter(0, 10); len(entries) != 0 || count != 0 || err != nil {
		t.Errorf("an empty journal has %d entries after a time, %v", count, err)
	}
	first := w.s.NextPosition()
	var times []registry.Millis
	for range 5 {
		w.now = w.now.Add(time.Minute)
		w.create()
		times = append(times, w.s.LastTime())
	}
	for i, at := range times {
		entries, count, err := w.s.JournalAfter(at-1, 2)
		if err != nil || count != uint64(len(times)-i) || entries[0].Position != first+uint64(i) || len(entries) != min(2, len(times)-i) {
			t.Errorf("from entry %d on: %d entries, listed %+v, %v", i, count, entries, err)
		}
	}
	if _, count, err := w.s.JournalAfter(times[4], 10); count != 0 || err != nil {
		t.Errorf("after the last entry: %d entries, %v", count, err)
	}
}
