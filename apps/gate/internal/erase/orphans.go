package erase

import (
	"context"
	"errors"
	"path"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
)

// This file holds the stages of LeftoverDataCleaner that scan the file storage.

// origins returns a set that matches the blob and folder names generated for the batch's customers.
func (c *LeftoverDataCleaner) origins(ctx context.Context, batch erasureBatch) (files.StorageOwnerSet, error) {
	var storeRow rows.StoreInfo
	_, err := c.Store.Read(ctx, rows.KeyGate, &storeRow)

	set := files.NewStorageOwnerSet(c.Provider)
	for _, w := range batch {
		// If the store has lost writes, it may have no record that the customer joined again. The customer's newer files then
		// look like orphans, but must be kept. In that case, match only the files created before the erasure (see w.Period).
		lostWrites := w.Replayed || storeRow.Restored != w.Restored
		switch {
		case w.Customer == "", w.Replayed && c.Deleter.UsesUpstream(): // a replay never contacts an upstream
		case lostWrites && w.Period == "":
			c.Log.Warn("the store was restored during the search for a customer's orphans, so they stay: repeat the erasure",
				"customer", w.Customer)
		case lostWrites:
			set.Add(w.Customer, w.Period)
		default:
			set.Add(w.Customer, "")
		}
	}
	return set, err
}

// findOrphans lists the file storage, and stores each name that may belong to an erased customer under rows.PrefixSuspect.
func (c *LeftoverDataCleaner) findOrphans(ctx context.Context, batch erasureBatch, after string, step storewalk.ProgressFunc) error {
	erased, err := c.origins(ctx, batch)
	if err != nil || erased.IsEmpty() {
		return err
	}

	err = c.Orphans.EachBlobOrFolder(ctx, after, func(name, position string) error {
		if erased.AnyOwnsBlob(path.Base(name)) {
			err := c.Store.Update(ctx, rows.PrefixSuspect, func(t *rows.Txn) error { t.Put(rows.PrefixSuspect+name, true); return nil })
			if err != nil {
				return err
			}
		}
		return step(position, 1)
	})
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// deleteOrphans deletes each candidate from findOrphans, unless a row refers to the candidate. That check is needed because
// another customer's file may have a matching name by chance.
func (c *LeftoverDataCleaner) deleteOrphans(ctx context.Context, _ erasureBatch, _ string, _ storewalk.ProgressFunc) error {
	var names, keys []string
	err := rows.ForEachRow(ctx, c.Store, rows.PrefixSuspect, func(name string, _ rows.RawValue) error {
		names = append(names, name)
		keys = append(keys, rows.PrefixSuspect+name)
		return nil
	})
	if err != nil {
		return err
	}

	orphans, err := c.Orphans.FindAmong(ctx, names)
	if err != nil {
		return err
	}

	// This gate's lease on the cleanup pass may have expired while FindAmong scanned the store. Delete the orphans anyway, or two
	// gates could take turns restarting the scan forever.
	for _, orphan := range orphans {
		if err := c.Deleter.DeleteOrphan(ctx, orphan.Name); err != nil {
			return err
		}
	}
	return c.Store.DeleteKeys(ctx, keys)
}
