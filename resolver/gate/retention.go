package gate

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// retention removes old grants with their receipts: those of erased customers, and those that expired more than
// Config.KeepGrants ago.
//
// A grant's receipts form a chain. Clients treat a chain that lacks its beginning as the provider's fault, but accept one
// that is missing entirely. So a chain is always deleted completely, starting from its newest receipt.
//
// When a customer is erased, each grant is stripped down to what prevents its reuse. A row under prefixStripped then says
// when retention is to look at that grant again.
type retention struct {
	store store
	now   func() time.Time
	keep  time.Duration // Config.KeepGrants
	next  atomic.Int64  // the Unix time of the next daily pass
}

// retentionBatch limits the number of grants that are removed together. Each batch scans the receipt lists of all its
// holders and grantees once.
const retentionBatch = 20_000

var errBatchFull = errors.New("the clean-up of old grants has reached its batch limit")

// daily removes all old grants, if the last pass was at least a day ago.
func (rt *retention) daily(ctx context.Context) error {
	now := rt.now()
	if now.Unix() < rt.next.Load() {
		return nil
	}

	for {
		old, findErr := rt.findOld(ctx, now)
		if findErr != nil && findErr != errBatchFull {
			return findErr
		}
		if err := rt.drop(ctx, old, now); err != nil {
			return err
		}
		if findErr != errBatchFull {
			break
		}
	}

	rt.next.Store(now.Add(day).Unix())
	return nil
}

// oldGrant is what drop needs to know of a grant.
type oldGrant struct {
	holder, grantee registry.ID // either may be empty
	expires         int64
}

// findOld returns the grants to remove. If there may be more, it returns a full batch and errBatchFull.
func (rt *retention) findOld(ctx context.Context, now time.Time) (map[grant.Name]oldGrant, error) {
	old := map[grant.Name]oldGrant{}
	add := func(name string, c *grant.Content) error {
		old[grant.Name(name)] = oldGrant{c.Iss, c.Grantee.ID, c.Exp}
		if len(old) >= retentionBatch {
			return errBatchFull
		}
		return nil
	}

	// Grants of erased customers.
	err := eachReadable(ctx, rt.store, prefixStripped, func(name string, until int64) error {
		var row grantRow
		if until >= now.Unix() {
			return nil
		}
		if _, err := rt.store.read(ctx, prefixGrant+name, &row); err != nil {
			return err
		}
		return add(name, &row.Content)
	})
	if err != nil || rt.keep == 0 {
		return old, err
	}

	// Grants that expired long ago.
	err = each(ctx, rt.store, prefixGrant, func(key string, value rawValue) error {
		var row grantRow
		if strings.Contains(key, "/") || decodeRow(prefixGrant+key, value, &row) != nil { // a row of accesses, or a damaged one
			return nil
		}

		expiredFor := now.Sub(time.Unix(row.Content.Exp, 0))
		if row.Content.Iss == "" || row.isLive() || expiredFor < rt.keep {
			return nil
		}
		return add(key, &row.Content)
	})
	return old, err
}

// drop removes grants in three steps. It first takes them off their holders' lists, because a wallet expects all receipts of
// a listed grant. Then it deletes the receipts. It deletes the grants' rows last, so that the next pass can finish an
// interrupted one.
func (rt *retention) drop(ctx context.Context, old map[grant.Name]oldGrant, now time.Time) error {
	var unlisted []string
	parties := map[registry.ID]bool{}
	for name, g := range old {
		parties[g.holder] = true
		parties[g.grantee] = true
		unlisted = append(unlisted, prefixHolderGrant+string(g.holder)+"/"+string(name))
	}
	if err := rt.store.deleteAll(ctx, unlisted); err != nil {
		return err
	}

	delete(parties, "")
	for id := range parties {
		if err := rt.dropReceipts(ctx, id, old); err != nil {
			return err
		}
	}

	for name, g := range old {
		err := rt.store.update(ctx, g.holder, func(t *txn) error {
			g.drop(t, string(name), now)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dropReceipts deletes the receipts of the old grants from one party's list, newest first.
func (rt *retention) dropReceipts(ctx context.Context, id registry.ID, old map[grant.Name]oldGrant) error {
	var keys []string
	list := prefixReceipt + string(id) + "/"
	err := eachReadable(ctx, rt.store, list, func(cursor, text string) error {
		if r, err := grant.ParseReceipt(text); err == nil {
			if _, ok := old[r.Grant]; ok {
				keys = append(keys, list+cursor)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	slices.Reverse(keys)
	return rt.store.deleteAll(ctx, keys)
}

// drop deletes a grant's rows. Until a day after the grant's expiry it keeps the row with the grant's state, and only
// schedules another visit. Without that row, somebody could upload the signed grant to the gate again, and undo its
// revocation.
func (g oldGrant) drop(t *txn, name string, now time.Time) {
	// Delete the count of file changes that a subscribed grantee was shown.
	if c := (changeRow{}); t.get(prefixChangeCount+name, &c) {
		t.delete(prefixChangeList + string(g.grantee) + "/" + c.Cursor)
		t.delete(prefixChangeCount + name)
	}

	if until := time.Unix(g.expires, 0).Add(day); now.Before(until) {
		t.put(prefixStripped+name, until.Unix())
		return
	}

	t.deleteBatch(prefixGrant + name + "/")
	for _, prefix := range []string{prefixGrant, prefixGrantTexts, prefixStripped} {
		t.delete(prefix + name)
	}
}

// deleteAll deletes rows in the order of keys, pageSize in each transaction.
func (s store) deleteAll(ctx context.Context, keys []string) error {
	for batch := range slices.Chunk(keys, pageSize) {
		const lock = prefixStripped // the rows belong to no single passport
		err := s.update(ctx, lock, func(t *txn) error {
			for _, key := range batch {
				t.delete(key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
