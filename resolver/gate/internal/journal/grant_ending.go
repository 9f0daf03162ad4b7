package journal

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file applies the ending of a grant (a revocation or a replacement) to the store's rows. A request does that, and so
// does a replay of the journal, the file from which endings are recovered after the store has lost them.

// ApplyTo returns a grant's state d as it is after the ending. A grant.Deposit is the state of a grant at a vault.
func (ending Ending) ApplyTo(d grant.Deposit) grant.Deposit {
	d.Stopped = grant.Revoked
	if ending.Successor != "" {
		d.Stopped = grant.Replaced
		d.Provider = ending.Provider
		d.Successor = ending.Successor
	}
	return d
}

// ApplyEnding marks a grant as revoked or replaced, unless it has ended already. The caller stores the row.
func ApplyEnding(t *rows.Txn, ending Ending, row *rows.Grant) {
	if !row.Ended() {
		ReleaseGrant(t, ending.Grant, row)
		row.Deposit = ending.ApplyTo(row.Deposit)
	}
}

// ReleaseGrant removes a grant that is about to end from its holder's quota, and from the indexes of open grants (which let
// anyone read) and of grants that subscribe to file changes.
func ReleaseGrant(t *rows.Txn, name grant.Name, row *rows.Grant) {
	if row.Content.Iss == "" || !row.IsLive() {
		return
	}

	a := t.Account(row.Content.Iss)
	a.Grants--
	t.PutAccount(row.Content.Iss, a)

	if row.Content.Allows(grant.Subscribe) {
		t.Unsubscribe(name, &row.Content)
	}
	for _, path := range row.Content.Paths {
		if row.Content.Open() {
			t.Delete(rows.PrefixOpenGrant + path + " " + string(name))
		}
	}
}

// ReplayEnding applies an ending from the journal, and schedules a job that signs its receipt. A grant that is not in the
// store gets a row too, so that nobody can upload that grant again and revive it.
func ReplayEnding(ctx context.Context, s rows.Store, ending Ending) (changed bool, _ error) {
	var row rows.Grant
	key := rows.PrefixGrant + string(ending.Grant)
	if _, err := s.Read(ctx, key, &row); err != nil || row.Ended() {
		return false, err
	}

	err := s.Update(ctx, row.Content.Iss, func(t *rows.Txn) error {
		known := t.Get(key, &row)
		changed = !row.Ended()
		if !changed {
			return nil
		}

		ApplyEnding(t, ending, &row)
		t.Put(key, row)
		if known {
			t.Schedule(time.Unix(1, 0), rows.JobReceipt, string(ending.Grant)) // due at once
		}
		return nil
	})
	return changed && err == nil, err
}
