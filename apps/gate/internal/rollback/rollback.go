package rollback

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/vault"
)

// This file detects a rollback of the store and repairs it (DESIGN.md, "Rollbacks"). A rollback is a loss of committed writes, as
// after a failover or a restored disk snapshot. It could bring a revoked grant back.
//
// Detection uses stamps (stamps.go). A stamp is a counter in the store that each write raises, and that the gate also remembers.
// If the store has a lower stamp than the gate remembers, the store has lost writes.
//
// The repair uses the journal: each gate's own file of revocations and deletions, outside the store. The gate records the
// rollback in the store, and replays its journal. Several gates may share the store, so grants stay paused until every gate that
// was running has replayed its journal.
//
// The code treats a rollback like a restore from a backup. A field named "restored" holds the time of a restore or a rollback.

const (
	// heartbeatInterval is how often an idle gate writes to its store. The write proves that the gate is able to store a
	// revocation.
	heartbeatInterval = 10 * time.Second
	// JournalActivePeriod is how long a journal is considered in use after its gate's last heartbeat.
	JournalActivePeriod = time.Hour
	// maxLost limits the number of periods in LossHistory.Lost. If there are more, the two oldest are merged.
	maxLost = 16
	// showLost is how long holders are told about a time span in which writes were lost.
	showLost = 90 * 24 * time.Hour
	// unreadable is the placeholder ID in LossHistory.Waiting for a journal that could not be replayed completely.
	unreadable = "unreadable"
)

// LossHistory is the row that records what the store has lost through restores and rollbacks.
type LossHistory struct {
	// Lost lists the periods whose writes were lost, oldest first. Each is [from, to] in Unix seconds.
	Lost [][2]int64 `cbor:",omitempty"`
	// Waiting maps the ID of each journal that has not been replayed yet to the time of the restore.
	Waiting map[string]int64 `cbor:",omitempty"`

	// Incomplete is the time of the last restore from a backup for which a journal was missing.
	Incomplete int64 `cbor:",omitempty"`
}

// AddDataLossPeriod records a time span in which writes were lost, and merges it with any overlapping spans. The new span must
// end after all recorded spans.
func (r *LossHistory) AddDataLossPeriod(fromUnix, toUnix int64) {
	for last := len(r.Lost) - 1; last >= 0 && r.Lost[last][1] >= fromUnix; last-- {
		fromUnix = min(fromUnix, r.Lost[last][0])
		toUnix = max(toUnix, r.Lost[last][1])
		r.Lost = r.Lost[:last]
	}

	r.Lost = append(r.Lost, [2]int64{fromUnix, toUnix})
	if len(r.Lost) > maxLost {
		r.Lost[1][0] = r.Lost[0][0]
		r.Lost = r.Lost[1:]
	}
}

// FirstLossAfter finds the first restore or rollback after the given Unix time. It returns the start of the period whose writes
// were lost.
func (r LossHistory) FirstLossAfter(afterUnix int64) (lossStart int64, found bool) {
	for _, span := range r.Lost {
		if span[1] > afterUnix+1 { // add 1 because a span can end up to a second after its restore
			return span[0], true
		}
	}
	return 0, false
}

// ReadLossHistory returns the store's record of restores and rollbacks.
func ReadLossHistory(t *rows.Txn) (r LossHistory) {
	t.Get(rows.KeyRollbacks, &r)
	return r
}

// waitingSince returns the time of the latest restore that is still waiting for a journal to be replayed, or 0.
func (r LossHistory) waitingSince() (last int64) {
	for _, since := range r.Waiting {
		last = max(last, since)
	}
	return last
}

// TrashPurgeSuspendedSince returns the time of the latest restore or rollback after which some journal was not replayed, or 0 if
// there is none. That journal may record that a file was undeleted, while the store still has the file in its trash. The trash is
// therefore not purged until accounts.TrashRetention has passed since the returned time.
func (r LossHistory) TrashPurgeSuspendedSince() int64 { return max(r.waitingSince(), r.Incomplete) }

// DataLossPeriodsFor returns the recent spans in which the holder of the given folders may have lost writes. A span is omitted if
// all the folders were created after it. A holder without folders gets all spans, since the folders themselves may have been
// lost.
func (r LossHistory) DataLossPeriodsFor(holderFolders []rows.Folder, now time.Time) (periods []vault.Span) {
	for _, span := range r.Lost {
		from := time.Unix(span[0], 0).UTC()
		to := time.Unix(span[1], 0).UTC()
		concerned := len(holderFolders) == 0 || slices.ContainsFunc(holderFolders, func(p rows.Folder) bool { return p.Created <= span[1] })
		if concerned && now.Sub(to) <= showLost {
			periods = append(periods, vault.Span{From: from, To: to})
		}
	}
	return periods
}

// Check verifies the store, retries the revocations that the store failed to save, and writes a heartbeat if one is due. An
// error means that the gate cannot store revocations.
func (gd *Guard) Check(ctx context.Context) (warnings []string, _ error) {
	err := gd.withCheckLock(ctx, func() error {
		if err := gd.verify(ctx); err != nil {
			return err
		}
		if gd.journalWarning != "" {
			warnings = append(warnings, gd.journalWarning)
		}

		if err := gd.flushPending(ctx); err != nil {
			return err
		}

		// A heartbeat is due after any update (dirty), and otherwise after heartbeatInterval.
		if !gd.dirty.Load() && gd.now().Sub(gd.lastHeartbeat).Abs() < heartbeatInterval {
			return nil
		}
		return gd.heartbeat(ctx, nil)
	})
	if err != nil {
		return nil, fmt.Errorf("the gate cannot store revocations: %w", err)
	}

	if err := gd.journal.LastAppendError(); err != nil {
		warnings = append(warnings, "the journal cannot be written: a restore now would miss revocations and deletions: "+err.Error())
	}
	return warnings, nil
}

// verify checks the store for a rollback, and replays the journal if the store may lack entries. It loops until a pass finds
// nothing to repair. The caller holds checkLock.
func (gd *Guard) verify(ctx context.Context) error {
	for {
		// The generation rises whenever a rollback is suspected: with each new database connection, and with each increment of
		// gd.invalidations. Requests wait until gd.verified has caught up with the generation.
		generation := gd.generation()
		seen, knownRestore := gd.stamps.snapshot()

		var storeRow rows.StoreInfo
		var past LossHistory
		var offset int64 // the store contains this gate's journal up to this byte
		var behind bool
		var stopped map[string]int64 // the journal size of each gate that has shut down cleanly, by journal ID
		err := gd.stamps.store.View(ctx, func(t *rows.Txn) error {
			behind = gd.stamps.storeIsBehind(t, seen)
			// Read rows.KeyGate before rows.KeyRollbacks. The two rows are written together.
			t.Get(rows.KeyGate, &storeRow)
			t.Get(rows.KeyRollbacks, &past)
			t.Get(rows.PrefixJournalOffset+gd.journal.ID(), &offset)
			stopped = stoppedGates(t)
			gd.stamps.recordHasCustomers(t)
			if mustAddOwners(t, gd.stamps.storeID, gd.journal.ID()) {
				gd.dirty.Store(true) // force a heartbeat, which immediately adds the new gate to the store's owners
			}
			return nil
		})
		if err != nil {
			return err
		}

		gd.replaced.Store(storeRow.StoreID() != gd.stamps.storeID)
		_, awaited := past.Waiting[gd.journal.ID()]
		switch {
		case gd.replaced.Load():
			gd.invalidations.Add(1)
			return ErrStoreReplaced
		case behind:
			gd.invalidations.Add(1)
			err = gd.recordRollback(ctx, seen, knownRestore)
		case gd.needsReplay || awaited: // at startup, or after a rollback
			gd.invalidations.Add(1)
			err = gd.catchUp(ctx, offset, awaited)
		default:
			gd.stopped = stopped
			gd.adoptRestoreState(storeRow.Restored, past)
			gd.verified.Store(generation)
			return nil
		}

		if err != nil && !errors.Is(err, errRolledBack) {
			return fmt.Errorf("cannot replay the revocation journal: %w", err)
		}
	}
}

// adoptRestoreState updates the gate's in-memory state from the store's record of restores.
func (gd *Guard) adoptRestoreState(restored int64, past LossHistory) {
	if _, knownRestore := gd.stamps.snapshot(); knownRestore != restored {
		gd.stamps.forget(nil, restored)
	}

	old := gd.state.Load()
	state := RestoreState{restored: restored, paused: past.waitingSince()}
	if state == *old {
		return
	}

	gd.state.Store(&state)
	if state.paused > old.paused {
		gd.log.Warn("revocation journals are missing: "+
			"each grant is paused until the journals are replayed or the grant's holder confirms it",
			"journals", slices.Sorted(maps.Keys(past.Waiting)))
	}
}

// recordRollback writes two facts to the store: that a rollback happened, and which journals must be replayed. The argument
// "seen" holds the stamps that this gate remembers. knownRestore is the time of the last restore or rollback that this gate has
// observed.
func (gd *Guard) recordRollback(ctx context.Context, seen []int64, knownRestore int64) error {
	var storeRow rows.StoreInfo
	var from int64
	var firstToNotice bool
	err := gd.stamps.store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		past := LossHistory{Waiting: map[string]int64{}}
		t.Get(rows.KeyRollbacks, &past)
		if !t.Get(rows.KeyGate, &storeRow) || storeRow.StoreID() != gd.stamps.storeID {
			return ErrStoreReplaced
		}

		firstToNotice = storeRow.Restored <= knownRestore // false if another gate or a restore has already recorded this rollback
		if firstToNotice {
			storeRow.Restored = max(gd.now().Unix(), knownRestore+1)
			from = gd.awaitJournals(t, &past, storeRow.Restored)
			past.AddDataLossPeriod(from, storeRow.Restored+1)
			storeRow.Tokens = nil // drop the token secrets, because a lost write may have revoked them
			t.Put(rows.KeyGate, storeRow)
		}

		past.Waiting[gd.journal.ID()] = storeRow.Restored
		t.Put(rows.KeyRollbacks, past)
		return nil
	})
	if err != nil {
		return err
	}

	gd.stamps.forget(seen, storeRow.Restored)
	if firstToNotice {
		gd.log.Error("the store has gone back to an earlier state: recent writes are lost, and the access counts of grants are reset",
			"lost_since", time.Unix(from, 0).UTC())
	}
	return nil
}

// awaitJournals adds to past.Waiting each journal that may contain entries that the store has lost. It returns the earliest time
// at which the loss can have begun.
func (gd *Guard) awaitJournals(t *rows.Txn, past *LossHistory, restored int64) (lostSince int64) {
	// This gate's writes survived up to its last heartbeat in the store, so the loss began after that time. If the store has no
	// heartbeat from this gate, use the oldest heartbeat of any gate.
	heartbeats := rows.Scan[int64](t, rows.PrefixHeartbeat, "", rows.NoRowLimit)
	if !t.Get(rows.PrefixHeartbeat+gd.journal.ID(), &lostSince) && len(heartbeats) > 0 {
		oldest := slices.MinFunc(heartbeats, func(a, b rows.KeyValue[int64]) int { return int(a.Value - b.Value) })
		lostSince = oldest.Value
	}

	for _, h := range heartbeats {
		inUse := lostSince-h.Value <= int64(JournalActivePeriod/time.Second)
		if inUse && !gd.hasWholeJournal(t, h.Key) {
			past.Waiting[h.Key] = restored
		}
	}
	return lostSince
}

// flushPending writes the pending endings: revocations and replacements that are in the journal, but that the store failed
// to save.
func (gd *Guard) flushPending(ctx context.Context) error {
	for name, ending := range gd.pending.Range {
		if _, err := journal.ReplayGrantEnding(ctx, gd.internalStore(), ending.(journal.GrantEnding)); err != nil {
			return err
		}
		gd.state.Store(new(*gd.state.Load())) // a concurrent request may have read the old row, and must retry
		gd.pending.Delete(name)
	}
	return nil
}

func (gd *Guard) hasPending() bool {
	for range gd.pending.Range {
		return true
	}
	return false
}

// The heartbeat method records in the store that this gate's journal is in use. It also records how much of the journal the store
// contains, as an offset. Right after a replay, the caller passes afterReplay to edit the LossHistory row in the same
// transaction. At other times, afterReplay is nil.
func (gd *Guard) heartbeat(ctx context.Context, afterReplay func(*LossHistory)) error {
	gd.dirty.Store(false)

	gd.mu.Lock()
	// Read journaledKeys before the journal's size, which becomes the stored offset. These jobs are deleted below, and a job may
	// be deleted only if its entry lies before that offset.
	journaledKeys := gd.journaledKeys
	gd.mu.Unlock()

	// The stored offset promises that the store has every entry before it. To keep that promise, read the journal's size before
	// the stamps. An entry is appended only after its change has been committed or added to gd.pending. If nothing is pending, a
	// store that has reached these stamps therefore has every entry up to that size.
	now := gd.now()
	size, err := gd.journal.Size()
	if err != nil {
		gd.dirty.Store(true)
		return err
	}
	hasPending := gd.hasPending()
	seen, _ := gd.stamps.snapshot()

	err = gd.internalStore().Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		past := LossHistory{Waiting: map[string]int64{}}
		t.Get(rows.KeyRollbacks, &past)
		if gd.stamps.storeIsBehind(t, seen) {
			return errRolledBack
		}

		_, awaited := past.Waiting[gd.journal.ID()]
		awaitsReplay := awaited && afterReplay == nil
		hasAllEntries := !hasPending && !awaitsReplay
		if afterReplay != nil {
			afterReplay(&past)
			t.Put(rows.KeyRollbacks, past)
		}

		stoppedCleanly := gd.closing && hasAllEntries && gd.journal.LastAppendError() == nil
		recordStop(t, gd.journal.ID(), now, size, stoppedCleanly)
		// These jobs exist to append their entries after a crash. The entries are already in the journal, so delete the jobs.
		for _, key := range journaledKeys {
			t.Delete(key)
		}
		updateOwners(t, gd.stamps.storeID, gd.journal.ID())
		t.Put(rows.PrefixHeartbeat+gd.journal.ID(), now.Unix())
		if hasAllEntries {
			t.Put(rows.PrefixJournalOffset+gd.journal.ID(), size)
		}
		return nil
	})
	if err != nil {
		gd.dirty.Store(true)
		return err
	}

	gd.mu.Lock()
	defer gd.mu.Unlock()
	gd.lastHeartbeat = now
	gd.journaledKeys = gd.journaledKeys[len(journaledKeys):]
	return nil
}
