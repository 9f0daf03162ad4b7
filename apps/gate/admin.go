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

// This file has the provider's administrative operations. A rejected operation returns a *grant.Error with a reason of
// package vault.
//
// A place is the folder of one strand (one part of a holder's data). A gate keeps its state as key-value rows in a store.
// File contents are either blobs, which the gate stores itself, or at an upstream: an existing storage server behind the
// gate.

// The arguments and results of these operations.
type (
	PlaceInfo   = folders.Info
	PlaceFilter = folders.Filter
	MappedPlace = folders.Mapped
	DamagedFile = damage.File
	Orphan      = files.Orphan
)

// Customers returns the operations on customers and invitations.
func (g *Gate) Customers() *Customers { return g.customers }

// Places calls fn for each place, in the order of passports, and stops at the first error.
func (g *Gate) Places(ctx context.Context, filter PlaceFilter, fn func(PlaceInfo) error) error {
	return g.places.Each(ctx, filter, fn)
}

// AddPlace gives a passport the place with this id in a folder that the provider chooses, such as an account's folder in the
// upstream. If folder is not a valid strand path, such as anna@example.org, the place gets a random path that is mapped to that
// folder. It is idempotent. It fails unless the registry proves that the passport is active.
func (g *Gate) AddPlace(ctx context.Context, passport registry.ID, id, folder string) (MappedPlace, error) {
	if err := rows.ReadOnly(g.config.ReadOnly).Check(); err != nil {
		return MappedPlace{}, err
	}
	if err := g.places.RequirePassport(ctx, passport); err != nil {
		return MappedPlace{}, err
	}

	p, err := g.places.AddAt(ctx, passport, id, folder)
	if err != nil || g.config.Upstream == nil {
		return p, err
	}

	found, err := g.config.Upstream.Has(ctx, "", p.Folder+"/")
	if err != nil {
		p.Warning = "the gate could not check that the upstream has this folder: " + err.Error()
	} else if !found {
		p.Warning = "the upstream has no folder with this name, so the customer will find it empty: check its spelling"
	}

	// Remember the folder, so that the gate notices if the upstream loses it.
	g.upstream.RecordFolder(ctx, rows.Target{Holder: passport, Path: p.Path}, files.ExpectFolder)
	return p, nil
}

// RemovePlace deletes the place at a path as its holder could. It revokes the place's grants, unless the holder has moved
// away. If there are live grants and the passport cannot be proved, it changes nothing, and fails with
// grant.CountryUnreachable. A holder whose last place is removed needs a new invitation.
func (g *Gate) RemovePlace(ctx context.Context, path string) error {
	return g.places.RemoveAt(ctx, path)
}

// UnassignPlace undoes AddPlace at a gate with an upstream. It ends grants as RemovePlace does, but leaves the folder untouched,
// and the holder cannot undelete the place. The folder can be assigned again at once. It also undoes an AddPlace that a restore
// has lost, and releases a folder that an erase has kept because its owner was in doubt.
func (g *Gate) UnassignPlace(ctx context.Context, path string) error {
	if g.config.Upstream == nil {
		return grant.Errorf(vault.Invalid, "only an upstream can keep the files of a removed folder, and this gate stores them itself: "+
			"remove the folder with its files, which its holder can undelete for four days")
	}
	return g.places.UnassignAt(ctx, path)
}

// Block blocks or unblocks a customer. A blocked passport gets no new place, file or grant, and nobody reads
// under its grants. It can still read and delete its data, and revoke.
func (g *Gate) Block(ctx context.Context, passport registry.ID, blocked bool) error {
	return accounts.SetBlocked(ctx, g.store, g.now, passport, blocked)
}

// RemoveFile removes a file permanently, including its versions in the trash. route is the path of its place, "/" and its
// name.
func (g *Gate) RemoveFile(ctx context.Context, route string) error { return g.files.Remove(ctx, route) }

// RotateSecret replaces the secret of access tokens, as after a leak of the store. It takes a second. When it returns, all gates
// on the store refuse earlier tokens, and clients must get new ones.
func (g *Gate) RotateSecret(ctx context.Context) error { return g.secrets.Rotate(ctx) }

// Promote says that this gate's store, a restored or copied one, replaces the original for good. Until then, the gate's jobs
// delete nothing at an upstream or in a storage.Marker, such as a bucket, and Ready warns. One call serves all gates on the
// store. It is idempotent, and can take half a minute. It fails if the original still runs.
func (g *Gate) Promote(ctx context.Context) error { return g.ownership.Promote(ctx) }

// Scrub reads all files now, at full speed, and updates the list of damaged files. It also adds the digests and checksums
// that files and grants of earlier releases lack. A gate does the same slowly: see Config.ScrubEvery.
func (g *Gate) Scrub(ctx context.Context) error {
	return damage.NewScrub(g.damages).All(ctx)
}

// DamagedFiles calls fn for each file that a read, a backup or the scrub has found damaged, and stops at the first error.
func (g *Gate) DamagedFiles(ctx context.Context, fn func(DamagedFile) error) error {
	return g.damages.Each(ctx, func(_ damage.Version, f damage.File) error { return fn(f) })
}

// DamagedCount returns the number of damaged files, which is up to a minute old. It does no I/O.
func (g *Gate) DamagedCount() int64 { return g.damages.Count() }

// Orphans returns the blobs or upstream folders of a passport that no row refers to, or all of them if passport is empty. It
// lists all blobs, and changes nothing. The error is errors.ErrUnsupported if the upstream cannot list folders.
func (g *Gate) Orphans(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	return g.orphans.Of(ctx, passport)
}

// HasPlaces reports whether a gate's store has at least one place. It changes nothing.
func HasPlaces(ctx context.Context, r storage.Rows) (found bool, _ error) {
	return rows.NewStore(r).HasRows(ctx, rows.PrefixPlace)
}

// Sweep does the maintenance that is due, such as purging expired files from the trash, now and at full speed. A gate does
// the same in the background. A job that fails is retried ten minutes later.
func (g *Gate) Sweep(ctx context.Context) error { return g.maintenance.Sweep(ctx) }

// Backlog returns how far the background work of all gates on the store is.
func (g *Gate) Backlog(ctx context.Context) (Backlog, error) { return readBacklog(ctx, g.store) }

// Backup writes a consistent snapshot of all places, grants and receipts, while the gate serves. If withFiles is set and the
// gate has no upstream, it includes the content of all files. A backup contains personal data, but no secret of the gate. A
// damaged file does not stop a backup: Restored.Damaged counts such files.
func (g *Gate) Backup(ctx context.Context, w io.Writer, withFiles bool) error {
	var storeRow rows.Gate
	if _, err := g.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return err
	} else if storeRow.StoreID() != g.guard.StoreID() { // not the store that the gate started with
		return rollback.ErrStoreReplaced
	}

	// Include the latest traffic counts if possible. A backup must work even if the store is full.
	_ = g.meter.Save(ctx)

	// A backup must also work if the journal's disk has failed. A restore then goes by the last heartbeat.
	journalSize, _ := g.journal.Size()

	// 0 would say that the store has no customer data, so rollback.UnknownTime (1) is the minimum.
	lastWrite := max(g.guard.LastWrite(), rollback.UnknownTime)
	header := backup.Header{Format: storeRow.Format, Provider: g.config.Provider, Time: g.now().Unix(),
		Files: withFiles && g.config.Blobs != nil, ReadOnly: g.config.ReadOnly,
		Written: lastWrite, Journal: g.journal.ID(), JournalSize: journalSize}
	return backup.Write(ctx, w, g.damages, header, g.backupTempDirs())
}

// backupTempDirs returns the directories for a backup's temporary file, the best first. "" is the system's, which is read-only in
// many containers. It still counts, because a backup must work when the gate's own disk is full or has failed.
func (g *Gate) backupTempDirs() []string {
	if os.Getenv("TMPDIR") != "" || !g.config.HasRoom() {
		return []string{"", g.config.TempDir}
	}
	return []string{g.config.TempDir, ""}
}
