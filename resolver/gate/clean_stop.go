package gate

import (
	"maps"
	"time"
)

// After a rollback of the store, grants stay paused until every gate that was running has replayed its journal
// (rollback.go). This file records clean shutdowns, so that nobody waits for the journal of a gate that was not running.

// cleanStop is what a gate records in the store when it shuts down cleanly. It deletes the record at its next start.
//
// After a rollback this record alone proves nothing, because the gate may have run again in the lost time span. Only another
// gate that watched the store until the loss knows that it did not.
type cleanStop struct {
	Time int64 // of the gate's last heartbeat
	Size int64 // of its journal
}

// recordStop records whether the gate with this journal has stopped. It also drops records that are over a day old.
func (t *txn) recordStop(journal string, now time.Time, size int64, stopped bool) {
	all := map[string]cleanStop{}
	t.get(keyStopped, &all)
	if _, recorded := all[journal]; !recorded && !stopped {
		return
	}

	maps.DeleteFunc(all, func(id string, s cleanStop) bool { return id == journal || now.Sub(time.Unix(s.Time, 0)) > day })
	if stopped {
		all[journal] = cleanStop{now.Unix(), size}
	}
	t.put(keyStopped, all)
}

// stoppedGates returns the sizes of the journals whose gates have shut down cleanly, by journal id.
func (t *txn) stoppedGates() map[string]int64 {
	var all map[string]cleanStop
	t.get(keyStopped, &all)

	sizes := map[string]int64{}
	for id, s := range all {
		var recorded int64
		t.get(prefixHeartbeat+id, &recorded)
		if recorded == s.Time { // a later heartbeat means that an earlier release started, which does not delete the record
			sizes[id] = s.Size
		}
	}
	return sizes
}

// hasWholeJournal reports whether a rolled-back store has every entry of another gate's journal. That is so if the gate was
// stopped at the last verification before the loss, and the store has its journal to the end. The caller holds checkLock.
func (gd *rollbackGuard) hasWholeJournal(t *txn, journal string) bool {
	size, stopped := gd.stopped[journal]
	var offset int64
	return stopped && t.get(prefixJournalOffset+journal, &offset) && offset >= size
}
