package erase

import (
	"context"
	"path"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// This file deletes an erased customer's folders at an upstream. A claim (rows.FolderClaim) records that a folder may hold a
// customer's files. A reserved claim keeps the folder from being assigned to anyone else.

// deleteReservedFolders deletes the folders that are reserved for a passport by a claim. It reports whether there were any.
func (er *Eraser) deleteReservedFolders(ctx context.Context, deleter *files.Deleter, passport registry.ID) (found bool, _ error) {
	folders, err := er.Upstream.ReservedFolders(ctx, passport)
	if err != nil {
		return false, err
	}

	for _, folder := range folders {
		var inUse bool
		err := er.Store.Update(ctx, passport, func(t *rows.Txn) error {
			inUse = t.IsUpstreamFolderInUse(folder)
			if inUse && !t.Account(passport).Erasing { // a 0.21.0 gate has assigned the folder to another customer
				journal.ReleaseFolderClaim(t, passport, folder, er.Now())
			}
			return nil
		})
		if err == nil && !inUse {
			err = er.deleteFolder(ctx, deleter, rows.Folder{Holder: passport, Path: folder})
		}
		if err != nil {
			return true, err
		}
	}
	return len(folders) > 0, nil
}

// deleteFolder deletes p's folder at the upstream. If the folder may belong to another customer, it is reserved instead of
// deleted. UpstreamFolders.CheckFilesErased then asks the provider to decide.
func (er *Eraser) deleteFolder(ctx context.Context, deleter *files.Deleter, p rows.Folder) error {
	if !deleter.UsesUpstream() {
		return nil
	}

	var keep bool
	err := er.Store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		folder := t.UpstreamFolderName(p.Path)
		c := t.ClaimOnFolder(p.Holder, folder)
		createdForHolder := files.StorageOwner{Provider: er.Provider.ID, Customer: c.Customer}.OwnsBlob(path.Base(folder))
		_, hasRival := t.ConflictingClaim(p.Holder, folder)
		keep = hasRival || !createdForHolder && files.IsFolderOwnerUncertain(t, c, p.Created)

		passedOn := hasRival && c.State == rows.ClaimReleased // the journal shows that the folder has a new owner
		if keep && !passedOn && c.Name == "" {
			c.Name = folder
			journal.RecordFolderClaim(t, c, rows.ClaimUncertain, er.Now())
		}
		return nil
	})
	if err != nil || keep {
		return err
	}
	return deleter.DeleteFolder(ctx, p)
}
