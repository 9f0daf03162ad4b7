package files

import (
	"context"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file finishes a strand's move out of a vault that has an upstream. Only the wallet knows what it has copied, so the wallet
// names the files to delete. The gate deletes no folders, because a server may delete them recursively. A file that was missing
// from an incomplete listing may therefore be left behind, but it is never destroyed.

// RemoveCopiedFiles deletes the named files, which a move has copied to another vault, from a folder at the upstream.
func (u UpstreamFolders) RemoveCopiedFiles(ctx context.Context, movedFolder rows.Folder, fileNames []string) error {
	folder, err := rows.Query(ctx, u.Store, func(t *rows.Txn) string { return t.UpstreamFolderName(movedFolder.Path) })
	if err != nil {
		return err
	}

	var stored []string
	for _, name := range fileNames {
		if err := vault.CheckName(name); err != nil {
			return err
		}
		stored = append(stored, vault.StoredName(name))
	}

	// The folder may vanish with its last file, and UpstreamFolders.verify must not mistake that for a lost disk.
	if err := u.Store.DeleteKeys(ctx, []string{rows.PrefixFolderSeen + movedFolder.Path}); err != nil {
		return err
	}
	return wrapUpstreamError(u.Vault.RemoveFiles(ctx, folder+"/", stored))
}

// CheckEmptyAfterMove checks whether a folder still has files at the end of its move. Remaining files are an error if the wallet
// claims to have copied everything, unless the folder is already deleted. Otherwise they are only logged.
func (u UpstreamFolders) CheckEmptyAfterMove(ctx context.Context, movedFolder rows.Folder, copied vault.Copied) error {
	folder, err := rows.Query(ctx, u.Store, func(t *rows.Txn) string { return t.UpstreamFolderName(movedFolder.Path) })
	if err != nil {
		return err
	}

	left, err := u.Vault.HasFiles(ctx, folder+"/")
	if err != nil || !left {
		return wrapUpstreamError(err)
	}
	if copied == vault.CopiedAll && movedFolder.Deleted == "" {
		return grant.Errorf(vault.Precondition, "the old folder was kept, because it lists files that the move has not copied: "+
			"repeat this step")
	}

	u.Tester.log.Warn("a move has left files at the upstream: they stay until the customer is erased",
		"place", movedFolder.Path, "customer", rows.PassportAlias(movedFolder.Holder))
	return nil
}
