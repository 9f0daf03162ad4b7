package grants

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// OldGrantPruner removes old grants and their receipts. A grant is old if its holder was erased, or if it expired more than
// gate.Config.KeepGrants ago.
//
// A grant's receipts form a chain. Clients blame the provider if a chain lacks its beginning, but accept a chain that is missing
// entirely. The OldGrantPruner therefore always deletes a whole chain, from the newest receipt to the oldest.
//
// When a customer is erased, each grant is stripped down to the fields that prevent its reuse. A row under rows.PrefixStripped
// then records when the OldGrantPruner should revisit that grant.
type OldGrantPruner struct {
	Store rows.Store
	Now   func() time.Time // lookups.Provider.NowLowerBound
	Keep  time.Duration    // gate.Config.KeepGrants
}

// retentionBatch limits the number of grants that are removed together. Each batch scans the receipt lists of all its holders and
// companies once.
const retentionBatch = 20_000

// oldGrant holds the fields that are needed to remove a grant.
type oldGrant struct {
	holder, company registry.ID // either may be empty
	expires         int64
}

// ScanStages returns the stages of the background scan that finds and removes old grants.
func (rt *OldGrantPruner) ScanStages() []storewalk.Stage {
	stages := []storewalk.Stage{rt.dropOld(rows.PrefixStripped, rt.oldStripped)}
	if rt.Keep != 0 {
		stages = append(stages, rt.dropOld(rows.PrefixGrant, rt.longExpired))
	}
	return stages
}

// oldStripped reads the stripped grant that the row e refers to, and reports whether it is due for removal.
func (rt *OldGrantPruner) oldStripped(ctx context.Context, e rows.KeyValue[rows.RawValue]) (row rows.Grant, old bool, _ error) {
	var until int64
	if rows.DecodeRow("", e.Value, &until) != nil || until >= rt.Now().Unix() {
		return row, false, nil
	}
	_, err := rt.Store.Read(ctx, rows.PrefixGrant+e.Key, &row)
	return row, true, err
}

// longExpired decodes the grant in a row, and reports whether it expired at least rt.Keep ago.
func (rt *OldGrantPruner) longExpired(_ context.Context, e rows.KeyValue[rows.RawValue]) (row rows.Grant, old bool, _ error) {
	// Skip the rows that count accesses, whose keys contain a slash, and damaged rows.
	if strings.Contains(e.Key, "/") || rows.DecodeRow(rows.PrefixGrant+e.Key, e.Value, &row) != nil {
		return row, false, nil
	}
	expiredFor := rt.Now().Sub(time.Unix(row.Content.Exp, 0))
	return row, row.Content.Iss != "" && !row.IsActiveOrPaused() && expiredFor >= rt.Keep, nil
}

// dropOld returns a stage that walks the rows with a prefix, and removes old grants in batches. The "examine" callback decides
// whether a grant is old.
func (rt *OldGrantPruner) dropOld(prefix string,
	examine func(context.Context, rows.KeyValue[rows.RawValue]) (rows.Grant, bool, error)) storewalk.Stage {
	return func(ctx context.Context, done string, step storewalk.ProgressFunc) error {
		batch := map[grant.Name]oldGrant{}
		collect := storewalk.NewRowScanStage(rt.Store, prefix, func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
			for _, e := range page {
				row, old, err := examine(ctx, e)
				if err != nil {
					return err
				}
				if old {
					batch[grant.Name(e.Key)] = oldGrant{row.Content.Iss, row.Content.Grantee.ID, row.Content.Exp}
				}
			}
			return nil
		})

		// Do not advance the saved position past the batch's first grant until the batch is removed.
		pace := func() error { return step(done, 1) }
		err := collect(ctx, done, func(after string, items int) error {
			if len(batch) >= retentionBatch {
				if err := rt.drop(ctx, batch, pace); err != nil {
					return err
				}
				clear(batch)
			}
			if len(batch) == 0 {
				done = after
			}
			return step(done, items)
		})
		if err != nil {
			return err
		}
		return rt.drop(ctx, batch, pace)
	}
}

// The method drop removes grants in three steps. It first takes them off their holders' lists, because a wallet expects every
// listed grant to have all its receipts. Then it deletes the receipts. It deletes the grants' rows last, so that the next pass
// can finish an interrupted removal. The "pace" callback is called for each receipt that is read.
func (rt *OldGrantPruner) drop(ctx context.Context, old map[grant.Name]oldGrant, pace func() error) error {
	var unlisted []string
	parties := map[registry.ID]bool{}
	for name, g := range old {
		parties[g.holder] = true
		parties[g.company] = true
		unlisted = append(unlisted, rows.PrefixHolderGrant+string(g.holder)+"/"+string(name))
	}
	if err := rt.Store.DeleteKeys(ctx, unlisted); err != nil {
		return err
	}

	delete(parties, "")
	for id := range parties {
		if err := rt.dropReceipts(ctx, id, old, pace); err != nil {
			return err
		}
	}

	for name, g := range old {
		err := rt.Store.Update(ctx, g.holder, func(t *rows.Txn) error {
			g.drop(t, string(name), rt.Now())
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dropReceipts deletes the receipts of the old grants from one party's list, newest first.
func (rt *OldGrantPruner) dropReceipts(ctx context.Context, id registry.ID, old map[grant.Name]oldGrant, pace func() error) error {
	var keys []string
	list := rows.PrefixReceipt + string(id) + "/"
	err := rows.ForEachUndamagedRow(ctx, rt.Store, list, func(cursor, text string) error {
		if r, err := grant.ParseReceipt(text); err == nil {
			if _, ok := old[r.Grant]; ok {
				keys = append(keys, list+cursor)
			}
		}
		return pace()
	})
	if err != nil {
		return err
	}

	slices.Reverse(keys)
	return rt.Store.DeleteKeys(ctx, keys)
}

// The method drop deletes a grant's rows. The row with the grant's state must stay until a day after the grant expires. Without
// that row, somebody could deposit the signed grant again, and undo its revocation. If it is too early to delete the row, the
// method keeps the row and schedules another visit.
func (g oldGrant) drop(t *rows.Txn, name string, now time.Time) {
	// Delete the grant's count of file changes from the company's grant feed.
	if c := (rows.FileChangeCount{}); t.Get(rows.PrefixChangeCount+name, &c) {
		t.Delete(rows.PrefixGrantFeed + string(g.company) + "/" + c.Cursor)
		t.Delete(rows.PrefixChangeCount + name)
	}

	if until := time.Unix(g.expires, 0).Add(24 * time.Hour); now.Before(until) {
		t.Put(rows.PrefixStripped+name, until.Unix())
		return
	}

	t.DeletePageWithPrefix(rows.PrefixGrant + name + "/")
	for _, prefix := range []string{rows.PrefixGrant, rows.PrefixGrantTexts, rows.PrefixStripped} {
		t.Delete(prefix + name)
	}
}
