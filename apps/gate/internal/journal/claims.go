package journal

import (
	"context"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// This file records and replays the claims (rows.Claim) on folders at an upstream. A claim's entry has the kind EntryCancel,
// and a subject that matches no row, so 0.21.0 skips it.

// Claim returns the claim that an entry records, if it records one.
func (e Entry) Claim() (_ rows.Claim, ok bool) {
	c := rows.Claim{Customer: e.Name, Folder: e.Subject, State: rows.ClaimState(e.Version), Counter: e.Counter}
	switch c.State {
	case rows.Assigned, rows.Left, rows.Doubted, rows.Released:
		return c, e.Kind == EntryCancel
	}
	return c, false
}

// RecordClaim stores a claim in a new state, and queues its entry. It uses no account's counter, because an erased customer
// has no account.
func RecordClaim(t *rows.Txn, c rows.Claim, state rows.ClaimState, now time.Time) {
	c.Counter = max(lockClaim(t, c).Counter+1, now.UnixMicro())
	c.State = state
	c.Reserved = state == rows.Doubted
	if !c.Reserved {
		c.Name = ""
	}

	t.PutClaim(c)
	QueueEntry(t, Entry{Kind: EntryCancel, Counter: c.Counter, Subject: c.Folder, Name: c.Customer, Version: string(state)})
}

// ReleaseFolder records that a folder has no more files of a passport.
func ReleaseFolder(t *rows.Txn, passport registry.ID, folder string, now time.Time) {
	t.ForgetRemains(passport, folder)
	if c := t.ClaimOn(passport, folder); c.IsHeld() {
		RecordClaim(t, c, rows.Released, now)
	}
}

// ReplayClaim stores a claim from the journal, unless the store has it or a newer one. The store has then also lost the claim's
// place or remains, so the claim reserves the folder.
func ReplayClaim(ctx context.Context, s rows.Store, c rows.Claim) (changed bool, _ error) {
	var stored rows.Claim
	if _, err := s.Read(ctx, c.Key(), &stored); err != nil || stored.Counter >= c.Counter {
		return false, err
	}

	c.Reserved = c.IsHeld()
	err := s.Update(ctx, registry.ID(c.Customer), func(t *rows.Txn) error {
		changed = lockClaim(t, c).Counter < c.Counter
		if changed {
			t.PutClaim(c)
		}
		return nil
	})
	return changed && err == nil, err
}

// lockClaim takes the lock of the customer's claims, and returns the stored version of c.
func lockClaim(t *rows.Txn, c rows.Claim) (stored rows.Claim) {
	t.Lock(c.Customer)
	t.Get(c.Key(), &stored)
	return stored
}
