package trash

import (
	"context"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Bin keeps deleted folders, and deleted or overwritten files, for accounts.TrashRetention. The holder can undelete them in that
// time. Then a scheduled job purges them.
//
// An account has two totals for its quota: Live excludes the trash, and Held includes it.
//
// Deletes and undeletes also go into the revocation journal, which is replayed if the store loses writes. Each journal entry gets
// the next value of a counter in the holder's account. The counter is approximately the time in microseconds. The row of the
// folder or file keeps the entry's counter in its Act field, so that a replay can tell whether an entry is newer than the row.
type Bin struct {
	Store rows.Store
	Now   func() time.Time

	Provider *lookups.Provider // supplies the registry's time; nil in a replay, which never calls PurgeItem

	ByInvitation bool // a new customer needs an invitation from the provider
}

// The keep method moves the named file of folder p into the trash. If the name is empty, the method moves the folder itself. It
// returns the ID to pass to Undelete.
func (tr *Bin) keep(t *rows.Txn, p rows.Folder, name string, f rows.File) (id string) {
	now := tr.Now()
	id = rows.TimeKey(now) + rows.RandomName()[:8]
	key := string(p.Holder) + "/" + id
	if tr.Provider != nil {
		now = tr.Provider.NowUpperBound()
	}
	t.Put(rows.PrefixTrash+key, rows.TrashItem{Place: p.ID, Path: p.Path, Name: name, File: f, Time: now.Unix()})
	t.ScheduleJob(now.Add(accounts.TrashRetention), rows.JobPurge, key)
	return id
}

// ReplaceFile stores newFile at the target, or deletes the file there if newFile is nil. It moves the old version to the trash.
// If it deletes the file, it also adds an entry to the revocation journal.
//
// withTrashChange is the change in the account's usage including the trash (Account.Held). It is the size of a new upload, and
// zero when a file only enters or leaves the trash.
func (tr *Bin) ReplaceFile(t *rows.Txn, target rows.FileLocation, newFile *rows.File, withTrashChange rows.Usage) {
	var counter int64
	if p := (rows.Folder{}); newFile == nil && t.Get(rows.PrefixStrandFolder+target.Path, &p) {
		entry := journal.NewEntry(p, journal.EntryDelete, target.Name)
		if old := t.File(target); old != nil {
			entry.Version = old.Blob
		}
		counter = journal.QueueEntryWithNextCounter(t, target.Holder, tr.Now(), entry)
	} else if newFile != nil && newFile.Act == 0 { // a new version, not an undeleted one
		newFile.Counter = journal.IncrementAccountCounter(t, target.Holder, tr.Now())
	}

	tr.ReplaceFileWithoutJournal(t, target, newFile, withTrashChange, counter)
}

// ReplaceFileWithoutJournal is like ReplaceFile, but adds no journal entry. deletionCounter is the counter of the deletion's
// journal entry, or 0 if no counter needs to be recorded. The result is the key of the old version in the trash.
func (tr *Bin) ReplaceFileWithoutJournal(t *rows.Txn, target rows.FileLocation, newFile *rows.File, withTrashChange rows.Usage,
	deletionCounter int64) (trashKey string) {
	var p rows.Folder
	var change rows.Usage
	t.Get(rows.PrefixStrandFolder+target.Path, &p)

	if old := t.File(target); old != nil {
		old.Act = max(old.Act, deletionCounter)
		id := tr.keep(t, p, target.Name, *old)
		trashKey = rows.PrefixTrash + string(p.Holder) + "/" + id
		change.AddOrSubtract(-1, rows.Usage{Files: 1, Bytes: old.Size})
	}

	if newFile == nil {
		t.Delete(rows.PrefixFile + target.RelativeURLPath())
	} else {
		t.Put(rows.PrefixFile+target.RelativeURLPath(), newFile)
		change.AddOrSubtract(1, rows.Usage{Files: 1, Bytes: newFile.Size})
	}

	accounts.AddFolderUsage(t, p, change, withTrashChange)
	t.RecordFileChange(target) // for the companies that subscribe to changes
	return trashKey
}

// DeleteFolder moves a folder into the trash, and stores the folder's updated row. The "cause" argument is a value such as
// journal.DeletedByMove. The same value is recorded in the Version field of the journal entry.
func (tr *Bin) DeleteFolder(t *rows.Txn, folder rows.Folder, cause string) {
	if cause == journal.DeletedByMove {
		t.RecordLeftoverFolder(folder.Holder, t.UpstreamFolderName(folder.Path), rows.LeftByMove)
	}

	a := t.Account(folder.Holder)
	a.Live.AddOrSubtract(-1, folder.Usage)
	folder.Deleted = tr.keep(t, folder, "", rows.File{Size: folder.Usage.Bytes})
	folder.Frozen = false // the deletion ends a move to another vault
	t.PutAccount(folder.Holder, a)
	t.Put(rows.PrefixStrandFolder+folder.Path, folder)
	accounts.RecordDepartureIfNoFolders(t, folder.Holder, time.UnixMicro(folder.Act)) // a customer without folders has left the vault
}

// MarkRemovedIfNoFolders flags a customer as removed if they have no live folder left. Such a customer needs a new invitation.
func MarkRemovedIfNoFolders(t *rows.Txn, holder registry.ID) {
	if a := t.Account(holder); a.Customer && a.Live.Places == 0 {
		a.Removed = true
		t.PutAccount(holder, a)
	}
}

// UndeleteFolder takes a folder out of the trash, and stores its row.
func (tr *Bin) UndeleteFolder(t *rows.Txn, folder rows.Folder) {
	t.Delete(rows.PrefixTrash + string(folder.Holder) + "/" + folder.Deleted)
	t.ForgetLeftoverFolder(folder.Holder, t.UpstreamFolderName(folder.Path))
	a := t.Account(folder.Holder)
	a.Live.AddOrSubtract(1, folder.Usage)
	folder.Deleted = ""
	a.Removed = false
	t.PutAccount(folder.Holder, a)
	t.Put(rows.PrefixStrandFolder+folder.Path, folder)

	const away = false // having a folder makes the holder a customer again
	accounts.RecordDepartureOrReturn(t, folder.Holder, away, time.UnixMicro(folder.Act))
}

// List returns a page of a holder's trash.
func (tr *Bin) List(ctx context.Context, holder registry.ID, cursor string) (vault.DeletedList, error) {
	var l vault.DeletedList
	err := tr.Store.View(ctx, func(t *rows.Txn) error {
		holdStart := rollback.ReadLossHistory(t).TrashPurgeSuspendedSince() // after a loss of writes, each item's retention period restarts
		for i, e := range rows.Scan[rows.TrashItem](t, rows.PrefixTrash+string(holder)+"/", cursor, rows.PageSize) {
			d := e.Value
			item := vault.Deleted{ID: e.Key, Place: d.Place, Path: d.Path, Name: d.Name, Size: d.File.Size,
				Deleted: time.Unix(d.Time, 0).UTC(), Until: time.Unix(max(d.Time, holdStart), 0).UTC().Add(accounts.TrashRetention)}
			if d.Name != "" {
				item.SHA256 = hex.EncodeToString(d.File.SHA256)
				item.Stored = time.Unix(d.File.Modified, 0).UTC()
			}

			l.Items = append(l.Items, item)
			if i == rows.PageSize-1 {
				l.Next = e.Key
			}
		}
		return nil
	})
	return l, err
}

// Undelete restores a file or a folder from the trash. It ignores the quota, because someone with a stolen key could have filled
// the quota to prevent the restore.
func (tr *Bin) Undelete(ctx context.Context, holder registry.ID, a rows.Account, itemID string) error {
	if a.Blocked {
		return rows.ErrCustomerBlocked
	}
	if a.Removed && tr.ByInvitation {
		return accounts.ErrCustomerRemoved
	}

	return tr.Store.Update(ctx, holder, func(t *rows.Txn) error {
		var d rows.TrashItem
		var p rows.Folder
		key := rows.PrefixTrash + string(holder) + "/" + itemID
		if !t.Get(key, &d) || !t.Get(rows.PrefixStrandFolder+d.Path, &p) || p.Holder != holder {
			return grant.Errorf(vault.NotFound, "no deleted item has this id: it was restored already, or is over four days old")
		}

		t.Delete(key)
		if d.Name == "" {
			if _, found := t.ConflictingClaim(holder, t.UpstreamFolderName(p.Path)); found {
				return grant.Errorf(vault.Conflict, "the provider has given this folder to somebody else")
			}
			if c := t.ClaimOnFolder(holder, t.UpstreamFolderName(p.Path)); c.State != "" {
				journal.RecordFolderClaim(t, c, rows.ClaimAssigned, tr.Now())
			}
			p.Act = journal.QueueEntryWithNextCounter(t, holder, tr.Now(), journal.NewEntry(p, journal.EntryUndelete, ""))
			tr.UndeleteFolder(t, p)
			return nil
		}

		if p.Frozen {
			return rows.ErrStrandMoving
		}
		at := rows.FileLocation{Holder: holder, Path: d.Path, Name: d.Name}
		if err := t.CheckNameConflict(at); err != nil {
			return err
		}

		entry := journal.NewEntry(p, journal.EntryUndelete, d.Name)
		entry.Version = d.File.Blob
		d.File.Act = journal.QueueEntryWithNextCounter(t, holder, tr.Now(), entry)
		tr.ReplaceFile(t, at, &d.File, rows.Usage{})
		return nil
	})
}

// ErrPurgeOnHold means that purges are suspended: see Bin.PurgeItem.
var ErrPurgeOnHold = errors.New("the store is waiting for a revocation journal to be replayed")

// PurgeItem permanently removes an item from the trash. The key is passport + "/" + ID. The wasRequested flag is false if the
// item has merely expired. PurgeItem returns ErrPurgeOnHold if the store has recently lost writes and a journal is not yet
// replayed, because that journal may undelete the item.
//
// Only a requested purge goes into the journal. A replay must not remove a version that merely expired, because after a restore
// from a backup that version may be the newest one left.
func (tr *Bin) PurgeItem(ctx context.Context, trashKey string, wasRequested bool) error {
	passport, _, _ := strings.Cut(trashKey, "/")
	holder := registry.ID(passport)
	for {
		var done bool
		err := tr.Store.Update(ctx, holder, func(t *rows.Txn) (err error) {
			done, err = tr.purgeBatch(t, holder, trashKey, wasRequested)
			return err
		})
		if done || err != nil {
			return err
		}
	}
}

// PurgeAll purges what a customer has deleted so far, at the provider's request.
func (tr *Bin) PurgeAll(ctx context.Context, passport registry.ID) error {
	// Skip the items that are deleted during this call. Trash IDs begin with the deletion time, so those items sort after this
	// key.
	began := rows.TimeKey(tr.Now().Add(time.Microsecond))
	err := rows.ForEachRow(ctx, tr.Store, rows.PrefixTrash+string(passport)+"/", func(id string, _ rows.RawValue) error {
		if id >= began {
			return nil
		}
		const onRequest = true // as opposed to expiry
		return tr.PurgeItem(ctx, string(passport)+"/"+id, onRequest)
	})
	if errors.Is(err, ErrPurgeOnHold) {
		return grant.Errorf(vault.Conflict, "the purge was stopped, "+
			"because the gate's store was rolled back and may list files as deleted that the customer has restored. "+
			"Replay the missing journal or wait four days; to make room now, raise the quota")
	}
	return err
}

// purgeBatch runs one transaction of PurgeItem, and reports whether the item is gone. A large folder needs several transactions.
func (tr *Bin) purgeBatch(t *rows.Txn, holder registry.ID, key string, requested bool) (done bool, _ error) {
	var d rows.TrashItem
	if !t.Get(rows.PrefixTrash+key, &d) {
		return true, nil
	}
	holdStart := rollback.ReadLossHistory(t).TrashPurgeSuspendedSince()
	if holdStart != 0 && tr.Provider.NowLowerBound().Before(time.Unix(holdStart, 0).Add(accounts.TrashRetention)) {
		return false, ErrPurgeOnHold
	}

	var p rows.Folder
	ownsFolder := t.Get(rows.PrefixStrandFolder+d.Path, &p) && p.Holder == holder // an unfinished erasure may have freed the path
	if d.Name != "" {
		tr.ReleaseFileStorage(t, holder, d.File)
	} else if ownsFolder {
		if gone := tr.PurgeFolderBatch(t, p); !gone {
			return false, nil
		}
	}

	if ownsFolder && requested {
		entry := journal.NewEntry(p, journal.EntryPurge, d.Name)
		entry.Version = d.File.Blob
		journal.QueueEntryWithNextCounter(t, holder, tr.Now(), entry)
	}
	t.Delete(rows.PrefixTrash + key)
	return true, nil
}

// ReleaseFileStorage frees the quota of a file whose row is deleted, and schedules the deletion of its blob.
func (tr *Bin) ReleaseFileStorage(t *rows.Txn, holder registry.ID, f rows.File) {
	a := t.Account(holder)
	a.Held.AddOrSubtract(-1, rows.Usage{Files: 1, Bytes: f.Size})
	t.PutAccount(holder, a)
	t.ScheduleJob(rows.DueImmediately, rows.JobDeleteBlob, f.Blob)
}

// PurgeFileBatch permanently removes one batch of a folder's files. It returns true after the last batch.
func (tr *Bin) PurgeFileBatch(t *rows.Txn, folder rows.Folder) (done bool) {
	// First delete the files' revision rows. If they fill more than one page, continue in the next call.
	revisionKeys := rows.PrefixRevision + folder.Path + " "
	found := t.DeletePageWithPrefix(revisionKeys)
	if found && len(rows.Scan[rows.RawValue](t, revisionKeys, "", 1)) > 0 {
		return false
	}

	batch := rows.Scan[rows.File](t, rows.PrefixFile+folder.Path+"/", "", rows.PageSize)
	var dropped, change rows.Usage
	for _, e := range batch {
		t.Delete(rows.PrefixFile + folder.Path + "/" + e.Key)
		t.ScheduleJob(rows.DueImmediately, rows.JobDeleteBlob, e.Value.Blob)
		dropped.AddOrSubtract(1, rows.Usage{Files: 1, Bytes: e.Value.Size})
	}

	change.AddOrSubtract(-1, dropped)
	accounts.AddFolderUsage(t, folder, change, change)
	return len(batch) < rows.PageSize
}

// PurgeFolderBatch is like PurgeFileBatch, but also removes the folder after the last batch.
func (tr *Bin) PurgeFolderBatch(t *rows.Txn, p rows.Folder) (done bool) {
	if !tr.PurgeFileBatch(t, p) {
		return false
	}
	accounts.AddFolderUsage(t, p, rows.Usage{Places: -1}, rows.Usage{Places: -1})

	for _, s := range p.Strands {
		t.Delete(rows.PrefixDisclosure + p.Path + " " + string(s.Digest))
	}
	if folder := t.UpstreamFolderName(p.Path); folder != p.Path {
		t.Delete(rows.PrefixUpstreamFolder + p.Path)
		t.Delete(rows.PrefixFolderPath + folder)
	}
	t.Delete(rows.PrefixHolderFolder + string(p.Holder) + "/" + p.Path)
	t.Delete(rows.PrefixUnaccepted + string(p.Holder) + "/" + p.Path)
	t.Delete(rows.PrefixFolderSeen + p.Path)
	t.Delete(rows.PrefixStrandFolder + p.Path)
	return true
}

// HasTrashedFiles reports whether the trash contains any item from the folder.
func HasTrashedFiles(t *rows.Txn, folder rows.Folder) bool {
	for after := ""; ; {
		batch := rows.Scan[rows.TrashItem](t, rows.PrefixTrash+string(folder.Holder)+"/", after, rows.PageSize)
		for _, e := range batch {
			after = e.Key
			if e.Value.Path == folder.Path {
				return true
			}
		}
		if len(batch) < rows.PageSize {
			return false
		}
	}
}
