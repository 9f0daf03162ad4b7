package gate

import (
	"context"
	"io"
	"os"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/backup"
	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file has the provider's administrative operations. A rejected operation returns a *grant.Error whose reason is defined in
// package vault.
//
// A gate keeps its state as key-value rows in a store. File contents are either blobs, which the gate stores itself, or at an
// upstream: an existing storage server behind the gate.

// Argument and result types of the administrative operations.
type (
	FolderInfo       = folders.FolderInfo
	FolderFilter     = folders.FolderFilter
	FolderAssignment = folders.Assignment
	DamagedFile      = damage.DamagedFile
	Orphan           = files.Orphan
)

// CustomerManager returns the API for managing customers and invitations.
func (g *Gate) CustomerManager() *CustomerManager { return g.customers }

// EachFolder calls fn for each folder that matches filter, ordered by passport, and stops at the first error.
func (g *Gate) EachFolder(ctx context.Context, filter FolderFilter, fn func(FolderInfo) error) error {
	return g.folders.EachFolder(ctx, filter, fn)
}

// AssignFolder assigns a folder to a passport, under the given strandID. The provider chooses the folder, for example an
// account's directory at the upstream. Some folder names, such as "anna@example.org", are not valid strand paths. For such a
// name, the strand gets a random path that is mapped to the folder.
//
// AssignFolder is idempotent. A new assignment fails unless the registry proves that the passport is active.
func (g *Gate) AssignFolder(ctx context.Context, passport registry.ID, strandID, folderName string) (FolderAssignment, error) {
	if err := rows.ReadOnlyMode(g.config.ReadOnly).CheckWritable(); err != nil {
		return FolderAssignment{}, err
	}
	if err := g.folders.RequireActivePassportOrFolderOwner(ctx, passport, folderName); err != nil {
		return FolderAssignment{}, err
	}

	p, err := g.folders.AssignFolder(ctx, passport, strandID, folderName)
	if err != nil || g.config.Upstream == nil {
		return p, err
	}

	found, err := g.config.Upstream.HasEntryWithExactName(ctx, "", p.Folder+"/")
	if err != nil {
		p.Warning = "the gate could not check that the upstream has this folder: " + err.Error()
	} else if !found {
		p.Warning = "the upstream has no folder with this name, so the customer will find it empty: check its spelling"
	}

	// Remember the folder, so that the gate notices if the upstream loses it.
	g.upstream.RecordWhetherFolderExists(ctx, rows.FileLocation{Holder: passport, Path: p.Path}, files.ExpectFolder)
	return p, nil
}

// RemoveFolder deletes the folder at folderPath, as if its holder had deleted it. The folder's grants are revoked, unless the holder
// has moved to another vault. If the folder has live grants and the gate cannot get a proof of the passport, RemoveFolder changes
// nothing and fails with grant.CountryUnreachable. A holder whose last folder is removed needs a new invitation.
func (g *Gate) RemoveFolder(ctx context.Context, folderPath string) error {
	return g.folders.RemoveByPath(ctx, folderPath)
}

// UnassignFolder undoes AssignFolder at a gate with an upstream. It ends grants as RemoveFolder does, but leaves the upstream's
// files untouched. The holder cannot undelete the folder, and the provider can assign it again immediately.
//
// UnassignFolder also works if the folder's assignment was lost in a restore. It works too on a folder that an erasure skipped
// because the folder's owner was uncertain.
func (g *Gate) UnassignFolder(ctx context.Context, folderPath string) error {
	if g.config.Upstream == nil {
		return grant.Errorf(vault.Invalid, "only an upstream can keep the files of a removed folder, and this gate stores them itself: "+
			"remove the folder with its files, which its holder can undelete for four days")
	}
	return g.folders.UnassignByPath(ctx, folderPath)
}

// SetCustomerBlocked blocks or unblocks a customer. A blocked customer cannot add folders, files or grants, and no company can
// read under the customer's grants. The customer can still read and delete data, and revoke grants.
func (g *Gate) SetCustomerBlocked(ctx context.Context, passport registry.ID, blocked bool) error {
	return accounts.SetCustomerBlocked(ctx, g.store, g.now, passport, blocked)
}

// RemoveFile removes a file permanently, including its versions in the trash. The filePath argument is the folder's path and the
// file's name, joined by "/".
func (g *Gate) RemoveFile(ctx context.Context, filePath string) error {
	return g.files.RemoveFilePermanently(ctx, filePath)
}

// RotateTokenSecret replaces the secret that protects access tokens, for example after the store has leaked. It takes about a second.
// When it returns, all gates that share the store reject earlier tokens, and clients must request new ones.
func (g *Gate) RotateTokenSecret(ctx context.Context) error { return g.secrets.Rotate(ctx) }

// PromoteRestoredStore declares that this gate's restored or copied store permanently replaces the original. Until the store is
// promoted, Gate.ReadinessChecks reports a warning, and background jobs delete nothing at an upstream or in shared blob storage such as a
// bucket.
//
// One call covers all gates that share the store. PromoteRestoredStore is idempotent, and can take half a minute. It fails if the
// original gate is still running.
func (g *Gate) PromoteRestoredStore(ctx context.Context) error {
	return g.ownership.PromoteCopyToOriginal(ctx)
}

// CheckIntegrityOfAllFiles reads all files immediately and at full speed, and updates the list of damaged files. It also adds missing
// digests and checksums to the files and grants from earlier releases. The gate runs the same check slowly in the background: see
// Config.ScrubEvery.
func (g *Gate) CheckIntegrityOfAllFiles(ctx context.Context) error {
	return damage.NewIntegrityCheck(g.damages).CheckAllFiles(ctx)
}

// EachDamagedFile calls fn for each file that a read, a backup or the integrity check has found damaged, and stops at the first
// error.
func (g *Gate) EachDamagedFile(ctx context.Context, fn func(DamagedFile) error) error {
	return g.damages.ForEachDamagedFile(ctx, func(_ damage.FileVersion, f damage.DamagedFile) error { return fn(f) })
}

// DamagedFileCount returns the number of damaged files. The count is cached for up to a minute, so the call does no I/O.
func (g *Gate) DamagedFileCount() int64 { return g.damages.DamagedFileCount() }

// FindOrphanedData finds the blobs and upstream folders that no row refers to. It returns those of the given passport, or of all
// passports if the argument is empty. It scans all blobs, and changes nothing. The error is errors.ErrUnsupported if the upstream
// cannot list folders.
func (g *Gate) FindOrphanedData(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	return g.orphans.FindByPassport(ctx, passport)
}

// HasFolders reports whether a gate's store contains at least one folder. It changes nothing.
func HasFolders(ctx context.Context, store storage.Rows) (found bool, _ error) {
	return rows.NewStore(store).HasRows(ctx, rows.PrefixStrandFolder)
}

// RunMaintenance runs all due maintenance, such as purging expired files from the trash, immediately and at full speed. The gate
// also runs it in the background. A failed job is retried ten minutes later.
func (g *Gate) RunMaintenance(ctx context.Context) error {
	return g.maintenance.RunAllDueMaintenance(ctx)
}

// MaintenanceBacklog returns the progress of background work, across all gates that share the store.
func (g *Gate) MaintenanceBacklog(ctx context.Context) (MaintenanceBacklog, error) {
	return readBacklog(ctx, g.store)
}

// WriteBackup writes a consistent snapshot of all folders, grants and receipts, while the gate keeps serving. If withFiles is set
// and the gate has no upstream, the snapshot includes the content of all files. A backup contains personal data, but none of the
// gate's secrets. A damaged file does not stop a backup: RestoreResult.Damaged counts such files.
func (g *Gate) WriteBackup(ctx context.Context, w io.Writer, withFiles bool) error {
	var storeRow rows.StoreInfo
	if _, err := g.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return err
	} else if storeRow.StoreID() != g.guard.StoreID() { // the store has been replaced since the gate started
		return rollback.ErrStoreReplaced
	}

	// Include the latest traffic counts if possible. A backup must work even if the store is full.
	_ = g.meter.Save(ctx)

	// Ignore the error, because a backup must work even if the journal's disk has failed. In that case, a restore uses the
	// journal offset in the last heartbeat.
	journalSize, _ := g.journal.Size()

	// The backup's header records the time of the last write, and 0 there means that the store has no customer data. An unknown
	// time is therefore written as rollback.UnknownLastWriteTime (1).
	lastWrite := max(g.guard.LastWriteUnixMicro(), rollback.UnknownLastWriteTime)
	header := backup.Header{Format: storeRow.Format, Provider: g.config.Provider, Time: g.now().Unix(),
		Files: withFiles && g.config.Blobs != nil, ReadOnly: g.config.ReadOnly,
		Written: lastWrite, Journal: g.journal.ID(), JournalSize: journalSize}
	return backup.Write(ctx, w, g.damages, header, g.backupTempDirs())
}

// backupTempDirs returns the candidate directories for a backup's temporary file, in order of preference. In the list, "" stands
// for the system's temporary directory. That directory is always included, because a backup must work when the gate's own disk is
// full or has failed. It cannot be the only candidate, because it is read-only in many containers.
func (g *Gate) backupTempDirs() []string {
	if os.Getenv("TMPDIR") != "" || !g.config.HasRoom() {
		return []string{"", g.config.TempDir}
	}
	return []string{g.config.TempDir, ""}
}
