package rollback

import (
	"context"
	"errors"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// This file decides which part of its journal a gate replays, at its start and after a rollback.

// catchUp replays the revocation journal from a byte offset. The argument "awaited" is true if LossHistory.Waiting lists this
// journal, in which case catchUp removes the journal from that list.
func (gd *Guard) catchUp(ctx context.Context, offset int64, awaited bool) error {
	size, err := gd.journal.Size()
	if err != nil {
		return err
	}

	truncated := size < offset // the file is shorter than the offset recorded in the store
	hadOffset := offset > 0
	if truncated {
		offset = 0
		gd.journalWarning = "the journal is older than the store: make a backup now, because restoring an earlier one could undo revocations"
	}

	changed, err := gd.replayFrom(ctx, offset, awaited)
	// Replace the state with an identical copy. The changed pointer makes ReadWithRollbackCheck repeat any concurrent reads.
	gd.state.Store(new(*gd.state.Load()))
	lineErr, damaged := errors.AsType[*journal.LineError](err)
	if damaged {
		gd.journalWarning = "the journal has a line that cannot be read: make a backup now, and then start with a new journal"
		gd.log.Error("the replay has skipped an unreadable line of the revocation journal", "after_byte", offset, "error", lineErr)
	} else if err != nil {
		return err
	}
	if changed > 0 {
		gd.log.Warn("the gate has replayed journal entries that the store lacked", "acts", changed)
	}

	// If the replay found entries that the store lacked, the store may have been rolled back. There are three cases:
	//   - The gate has the stamps from its last run, so it has already checked for a rollback. The entries are just revocations
	//     that the store failed to save.
	//   - The gate has no stamps, and the store has no offset. The store is from an earlier release, in which unsaved revocations
	//     were normal.
	//   - The gate has no stamps, and the store has an offset. The gate assumes a rollback.
	lostEntries := hadOffset && changed > 0
	if gd.stampsMissing && lostEntries && !awaited {
		seen, knownRestore := gd.stamps.snapshot()
		return gd.recordRollback(ctx, seen, knownRestore)
	}

	if awaited {
		err := gd.heartbeat(ctx, func(past *LossHistory) {
			// A damaged or truncated journal may have lost entries, so grants must stay paused. To keep them paused, wait for a
			// journal with the placeholder ID "unreadable", which no gate ever replays.
			if damaged || truncated {
				past.Waiting[unreadable] = past.Waiting[gd.journal.ID()]
			}
			delete(past.Waiting, gd.journal.ID())
		})
		if err != nil {
			return err
		}
	}

	gd.needsReplay = false
	gd.stampsMissing = false
	return nil
}

// replayFrom replays the journal after offset. It skips entries that the store is known to have, because replaying an entry can
// require a scan of all customers.
func (gd *Guard) replayFrom(ctx context.Context, offset int64, rolledBack bool) (changed int, _ error) {
	s := gd.internalStore()
	stored := map[string]bool{}
	err := s.View(ctx, func(t *rows.Txn) error {
		var restored journal.ReplayPosition
		if offset == 0 && t.Get(rows.PrefixReplayed+gd.journal.ID(), &restored) {
			offset = gd.journal.ResumeOffset(restored)
		}
		if rolledBack {
			return nil
		}

		// After a crash, each entry since the last heartbeat still has its journal job. The job was committed in the same
		// transaction as the entry's change, so a pending job proves that the store has that change.
		jobs := rows.PrefixJob + rows.TimeKey(rows.DueImmediately) + "/" + string(rows.JobJournal) + "/"
		for _, e := range rows.Scan[rows.RawValue](t, jobs, "", 100*rows.PageSize) {
			stored[e.Key] = true
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return gd.replay(ctx, s, gd.journal.LinesAfter(offset), stored)
}
