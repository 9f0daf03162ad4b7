package gate

import (
	"context"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// revoke ends a grant at the request of its holder or its grantee, and returns the receipt. With replace, how must
// name a successor.
func (gs *grantSet) revoke(ctx context.Context, who *client, how ending, replace bool) (receipt string, _ error) {
	var row grantRow
	if _, err := gs.store.read(ctx, grants+string(how.Grant), &row); err != nil {
		return "", err
	}
	if row.Content.Iss != who.id && row.Content.Grantee.ID != who.id {
		return "", grant.Errorf(vault.NotFound, "this vault has no such grant of %s", who.id)
	}
	if replace {
		if err := gs.checkSuccessor(ctx, who, how, &row); err != nil {
			return "", err
		}
	}
	return gs.end(context.WithoutCancel(ctx), how)
}

// checkSuccessor checks a successor as far as this gate can. The grantee checks a successor at another vault.
func (gs *grantSet) checkSuccessor(ctx context.Context, who *client, how ending, old *grantRow) error {
	if !who.holder {
		return grant.Errorf(vault.WrongScope, "only the holder can name a successor")
	}
	if _, err := registry.ParseID(string(how.Provider)); err != nil {
		return grant.Errorf(vault.Invalid, "provider: %v", err)
	}
	if _, err := grant.ParseName(string(how.Successor)); err != nil {
		return grant.Errorf(vault.Invalid, "successor: %v", err)
	}
	if how.Provider != gs.provider.id {
		return nil
	}
	var next grantRow
	if _, err := gs.store.read(ctx, grants+string(how.Successor), &next); err != nil {
		return err
	}
	if next.Content.Succeeds(how.Grant, &old.Content) != nil {
		return grant.Errorf(vault.Conflict, "this vault has no grant %s that replaces this one: deposit it first", how.Successor)
	}
	return nil
}

// end ends a grant for good, and returns its last receipt. A repeated call returns the same receipt.
func (gs *grantSet) end(ctx context.Context, how ending) (receipt string, _ error) {
	var row grantRow
	var signed grantTexts
	key := string(how.Grant)
	err := gs.store.view(ctx, func(t *rows) error {
		t.get(grants+key, &row)
		t.get(texts+key, &signed)
		return nil
	})
	if err != nil || signed.Ended != "" {
		return signed.Ended, err
	}
	// The file of revocations is written first, so that after a crash it has every ended grant. If that write
	// fails, the grant still ends, and Sweep retries the write.
	var uncopied error
	if !row.ended() {
		if uncopied = gs.revocations.append(how); uncopied != nil {
			gs.log.Error("a revocation could not be copied, and is tried again", "error", uncopied)
		}
	}
	err = gs.store.update(ctx, row.Content.Iss, func(t *rows) (err error) {
		if t.get(texts+key, &signed); signed.Ended != "" || !t.get(grants+key, &row) {
			return nil
		}
		t.applyEnding(how, &row)
		if uncopied != nil {
			t.schedule(gs.now(), workCopy, key)
		}
		d := row.Deposit
		signed.Ended, err = gs.receipts.add(t, how.Grant, &row,
			grant.ReceiptContent{Event: grant.Event(d.Stopped), Provider: d.Provider, Successor: d.Successor})
		t.put(texts+key, signed)
		return err
	})
	return signed.Ended, err
}

// applyEnding marks a grant as revoked or replaced, unless it has ended. The caller stores the row.
func (t *rows) applyEnding(how ending, row *grantRow) {
	if row.ended() {
		return
	}
	t.release(how.Grant, row)
	if row.Deposit.Stopped = grant.Revoked; how.Successor != "" {
		row.Deposit.Stopped, row.Deposit.Provider, row.Deposit.Successor = grant.Replaced, how.Provider, how.Successor
	}
}

// release takes a grant that is about to end out of its holder's quota, and out of the open grants.
func (t *rows) release(name grant.Name, row *grantRow) {
	if row.Content.Iss == "" || !row.counts() {
		return
	}
	a := t.account(row.Content.Iss)
	a.Grants--
	t.putAccount(row.Content.Iss, a)
	for _, path := range row.Content.Paths {
		if row.Content.Open() {
			t.delete(openGrants + path + " " + string(name))
		}
	}
}

// revokeAll revokes every live grant that covers a place.
func (gs *grantSet) revokeAll(ctx context.Context, p place) error {
	return each(ctx, gs.store, grantsOf+string(p.Holder)+"/", func(name string, _ anyValue) error {
		var row grantRow
		_, err := gs.store.read(ctx, grants+name, &row)
		if err == nil && row.counts() && slices.Contains(row.Content.Paths, p.Path) {
			_, err = gs.end(ctx, ending{Grant: grant.Name(name)})
		}
		return err
	})
}

// expire marks a grant as expired, which frees its share of the holder's quota.
func (gs *grantSet) expire(ctx context.Context, name grant.Name, holder registry.ID) error {
	return gs.store.update(ctx, holder, func(t *rows) error {
		var row grantRow
		if t.get(grants+string(name), &row) && row.counts() {
			t.release(name, &row)
			row.Deposit.Stopped = grant.Expired
			t.put(grants+string(name), row)
		}
		return nil
	})
}
