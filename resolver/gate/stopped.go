package gate

import (
	"maps"
	"time"
)

// cleanStop is what a gate leaves in the store when it stops in good order. It takes that back at its next start.
//
// The row alone excuses no journal after the store has gone back: the gate may have run again in the lost time. Only a
// sibling that has watched the store until the loss knows that it has not.
type cleanStop struct {
	Time int64 // of its last note
	Size int64 // of its journal
}

// noteStop notes whether the gate with a journal has stopped. It drops stops that are over a day old.
func (t *rows) noteStop(journal string, now time.Time, size int64, stopped bool) {
	all := map[string]cleanStop{}
	t.get(keyStopped, &all)
	if _, noted := all[journal]; !noted && !stopped {
		return
	}
	maps.DeleteFunc(all, func(id string, s cleanStop) bool { return id == journal || now.Sub(time.Unix(s.Time, 0)) > day })
	if stopped {
		all[journal] = cleanStop{now.Unix(), size}
	}
	t.put(keyStopped, all)
}

// stoppedGates returns the sizes of the journals whose gates have stopped in good order.
func (t *rows) stoppedGates() map[string]int64 {
	var all map[string]cleanStop
	t.get(keyStopped, &all)
	sizes := map[string]int64{}
	for id, s := range all {
		var noted int64
		t.get(journals+id, &noted)
		if noted == s.Time { // an earlier release starts without taking the stop back
			sizes[id] = s.Size
		}
	}
	return sizes
}

// hasAllOf reports whether a store that has gone back lacks nothing of a sibling's journal: the sibling was stopped at the
// last comparison before the loss, and the store has its journal to the end. The caller has the turn.
func (gd *guard) hasAllOf(t *rows, journal string) bool {
	size, stopped := gd.stopped[journal]
	var offset int64
	return stopped && t.get(reached+journal, &offset) && offset >= size
}
