package journal

import (
	"context"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// This file records and replays claims (rows.FolderClaim), which say whose files an upstream folder may hold. A claim's journal
// entry has the kind EntryCancel and a subject that matches no row, so that 0.21.0 gates, which lack claims, skip it.

// FolderClaim returns the claim that an entry records, if it records one.
func (e Entry) FolderClaim() (_ rows.FolderClaim, ok bool) {
	c := rows.FolderClaim{Customer: e.Name, Folder: e.Subject, State: rows.ClaimState(e.Version), Counter: e.Counter}
	switch c.State {
	case rows.ClaimAssigned, rows.ClaimLeftovers, rows.ClaimUncertain, rows.ClaimReleased:
		return c, e.Kind == EntryCancel
	}
	return c, false
}

// RecordFolderClaim sets the state of a claim on an upstream folder, stores the claim, and queues its journal entry. A claim has
// its own counter instead of using the account's, because an erased customer has no account.
func RecordFolderClaim(t *rows.Txn, c rows.FolderClaim, state rows.ClaimState, now time.Time) {
	c.Counter = max(lockClaim(t, c).Counter+1, now.UnixMicro())
	c.State = state
	c.Reserved = state == rows.ClaimUncertain
	if !c.Reserved {
		c.Name = ""
	}

	t.PutClaim(c)
	QueueEntry(t, Entry{Kind: EntryCancel, Counter: c.Counter, Subject: c.Folder, Name: c.Customer, Version: string(state)})
}

// ReleaseFolderClaim records that an upstream folder no longer holds any of a passport's files.
func ReleaseFolderClaim(t *rows.Txn, passport registry.ID, folder string, now time.Time) {
	t.ForgetLeftoverFolder(passport, folder)
	if c := t.ClaimOnFolder(passport, folder); c.IsInForce() {
		RecordFolderClaim(t, c, rows.ClaimReleased, now)
	}
}

// ReplayFolderClaim stores a claim from the journal, unless the store already has that claim or a newer one. If the store lost
// the claim, it has also lost the folder's other rows. A claim that is in force is therefore stored with Reserved set, which
// keeps the folder from being assigned to another passport.
func ReplayFolderClaim(ctx context.Context, s rows.Store, c rows.FolderClaim) (changed bool, _ error) {
	var stored rows.FolderClaim
	if _, err := s.Read(ctx, c.Key(), &stored); err != nil || stored.Counter >= c.Counter {
		return false, err
	}

	c.Reserved = c.IsInForce()
	err := s.Update(ctx, registry.ID(c.Customer), func(t *rows.Txn) error {
		changed = lockClaim(t, c).Counter < c.Counter
		if changed {
			t.PutClaim(c)
		}
		return nil
	})
	return changed && err == nil, err
}

// lockClaim locks the customer's claims, and returns the stored version of c.
func lockClaim(t *rows.Txn, c rows.FolderClaim) (stored rows.FolderClaim) {
	t.Lock(c.Customer)
	t.Get(c.Key(), &stored)
	return stored
}
