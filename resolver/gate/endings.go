package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// This file applies the ending of a grant (a revocation or a replacement) to the rows. Requests and journal replays share
// it.

// applyTo returns a grant's state d as it is after the ending.
func (how ending) of(d grant.Deposit) grant.Deposit {
	d.Stopped = grant.Revoked
	if how.Successor != "" {
		d.Stopped = grant.Replaced
		d.Provider = how.Provider
		d.Successor = how.Successor
	}
	return d
}

// applyEnding marks a grant as revoked or replaced, unless it has ended already. The caller stores the row.
func (t *rows) applyEnding(how ending, row *grantRow) {
	if !row.ended() {
		t.release(how.Grant, row)
		row.Deposit = how.of(row.Deposit)
	}
}

// releaseGrant removes a grant that is about to end from its holder's quota, and from the indexes of open grants and
// subscribers.
func (t *rows) release(name grant.Name, row *grantRow) {
	if row.Content.Iss == "" || !row.counts() {
		return
	}

	a := t.account(row.Content.Iss)
	a.Grants--
	t.putAccount(row.Content.Iss, a)

	if row.Content.Allows(grant.Subscribe) {
		t.unsubscribe(name, &row.Content)
	}
	for _, path := range row.Content.Paths {
		if row.Content.Open() {
			t.delete(openGrants + path + " " + string(name))
		}
	}
}

// replayEnding applies an ending from the journal, and schedules its receipt for Sweep. A grant that is not in the store
// gets a row, so that it cannot be deposited again.
func replayEnding(ctx context.Context, s store, how ending) (changed bool, _ error) {
	var row grantRow
	key := grants + string(how.Grant)
	if _, err := s.read(ctx, key, &row); err != nil || row.ended() {
		return false, err
	}

	err := s.update(ctx, row.Content.Iss, func(t *rows) error {
		known := t.get(key, &row)
		changed = !row.ended()
		if !changed {
			return nil
		}

		t.applyEnding(how, &row)
		t.put(key, row)
		if known {
			t.schedule(time.Unix(1, 0), workReceipt, string(how.Grant)) // due at once
		}
		return nil
	})
	return changed && err == nil, err
}
