package erase

import (
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file removes an erased customer's rows from the store. gate.CustomerManager.Erase uses it, and so does a replay of the
// revocation journal.
//
// Only rows are removed here. The contents of the customer's files are deleted later, by background jobs that the erasure
// schedules.

// keepEndings is how long a company can still list its receipts after the grant's holder was erased. The receipts contain no
// passport, and the last receipt tells the company that the grant has ended.
const keepEndings = 30 * 24 * time.Hour

// An erasure removes all rows that belong to one customer. It uses only the store, and can be retried after a failure.
type erasure struct {
	store  rows.Store
	trash  *trash.Bin
	now    func() time.Time
	holder registry.ID

	// replayed is true if the erasure is replayed from the revocation journal. The customer may have joined again after the
	// original erasure, and their newer files must be kept.
	replayed bool
}

// ReplayErasure removes the rows of a customer whose erasure is recorded in a revocation journal or a backup. A grant that is
// still live after the journal replay shows that the original erasure was still waiting to verify the passport. If the customer
// has such a grant, ReplayErasure removes only the files, and schedules a job to finish the erasure.
func ReplayErasure(ctx context.Context, s rows.Store, now func() time.Time, passport registry.ID) error {
	e := erasure{store: s, trash: &trash.Bin{Store: s, Now: now}, now: now, holder: passport, replayed: true}
	undecided, err := grants.HasLiveGrant(ctx, s, passport, now())
	if err != nil {
		return err
	}
	if !undecided {
		return e.run(ctx)
	}

	if err := e.dropFiles(ctx); err != nil {
		return err
	}
	return e.update(ctx, func(t *rows.Txn) {
		a := t.Account(passport)
		a.Blocked = true
		a.Erasing = true
		t.PutAccount(passport, a)
		t.ScheduleJob(rows.DueImmediately, rows.JobErase, string(passport))
	})
}

// QueuedErasure is a row in a cleanup queue. It identifies an erased customer whose residual data LeftoverDataCleaner still has
// to find.
type QueuedErasure struct {
	// Customer and Period have the same meaning as in files.StorageOwner. Period is empty if the store had no such customer.
	Customer, Period string
	Replayed         bool
	Time             int64
	Restored         int64  // the value of rows.StoreInfo.Restored when the erasure was queued
	Run              string // identifies the cleanup run that handles this erasure (the run's storewalk goal)
}

// FailClosed zeroes a row that cannot be decoded, so that it matches no customer.
func (w *QueuedErasure) FailClosed() { *w = QueuedErasure{} }

// QueueErasureCleanup adds an erasure to the cleanup queue with the given key prefix.
func QueueErasureCleanup(t *rows.Txn, queuePrefix string, erasure QueuedErasure, now time.Time) {
	var storeRow rows.StoreInfo
	t.Get(rows.KeyGate, &storeRow)
	erasure.Time = now.Unix()
	erasure.Restored = storeRow.Restored
	t.Put(queuePrefix+rows.TimeKey(now)+rows.RandomName()[:8], erasure)
}

func (e erasure) run(ctx context.Context) error {
	for {
		var found bool
		if err := e.update(ctx, func(t *rows.Txn) { found = e.dropBatch(t) }); err != nil {
			return err
		}
		if !found {
			return e.update(ctx, e.dropAccount)
		}
	}
}

// dropFiles removes the customer's files, including those in the trash. It keeps the folders, because the gate needs their
// strands to tell whether the customer has moved to another vault, and thus whether to revoke the grants.
func (e erasure) dropFiles(ctx context.Context) error {
	for done := false; !done; {
		if err := e.update(ctx, func(t *rows.Txn) { done = e.dropFilesBatch(t) }); err != nil {
			return err
		}
	}
	return nil
}

func (e erasure) dropFilesBatch(t *rows.Txn) (done bool) {
	for _, p := range t.FoldersOf(e.holder) {
		if t.DeletePageWithPrefix(rows.PrefixDamage+rows.PrefixFile+p.Path+"/") || !e.trash.PurgeFileBatch(t, p) {
			return false
		}
	}
	return !e.dropTrashBatch(t)
}

// dropTrashBatch removes one batch of the customer's trash. It reports whether it found any.
func (e erasure) dropTrashBatch(t *rows.Txn) bool {
	prefix := rows.PrefixTrash + string(e.holder) + "/"
	for _, d := range rows.Scan[rows.TrashItem](t, prefix, "", rows.PageSize) {
		if d.Value.File.Blob != "" { // an item without a blob is a whole folder
			e.trash.ReleaseFileStorage(t, e.holder, d.Value.File)
		}
	}
	return t.DeletePageWithPrefix(prefix) || t.DeletePageWithPrefix(rows.PrefixDamage+prefix)
}

func (e erasure) update(ctx context.Context, fn func(*rows.Txn)) error {
	return e.store.Update(ctx, e.holder, func(t *rows.Txn) error { fn(t); return nil })
}

// dropBatch removes one batch of the customer's rows: first grants, then folders, then the trash, the folder index and the
// receipts. It reports whether it found any.
func (e erasure) dropBatch(t *rows.Txn) bool {
	holderKey := string(e.holder) + "/"
	if batch := rows.Scan[rows.RawValue](t, rows.PrefixHolderGrant+holderKey, "", rows.PageSize); len(batch) > 0 {
		for _, g := range batch {
			e.stripGrant(t, grant.Name(g.Key))
		}
		return true
	}

	if ownFolders := t.FoldersOf(e.holder); len(ownFolders) > 0 {
		p := ownFolders[0]

		// First delete the damage rows of the folder's files. When no such row is left, delete the folder itself.
		if !t.DeletePageWithPrefix(rows.PrefixDamage + rows.PrefixFile + p.Path + "/") {
			e.trash.PurgeFolderBatch(t, p)
		}
		rewindIntegrityCheck(t, rows.PrefixFile+p.Path+"/")
		return true
	}

	if e.dropTrashBatch(t) || t.DeletePageWithPrefix(rows.PrefixHolderFolder+holderKey) {
		return true
	}
	if isCompany(t, e.holder) {
		return false
	}
	return t.DeletePageWithPrefix(rows.PrefixReceipt + holderKey)
}

// isCompany reports whether id is a company. A provider can make a company a customer by mistake, and then erase that customer.
// The company's receipts must survive the erasure, because they belong to grants that other customers gave to the company.
func isCompany(t *rows.Txn, id registry.ID) bool {
	var text string
	var row rows.Grant
	first := rows.Scan[rows.RawValue](t, rows.PrefixReceipt+string(id)+"/", "", 1)
	if len(first) == 0 || rows.DecodeRow("", first[0].Value, &text) != nil {
		return false
	}

	r, err := grant.ParseReceipt(text)
	return err == nil && t.Get(rows.PrefixGrant+string(r.Grant), &row) && row.Content.Grantee.ID == id
}

// stripGrant ends a grant, and removes every field that could identify a passport. Only the company, the expiry and the grant's
// ending remain. The stripped row tells the company that the grant has ended, and prevents a second deposit. grants/retention.go
// removes the row later.
func (e erasure) stripGrant(t *rows.Txn, name grant.Name) {
	var row rows.Grant
	var signed rows.SignedGrantAndReceipts
	key := string(name)
	t.Get(rows.PrefixGrant+key, &row)
	t.Get(rows.PrefixGrantTexts+key, &signed)

	if row.IsActiveOrPaused() {
		journal.ApplyGrantEnding(t, journal.GrantEnding{Grant: name}, &row)
		t.ScheduleJob(rows.DueImmediately, rows.JobReceipt, key) // the job signs the revocation's receipt
	}

	t.DeletePageWithPrefix(rows.PrefixGrant + key + "/") // the access counts
	row.Content = grant.Content{Grantee: row.Content.Grantee, Exp: row.Content.Exp}
	row.Appended = rows.Usage{}
	row.Deposit.Key = ""
	row.Deposit.Time = 0

	t.Put(rows.PrefixGrant+key, row)
	t.Put(rows.PrefixGrantTexts+key, rows.SignedGrantAndReceipts{Ended: signed.Ended})
	t.Put(rows.PrefixStripped+key, e.now().Add(keepEndings).Unix())
	t.Delete(rows.PrefixHolderGrant + string(e.holder) + "/" + key)
}

// dropAccount deletes the account and its usage, and queues the scans for the customer's residual data.
func (e erasure) dropAccount(t *rows.Txn) {
	holderKey := string(e.holder)

	waiting := QueuedErasure{Customer: rows.PassportAlias(e.holder), Period: accounts.ReadCustomer(t, e.holder).JournalAlias(e.holder),
		Replayed: e.replayed}
	QueueErasureCleanup(t, rows.PrefixErasedRows, waiting, e.now())
	QueueErasureCleanup(t, rows.PrefixErasedFiles, waiting, e.now())

	for _, remains := range t.LeftoverFoldersOf(e.holder) {
		if remains.Value == rows.LeftByMove { // by now, the folder has been deleted or a claim tracks it
			t.ForgetLeftoverFolder(e.holder, remains.Key)
		}
	}
	// The original erasure may have failed to delete an upstream folder, so reserve every folder that the customer has claimed.
	// If a folder was in fact deleted, the journal has an entry that releases it.
	if e.replayed {
		for _, c := range t.FolderClaimsOf(e.holder) {
			c.Reserved = true
			t.PutClaim(c)
		}
	}

	t.Lock(rows.PrefixUsage)
	t.DeletePageWithPrefix(rows.PrefixUsage + holderKey + "/")
	if !isCompany(t, e.holder) {
		t.Delete(rows.PrefixReceipt + holderKey + "~") // this row holds the time of the last receipt
	}
	t.Delete(rows.PrefixAccount + holderKey)
	t.Delete(rows.PrefixCustomer + holderKey)

	rewindIntegrityCheck(t, rows.PrefixAccount+holderKey)
	rewindIntegrityCheck(t, rows.PrefixTrash+holderKey)
}

// rewindIntegrityCheck resets the saved position of the integrity check if the position has this prefix. The position is a row
// key, and so could identify the erased customer. The integrity check then restarts at the first row of that key's type.
func rewindIntegrityCheck(t *rows.Txn, prefix string) {
	if at := (rows.IntegrityCheckProgress{}); t.Get(rows.KeyIntegrityCheck, &at) && strings.HasPrefix(at.After, prefix) {
		at.After = prefix[:2] // the row type, such as "f/"
		t.Put(rows.KeyIntegrityCheck, at)
	}
}
