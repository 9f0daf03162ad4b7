package gate

import (
	"context"
	"io"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file has the provider's operations. A refusal is a *grant.Error with a reason of package vault.

// Invite returns a code with which one passport gets its first place. The code expires after valid.
func (g *Gate) Invite(ctx context.Context, valid time.Duration) (code string, _ error) {
	code, _, err := g.customers.Invite(ctx, valid, Profile{})
	return code, err
}

// Customers returns the operations on customers and invitations.
func (g *Gate) Customers() *Customers { return g.customers }

// Places calls fn for each place, in the order of passports, and stops at the first error.
func (g *Gate) Places(ctx context.Context, filter PlaceFilter, fn func(PlaceInfo) error) error {
	return g.places.each(ctx, filter, fn)
}

// AddPlace gives a passport the place with this id at a path that the provider chooses, such as that of an
// account in the vault behind the gate. It can be repeated.
func (g *Gate) AddPlace(ctx context.Context, passport registry.ID, id, path string) error {
	_, err := g.MapPlace(ctx, passport, id, path)
	return err
}

// MapPlace is AddPlace, and returns the place. If folder cannot be the path of a strand, as with anna@example.org, the
// place gets a random path that leads to that folder of the upstream.
func (g *Gate) MapPlace(ctx context.Context, passport registry.ID, id, folder string) (MappedPlace, error) {
	if err := readOnly(g.config.ReadOnly).check(); err != nil {
		return MappedPlace{}, err
	}

	p, err := g.places.addAt(ctx, passport, id, folder)
	if err != nil || g.config.Upstream == nil {
		return p, err
	}

	found, err := g.config.Upstream.Has(ctx, "", p.Folder+"/")
	if err != nil {
		p.Warning = "the gate could not check that the upstream has this folder: " + err.Error()
	} else if !found {
		p.Warning = "the upstream has no folder with this name, so the customer will find the place empty: check its spelling"
	}

	g.upstream.note(ctx, target{holder: passport, path: p.Path}, true)
	return p, nil
}

// RemovePlace revokes the grants of the place at a path, and deletes it as its holder could. After her
// last place, she needs a new invitation.
func (g *Gate) RemovePlace(ctx context.Context, path string) error {
	return g.places.removeAt(ctx, path)
}

// Block blocks or unblocks a customer. A blocked passport gets no new place, file or grant, and nobody reads
// under its grants. It can still read and delete its data, and revoke.
func (g *Gate) Block(ctx context.Context, passport registry.ID, blocked bool) error {
	return g.customers.block(ctx, passport, blocked)
}

// RemoveFile removes a file for good, with its versions that could be brought back. route is the path of its
// place, "/" and its name.
func (g *Gate) RemoveFile(ctx context.Context, route string) error { return g.files.remove(ctx, route) }

// Upgrade raises the format of the store, and so turns on grants with shapes or subscribe at all gates that share it. Call
// it once no gate of an earlier release runs: such a gate no longer starts on the store.
// It can be repeated, and not undone. A gate with a storage.Exclusive store needs no call.
func (g *Gate) Upgrade(ctx context.Context) error { return g.format.raise(ctx) }

// Scrub reads all files now, at full speed, and brings the list of damaged ones up to date. It also gives the files
// and grants of earlier releases their digests and checksums. A gate does the same slowly, once a week.
func (g *Gate) Scrub(ctx context.Context) error { return newScrub(g.damages, false).all(ctx) }

// DamagedFiles calls fn for each file that a read, a backup or the scrub has found damaged, and stops at the first error.
func (g *Gate) DamagedFiles(ctx context.Context, fn func(DamagedFile) error) error {
	return g.damages.each(ctx, func(_ version, f DamagedFile) error { return fn(f) })
}

// DamagedCount returns the number of those files as of the last minute. It does no I/O.
func (g *Gate) DamagedCount() int64 { return g.damages.count.Load() }

// Orphans returns the orphans that can be traced to a passport, or all if that is empty. It lists all blobs, and changes
// nothing. The error is errors.ErrUnsupported if Blobs is no storage.Lister, or if the upstream has no listings.
func (g *Gate) Orphans(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	return g.orphans.of(ctx, passport)
}

// HasPlaces reports whether the rows of a gate have a place of a customer. It changes nothing.
func HasPlaces(ctx context.Context, r storage.Rows) (found bool, _ error) {
	err := newStore(r).view(ctx, func(t *rows) error { found = t.hasPlaces(); return nil })
	return found, err
}

// Sweep does the work that is due, such as removing what can no longer be brought back. A gate calls it every
// minute. Work that fails is tried again ten minutes later.
func (g *Gate) Sweep(ctx context.Context) error { return g.upkeep.sweep(ctx) }

// Backup writes all places, grants and receipts as of one moment, while the gate serves. With withFiles, and
// without an upstream, it also has the content of all files. A backup has personal data, and no secret of
// the gate. A damaged file stops no backup: Restored.Damaged counts those files.
func (g *Gate) Backup(ctx context.Context, w io.Writer, withFiles bool) error {
	var own gateRow
	if _, err := g.store.read(ctx, keyGate, &own); err != nil {
		return err
	} else if own.id() != g.guard.stamps.storeID {
		return errStoreReplaced
	}
	_ = g.meter.save(ctx) // a full store must stop no backup
	header := backupHeader{Format: own.Format, Provider: g.config.Provider, Time: g.now().Unix(),
		Files: withFiles && g.config.Blobs != nil, ReadOnly: g.config.ReadOnly, Written: max(g.guard.stamps.written.Load(), longAgo)}
	return writeBackup(ctx, w, g.damages, header)
}
