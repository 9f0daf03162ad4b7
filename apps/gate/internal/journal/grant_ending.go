package journal

import (
	"context"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/grant"
)

// This file applies the ending of a grant (a revocation or a replacement) to the store's rows. Both requests and replays of the
// revocation journal use it.

// ApplyTo applies the ending to a grant's state at this vault, and returns the new state.
func (ending GrantEnding) ApplyTo(state grant.Deposit) grant.Deposit {
	state.Stopped = grant.Revoked
	if ending.StrandGone {
		state.Stopped = grant.StrandGone
	}
	if ending.Successor != "" {
		state.Stopped = grant.Replaced
		state.Provider = ending.Provider
		state.Successor = ending.Successor
	}
	return state
}

// WouldChange reports whether applying the ending would change a grant's row.
func (ending GrantEnding) WouldChange(row *rows.Grant) bool {
	if ending.StrandGone {
		return row.IsActiveOrPaused()
	}
	return !row.IsRevokedOrReplaced()
}

// ApplyGrantEnding records an ending in a grant's row, unless the grant has ended already. The caller stores the row.
func ApplyGrantEnding(t *rows.Txn, ending GrantEnding, row *rows.Grant) {
	if ending.WouldChange(row) {
		RemoveGrantFromQuotaAndIndexes(t, ending.Grant, row)
		row.Deposit = ending.ApplyTo(row.Deposit)
	}
}

// RemoveGrantFromQuotaAndIndexes is called when a grant is about to end. It releases the grant's share of the holder's quota. It
// also removes the grant from two indexes: open grants (which let anyone read), and grants that subscribe to file changes.
func RemoveGrantFromQuotaAndIndexes(t *rows.Txn, grantName grant.Name, row *rows.Grant) {
	if row.Content.Iss == "" || !row.IsActiveOrPaused() {
		return
	}

	a := t.Account(row.Content.Iss)
	a.Grants--
	t.PutAccount(row.Content.Iss, a)

	if row.Content.Allows(grant.Subscribe) {
		t.UnsubscribeGrantFromFolders(grantName, &row.Content)
	}
	for _, path := range row.Content.Paths {
		if row.Content.Open() {
			t.Delete(rows.PrefixOpenGrant + path + " " + string(grantName))
		}
	}
}

// ReplayGrantEnding applies an ending from the journal, and schedules a job that signs the ending's receipt. It creates a row
// even if the store lacks the grant, so that nobody can deposit the grant again and revive it.
func ReplayGrantEnding(ctx context.Context, s rows.Store, ending GrantEnding) (changed bool, _ error) {
	var row rows.Grant
	key := rows.PrefixGrant + string(ending.Grant)
	if _, err := s.Read(ctx, key, &row); err != nil || !ending.WouldChange(&row) {
		return false, err
	}

	err := s.Update(ctx, row.Content.Iss, func(t *rows.Txn) error {
		known := t.Get(key, &row)
		changed = ending.WouldChange(&row)
		if !changed {
			return nil
		}

		ApplyGrantEnding(t, ending, &row)
		t.Put(key, row)
		if known && row.IsRevokedOrReplaced() {
			t.ScheduleJob(rows.DueImmediately, rows.JobReceipt, string(ending.Grant))
		}
		return nil
	})
	return changed && err == nil, err
}
