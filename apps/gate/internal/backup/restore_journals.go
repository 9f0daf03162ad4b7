package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/replay"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/grant"
)

// journalInput is a journal that a restore replays.
type journalInput struct {
	id    string
	state JournalState // JournalLive or JournalCopy
	lines io.Reader    // the entries, after the header line
	read  *journal.PositionReader
}

// readHeaders reads the header line of each journal. It returns the live journals, followed by the copies.
func readHeaders(live, copies []io.Reader) (journals []journalInput, _ error) {
	for i, f := range slices.Concat(live, copies) {
		read := journal.NewPositionReader(f)
		lines := bufio.NewReader(read)
		id, err := journal.ReadIDFromHeader(lines)
		if err != nil {
			return nil, err
		}

		state := JournalLive
		if i >= len(live) {
			state = JournalCopy
		}
		journals = append(journals, journalInput{id, state, lines, read})
	}
	return journals, nil
}

// The method replay applies the journals to the restored rows.
func (r *restore) replay(ctx context.Context, journals []journalInput) error {
	var inputs []io.Reader
	for _, j := range journals {
		inputs = append(inputs, j.lines)
	}

	all := replay.New(r.store, time.Now, r.tempDir)
	if err := all.Run(ctx, inputs...); err != nil {
		return err
	}
	r.result.Revoked = all.AppliedEndings
	r.result.Replayed = all.AppliedOthers

	// A replay normally leaves an unfinished erasure for the gate to complete. Complete it here instead, so that the erased
	// customer's files are not restored from this backup.
	if r.result.Files {
		for _, passport := range r.erasing {
			if err := erase.ReplayErasure(ctx, r.store, time.Now, passport); err != nil {
				return err
			}
		}
	}

	if err := r.reportJournals(ctx, longestByID(journals)); err != nil {
		return err
	}
	return r.store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		r.recordReplay(t, journals)
		return nil
	})
}

// recordReplay stores how far each journal was replayed, and flags the store as a copy. Except in a migration, it also records
// the time since the backup as a period of lost writes.
func (r *restore) recordReplay(t *rows.Txn, journals []journalInput) {
	past := rollback.ReadLossHistory(t)
	if !r.migrating {
		past.AddDataLossPeriod(r.result.Time.Unix(), r.now()+1)
	}
	for _, j := range longestByID(journals) {
		delete(past.Waiting, j.id) // this journal's replay is no longer pending
		t.Put(rows.PrefixReplayed+j.id, j.read.Position())
	}
	t.Put(rows.KeyRollbacks, past)

	var row ownership.StoreCopyMarker
	wasCopy := t.Get(rows.KeyCopy, new(rows.RawValue))
	if r.migrating && !wasCopy && len(journals) == 1 {
		row.Heir = journals[0].id
	}
	t.Put(rows.KeyCopy, row)
}

// The method now returns the time of the restore, which is never before the backup.
func (r *restore) now() int64 { return max(time.Now().Unix(), r.result.Time.Unix()) }

// pauseIfJournalMissing handles the case where a needed journal was missing or incomplete. The lost entries could be revocations,
// so all live grants are paused until their holders confirm them. The entries could also be undeletes, so trash purges are
// postponed. In a migration, pauseIfJournalMissing returns an error instead.
func (r *restore) pauseIfJournalMissing(ctx context.Context, journals []journalInput) error {
	complete := len(journals) > 0
	for _, j := range r.result.JournalReports() {
		if r.migrating && j.State == JournalShort {
			return fmt.Errorf("the revocation journal has %d bytes, but had %d at the backup: "+
				"point the setting 'revocations' to the journal of the old, read-only gate", j.Size, j.SizeAtBackup)
		}

		if j.State != JournalLive {
			complete = false
		}
	}
	if complete {
		return nil
	}

	if r.migrating {
		return errors.New("the gate used another revocation journal in the hour before the backup: " +
			"point the setting 'revocations' to the journal of the old, read-only gate")
	}

	r.changes = append(r.changes, func(t *rows.Txn) {
		past := rollback.ReadLossHistory(t)
		past.Incomplete = r.now()
		t.Put(rows.KeyRollbacks, past)
	})

	return rows.ForEachRow(ctx, r.store, rows.PrefixGrant, func(key string, value rows.RawValue) error {
		var row rows.Grant
		if strings.Contains(key, "/") { // an access row, not the grant itself
			return nil
		}
		if rows.DecodeRow(rows.PrefixGrant+key, value, &row) != nil || !row.IsActiveOrPaused() { // a damaged row counts as revoked
			return nil
		}

		row.Deposit.Stopped = grant.Paused
		r.result.Paused++
		return r.change(ctx, func(t *rows.Txn) { t.Put(rows.PrefixGrant+key, row) })
	})
}
