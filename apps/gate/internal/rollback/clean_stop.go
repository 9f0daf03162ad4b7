package rollback

import (
	"maps"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// Several gates can share one store, and each gate also writes its revocations to its own journal file. If the store loses
// commits (a rollback), grants stay paused until every gate that was running has replayed its journal (rollback.go).
//
// This file records clean shutdowns, so that grants need not wait for the journal of a gate that was not running.

// cleanStop is what a gate records in the store when it shuts down cleanly. The gate deletes the record at its next start.
//
// After a rollback, a record in the store proves nothing. The stopped gate may have restarted and deleted the record, and the
// rollback may have undone the deletion. A running gate therefore trusts only the records in Guard.stopped, which were read
// during the last verification before the rollback.
type cleanStop struct {
	Time int64 // Unix time of the gate's last heartbeat in the store
	Size int64 // size of the gate's journal, in bytes
}

// recordStop records whether the gate with this journal has stopped. It also drops records that are over a day old.
func recordStop(t *rows.Txn, journal string, now time.Time, size int64, stopped bool) {
	all := map[string]cleanStop{}
	t.Get(rows.KeyStopped, &all)
	if _, recorded := all[journal]; !recorded && !stopped {
		return
	}

	maps.DeleteFunc(all, func(id string, s cleanStop) bool {
		return id == journal || now.Sub(time.Unix(s.Time, 0)) > 24*time.Hour
	})
	if stopped {
		all[journal] = cleanStop{now.Unix(), size}
	}
	t.Put(rows.KeyStopped, all)
}

// stoppedGates returns the sizes of the journals whose gates have shut down cleanly, by journal id.
func stoppedGates(t *rows.Txn) map[string]int64 {
	var all map[string]cleanStop
	t.Get(rows.KeyStopped, &all)

	sizes := map[string]int64{}
	for id, s := range all {
		sizes[id] = s.Size
	}
	return sizes
}

// hasWholeJournal reports whether a rolled-back store contains every entry of another gate's journal. Two conditions must hold.
// The other gate had stopped by the last verification before the rollback, and the offset saved in the store is at the end of
// that gate's journal. The caller holds checkLock.
func (gd *Guard) hasWholeJournal(t *rows.Txn, journal string) bool {
	size, stopped := gd.stopped[journal]
	var offset int64
	return stopped && t.Get(rows.PrefixJournalOffset+journal, &offset) && offset >= size
}
