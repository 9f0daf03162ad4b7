package rollback

import (
	"context"
	"errors"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// This file decides which part of its journal a gate replays, at its start and after a rollback.

// catchUp replays the journal from a byte offset. awaited says that History.Waiting lists this journal, and catchUp then
// removes it from there.
func (gd *Guard) catchUp(ctx context.Context, offset int64, awaited bool) error {
	size, err := gd.journal.Size()
	if err != nil {
		return err
	}

	truncated := size < offset // the store has seen more of this journal than the file has now
	hadOffset := offset > 0
	if truncated {
		offset = 0
		gd.journalWarning = "the journal is older than the store: make a backup now, because restoring an earlier one could undo revocations"
	}

	changed, err := gd.replayFrom(ctx, offset, awaited)
	gd.state.Store(new(*gd.state.Load())) // same value, new pointer: ReadVerified then repeats concurrent reads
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

	// The replay has found entries that the store lacked. Is that a rollback? If the gate has the stamps of its last run,
	// they have answered that already, and the entries are just revocations that the store failed to save. Without stamps
	// the gate cannot tell, and assumes a rollback. The exception is a store without an offset: it is from an earlier
	// release, which left unsaved revocations behind in normal operation.
	lostEntries := hadOffset && changed > 0
	if gd.stampsMissing && lostEntries && !awaited {
		seen, knownRestore := gd.stamps.snapshot()
		return gd.recordRollback(ctx, seen, knownRestore)
	}

	if awaited {
		err := gd.heartbeat(ctx, func(past *History) {
			// Entries may be missing, so grants must stay paused. No gate has the id unreadable, so none removes it.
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

// replayFrom replays the journal after offset, without the entries that the store is known to have. Any other entry costs a
// scan of all customers.
func (gd *Guard) replayFrom(ctx context.Context, offset int64, rolledBack bool) (changed int, _ error) {
	s := gd.internalStore()
	stored := map[string]bool{}
	err := s.View(ctx, func(t *rows.Txn) error {
		var restored journal.Position
		if offset == 0 && t.Get(rows.PrefixReplayed+gd.journal.ID(), &restored) {
			offset = gd.journal.ResumeAt(restored)
		}
		if rolledBack {
			return nil
		}

		// After a crash, the entries since the last heartbeat still have the jobs that were committed with their changes.
		jobs := rows.PrefixJob + rows.TimeKey(rows.AtOnce) + "/" + string(rows.JobJournal) + "/"
		for _, e := range rows.Scan[rows.Raw](t, jobs, "", 100*rows.PageSize) {
			stored[e.Key] = true
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return gd.replay(ctx, s, gd.journal.After(offset), stored)
}
