package replay

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
)

// This file repairs a store that has lost writes, as after a restore from a backup. The revocation journal is a file outside the
// store, with an entry for each revocation, deletion, block and the like. Replaying the journal keeps those operations in force.
//
// Deleted folders and files stay in the trash until they are purged.
//
// An entry's counter rises within the holder's account, and is approximately the time in microseconds. A row keeps the counter of
// the last entry that changed it, in the field Act (BlockAct in an account). Comparing the two counters shows whether an entry is
// newer than the row.

// Replayer applies journal entries to a store that may have lost them. An entry changes only rows that are older than the entry,
// so journals can be replayed in any order, and more than once. A replay changes only rows, and never contacts an upstream
// storage server.
//
// An entry that revokes or replaces a grant is applied immediately, and so is an entry that claims a folder. Other entries
// identify their subject (a folder, a customer or an invitation) only by a hash, called the alias. A matcher finds the rows for
// those entries.
type Replayer struct {
	store         rows.Store
	trash         *trash.Bin
	now           func() time.Time
	tempDir       string
	AlreadyStored map[string]bool // entries to skip, in text form, because the store already has them

	// AppliedEndings counts the grant endings that changed the store. AppliedOthers counts the other entries that changed it.
	AppliedEndings, AppliedOthers int
}

// New returns a Replayer for a store. A long journal needs a temporary file in tempDir.
func New(s rows.Store, now func() time.Time, tempDir string) *Replayer {
	return &Replayer{store: s, trash: &trash.Bin{Store: s, Now: now}, now: now, tempDir: tempDir}
}

// Run replays the lines of journals. If it returns a *journal.LineError, a line was unreadable, and all other lines were
// replayed.
func (r *Replayer) Run(ctx context.Context, journals ...io.Reader) error {
	m := newMatcher(r.tempDir)
	defer m.close()

	var badLine error
	for _, lines := range journals {
		err := journal.ReadEntries(lines, func(e journal.Entry) error { return r.read(ctx, m, e) })
		if _, ok := errors.AsType[*journal.LineError](err); err != nil && !ok {
			return err
		}
		badLine = cmp.Or(badLine, err)
	}

	err := m.match(ctx, r.store, func(key string, entries []journal.Entry) error { return r.apply(ctx, key, entries) })
	return cmp.Or(err, badLine)
}

// The read method applies an entry that ends a grant or claims a folder. It queues any other entry in m.
func (r *Replayer) read(ctx context.Context, m *matcher, e journal.Entry) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if len(r.AlreadyStored) > 0 && r.AlreadyStored[e.String()] {
		return nil
	}
	if claim, ok := e.FolderClaim(); ok {
		changed, err := journal.ReplayFolderClaim(ctx, r.store, claim)
		if changed {
			r.AppliedOthers++
		}
		return err
	}
	if e.Kind != journal.EntryEndGrant {
		return m.addEntry(e)
	}

	changed, err := journal.ReplayGrantEnding(ctx, r.store, e.Ending)
	if changed {
		r.AppliedEndings++
	}
	return err
}

// apply applies entries, which are sorted newest first, to the row with this key.
func (r *Replayer) apply(ctx context.Context, key string, entries []journal.Entry) error {
	kind, name, _ := strings.Cut(key, "/")
	switch kind + "/" {
	case rows.PrefixAccount:
		return r.block(ctx, registry.ID(name), entries[0])
	case rows.PrefixCustomer:
		return r.erase(ctx, registry.ID(name), entries[0])
	case rows.PrefixInvitation, rows.PrefixInvitationInfo:
		return r.cancel(ctx, key, name, entries)
	}

	var p rows.Folder
	if found, err := r.store.Read(ctx, key, &p); !found || p.JournalAlias() != entries[0].Subject {
		return err
	}
	return r.folderAndFiles(ctx, p, entries)
}

// folderAndFiles applies the entries for a folder, and then the entries for its files.
func (r *Replayer) folderAndFiles(ctx context.Context, p rows.Folder, all []journal.Entry) error {
	byName := map[string][]journal.Entry{}
	for _, a := range all {
		byName[a.Name] = append(byName[a.Name], a)
	}

	entries := byName[""] // for the folder itself
	// Apply the folder's newest delete or undelete. Then purge the folder if its newest entry is a purge.
	if i := slices.IndexFunc(entries, func(a journal.Entry) bool { return a.Kind != journal.EntryPurge }); i >= 0 {
		if err := r.folder(ctx, p, entries[i]); err != nil {
			return err
		}
	}
	if len(entries) > 0 && entries[0].Kind == journal.EntryPurge && p.Act < entries[0].Counter {
		return r.purgeFolder(ctx, p, entries[0])
	}

	delete(byName, "")
	if len(byName) == 0 {
		return nil
	}
	return r.files(ctx, p, byName)
}

// The block method applies a customer's newest block or unblock, unless the account has a newer one.
func (r *Replayer) block(ctx context.Context, passport registry.ID, last journal.Entry) error {
	return r.store.Update(ctx, passport, func(t *rows.Txn) error {
		var a rows.Account
		if t.Get(rows.PrefixAccount+string(passport), &a) && a.BlockAct < last.Counter {
			a.Blocked = last.Kind == journal.EntryBlock
			a.BlockAct = last.Counter
			a.Counter = max(a.Counter, last.Counter)
			t.PutAccount(passport, a)
			r.AppliedOthers++
		}
		return nil
	})
}

// The erase method repeats a customer's erasure. If the erasure is already in progress, this method does nothing:
// maintenance.Sweeper will finish the erasure, and also delete the files at an upstream.
func (r *Replayer) erase(ctx context.Context, passport registry.ID, entry journal.Entry) error {
	var mustErase bool
	err := r.store.View(ctx, func(t *rows.Txn) error {
		var a rows.Account
		c := accounts.ReadCustomer(t, passport)
		if !t.Get(rows.PrefixAccount+string(passport), &a) || a.Erasing || c.JournalAlias(passport) != entry.Subject {
			return nil
		}

		// Keep a customer who rejoined after the erasure. Usually the entry does not even match such a customer, because a
		// customer's alias includes the time of joining (the field Since). However, Since is 0 if the customer joined under an
		// earlier release. In that case, a folder that is newer than the erasure shows that the customer rejoined.
		erasedAt := entry.Counter / 1e6 // in seconds, like Created
		hasNewerPlace := slices.ContainsFunc(t.FoldersOf(passport), func(p rows.Folder) bool { return p.Created > erasedAt })
		mustErase = c.Since != 0 || !hasNewerPlace
		return nil
	})
	if err != nil || !mustErase {
		return err
	}

	r.AppliedOthers++
	return erase.ReplayErasure(ctx, r.store, r.now, passport)
}

// cancel removes an invitation that was cancelled, or whose customer was erased. It also removes a redeemed invitation if the
// store has lost the redemption, so that the code cannot be used twice. The key identifies one of the invitation's two rows.
func (r *Replayer) cancel(ctx context.Context, key, hash string, entries []journal.Entry) error {
	cancelled := slices.ContainsFunc(entries, func(e journal.Entry) bool { return e.Version != journal.InvitationRedeemed })
	return r.store.Update(ctx, registry.ID(rows.PrefixInvitation+hash), func(t *rows.Txn) error {
		unredeemed := t.Get(rows.PrefixInvitation+hash, new(rows.RawValue))
		if unredeemed || cancelled && t.Get(key, new(rows.RawValue)) {
			accounts.DropInvitation(t, hash)
			r.AppliedOthers++
		}
		return nil
	})
}

// The folder method applies a folder's newest delete or undelete, unless the stored row is newer.
func (r *Replayer) folder(ctx context.Context, p rows.Folder, last journal.Entry) error {
	return r.store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		var current rows.Folder
		if !t.Get(rows.PrefixStrandFolder+p.Path, &current) || current.JournalAlias() != last.Subject || current.Act >= last.Counter {
			return nil
		}

		t.Delete(rows.PrefixFolderSeen + p.Path) // deletion removed the folder from the upstream, so stop expecting it there
		current.Act = last.Counter
		switch {
		case last.Kind == journal.EntryDelete && current.Deleted == "":
			r.trash.DeleteFolder(t, current, last.Version)
			if last.Version == journal.DeletedByProvider {
				trash.MarkRemovedIfNoFolders(t, current.Holder)
			}
		case last.Kind == journal.EntryUndelete && current.Deleted != "":
			r.trash.UndeleteFolder(t, current)
		default:
			t.Put(rows.PrefixStrandFolder+p.Path, current)
		}

		r.AppliedOthers++
		return nil
	})
}

// purgeFolder permanently removes a folder, including its files in the trash. It removes the folder's row last, so that the next
// replay can finish an interrupted purge.
func (r *Replayer) purgeFolder(ctx context.Context, p rows.Folder, purge journal.Entry) error {
	r.AppliedOthers++
	prefix := rows.PrefixTrash + string(p.Holder) + "/"
	err := rows.ForEachUndamagedRow(ctx, r.store, prefix, func(id string, d rows.TrashItem) error {
		if d.Path != p.Path || d.Name == "" {
			return nil
		}
		return r.store.Update(ctx, p.Holder, func(t *rows.Txn) error {
			if t.Get(prefix+id, &d) {
				t.Delete(prefix + id)
				r.trash.ReleaseFileStorage(t, p.Holder, d.File)
			}
			return nil
		})
	})

	if err != nil {
		return err
	}

	for {
		done, err := r.purgeFolderBatch(ctx, p, purge)
		if done || err != nil {
			return err
		}
	}
}

// purgeFolderBatch removes one batch of a folder's files, and reports whether the folder is gone.
func (r *Replayer) purgeFolderBatch(ctx context.Context, p rows.Folder, purge journal.Entry) (done bool, _ error) {
	err := r.store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		var current rows.Folder
		if !t.Get(rows.PrefixStrandFolder+p.Path, &current) || current.JournalAlias() != purge.Subject {
			done = true
			return nil
		}

		done = r.trash.PurgeFolderBatch(t, current)
		if done {
			t.Delete(rows.PrefixTrash + string(p.Holder) + "/" + current.Deleted)
			accounts.RecordDepartureIfNoFolders(t, p.Holder, time.UnixMicro(purge.Counter))
		}
		return nil
	})
	return done, err
}

// The files method applies the entries for the files in a folder. The map byName is keyed by the alias of the file name.
func (r *Replayer) files(ctx context.Context, p rows.Folder, byName map[string][]journal.Entry) error {
	subject := p.JournalAlias()
	prefix := rows.PrefixTrash + string(p.Holder) + "/"

	// Entries identify a file only by a hash of its name. To find the real names, hash the name of each live or trashed file.
	found := map[string][]string{} // file name -> keys of its versions in the trash
	err := rows.ForEachRow(ctx, r.store, rows.PrefixFile+p.Path+"/", func(name string, _ rows.RawValue) error {
		if byName[rows.HashedAlias(subject, name)] != nil {
			found[strings.Clone(name)] = nil
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = rows.ForEachUndamagedRow(ctx, r.store, prefix, func(id string, d rows.TrashItem) error {
		if d.Path == p.Path && byName[rows.HashedAlias(subject, d.Name)] != nil {
			found[d.Name] = append(found[d.Name], prefix+id)
		}
		return nil
	})
	if err != nil {
		return err
	}

	for name, versions := range found {
		err := r.store.Update(ctx, p.Holder, func(t *rows.Txn) error {
			r.file(t, rows.FileLocation{Holder: p.Holder, Path: p.Path, Name: name}, versions, byName[rows.HashedAlias(subject, name)])
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// The file method applies the entries for one file name, which are sorted newest first. The "versions" argument holds the keys of
// the file's versions in the trash.
func (r *Replayer) file(t *rows.Txn, at rows.FileLocation, versions []string, entries []journal.Entry) {
	if r.remove(t, at, versions, entries) {
		r.AppliedOthers++
	}

	h := readHistory(t, at, versions)
	for _, a := range entries {
		if a.Kind == journal.EntryDelete || a.Kind == journal.EntryUndelete {
			h.apply(a)
		}
	}
	if h.store(t, at, r.trash) {
		r.AppliedOthers++
	}
}

// The remove method permanently deletes each version of the file that is older than an EntryRemove, or that an EntryPurge names.
func (r *Replayer) remove(t *rows.Txn, at rows.FileLocation, versions []string, entries []journal.Entry) (changed bool) {
	gone := func(f rows.File) bool {
		return slices.ContainsFunc(entries, func(a journal.Entry) bool {
			removed := a.Kind == journal.EntryRemove && f.AccountCounterAtWrite() < a.Counter
			purged := a.Kind == journal.EntryPurge && a.Version == f.Blob
			return removed || purged
		})
	}

	if live := t.File(at); live != nil && gone(*live) {
		// Move the live version to the trash. The loop below drops it from there.
		key := r.trash.ReplaceFileWithoutJournal(t, at, nil, rows.Usage{}, 0)
		versions = append(slices.Clip(versions), key)
	}
	for _, key := range versions {
		if d := (rows.TrashItem{}); t.Get(key, &d) && gone(d.File) {
			t.Delete(key)
			r.trash.ReleaseFileStorage(t, at.Holder, d.File)
			changed = true
		}
	}
	return changed
}
