package gate

import (
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file removes an erased customer's rows from the store. Customers.Erase uses it, and so does a replay of the journal
// (the file of revocations and deletions that is applied again after the store has lost commits).
//
// Only rows are removed here. For the contents of the customer's files, the erasure schedules jobs: rows that make the gate do
// the work later, in the background.

// keepEndings is how long a company can still list its receipts after their holder was erased. The receipts contain no
// passport, and the last one tells the company that the grant has ended.
const keepEndings = 30 * 24 * time.Hour

// erasure removes the rows that are filed under one customer. It uses only the store, and can be repeated after a failure.
type erasure struct {
	store  store
	trash  *trash
	now    func() time.Time
	holder registry.ID

	// replayed is true if the erase comes from the journal. The customer may have joined again since, and the files of
	// that later period must stay.
	replayed bool
}

// repeatErase removes the rows of a customer whose erase is known from a journal or a backup.
func repeatErase(ctx context.Context, s store, now func() time.Time, passport registry.ID) error {
	e := erasure{store: s, trash: &trash{store: s, now: now}, now: now, holder: passport, replayed: true}
	return e.run(ctx)
}

// waitingErasure is an erased customer whose remains eraseCleanup must still search for.
type waitingErasure struct {
	Customer, Period string // as in nameOrigin; Period is empty if the store did not know her
	Replayed         bool
	Time             int64
	Restored         int64  // gateRow.Restored at that time
	Run              string // the goal of the run that serves it
}

// FailClosed leaves an erasure that matches nobody.
func (w *waitingErasure) FailClosed() { *w = waitingErasure{} }

// queueErasure adds an erasure to the queue with this prefix.
func queueErasure(t *txn, queue string, w waitingErasure, now time.Time) {
	var storeRow gateRow
	t.get(keyGate, &storeRow)
	w.Time = now.Unix()
	w.Restored = storeRow.Restored
	t.put(queue+timeKey(now)+randomName()[:8], w)
}

func (e erasure) run(ctx context.Context) error {
	for {
		var found bool
		if err := e.update(ctx, func(t *txn) { found = e.dropBatch(t) }); err != nil {
			return err
		}
		if !found {
			return e.update(ctx, e.dropAccount)
		}
	}
}

func (e erasure) update(ctx context.Context, fn func(*txn)) error {
	return e.store.update(ctx, e.holder, func(t *txn) error { fn(t); return nil })
}

// dropBatch removes one batch of the customer's rows: first grants, then places (the customer's folders), then the trash and
// the lists. It reports whether it found any.
func (e erasure) dropBatch(t *txn) bool {
	holderKey := string(e.holder) + "/"
	if batch := scan[rawValue](t, prefixHolderGrant+holderKey, "", pageSize); len(batch) > 0 {
		for _, g := range batch {
			e.stripGrant(t, grant.Name(g.key))
		}
		return true
	}

	if ownPlaces := t.placesOf(e.holder); len(ownPlaces) > 0 {
		p := ownPlaces[0]

		// First delete the marks on the place's damaged files, and the place itself once none is left.
		if !t.deleteBatch(prefixDamage + prefixFile + p.Path + "/") {
			e.trash.dropPlace(t, p)
		}
		rewindScrub(t, prefixFile+p.Path+"/")
		return true
	}

	for _, d := range scan[trashItem](t, prefixTrash+holderKey, "", pageSize) {
		t.schedule(e.now(), jobDeleteBlob, d.value.File.Blob)
	}
	for _, prefix := range []string{prefixTrash, prefixDamage + prefixTrash, prefixHolderPlace} {
		if t.deleteBatch(prefix + holderKey) {
			return true
		}
	}
	if isGrantee(t, e.holder) {
		return false
	}
	return t.deleteBatch(prefixReceipt + holderKey)
}

// isGrantee reports whether id is a company, whose receipts belong to grants that others gave to it. A provider can give a
// company a place by mistake, and then erase that customer. The company's receipts must survive this.
func isGrantee(t *txn, id registry.ID) bool {
	var text string
	var row grantRow
	first := scan[rawValue](t, prefixReceipt+string(id)+"/", "", 1)
	if len(first) == 0 || decodeRow("", first[0].value, &text) != nil {
		return false
	}

	r, err := grant.ParseReceipt(text)
	return err == nil && t.get(prefixGrant+string(r.Grant), &row) && row.Content.Grantee.ID == id
}

// stripGrant ends a grant, and keeps only the fields that identify no passport: the grantee, the expiry and how it ended.
// They tell the grantee that the grant has ended, and prevent a second deposit. retention.go removes the row later.
func (e erasure) stripGrant(t *txn, name grant.Name) {
	var row grantRow
	var signed grantTexts
	key := string(name)
	t.get(prefixGrant+key, &row)
	t.get(prefixGrantTexts+key, &signed)

	if row.isLive() {
		applyEnding(t, grantEnding{Grant: name}, &row)
		t.schedule(e.now(), jobReceipt, key) // signs the receipt of the revocation
	}

	t.deleteBatch(prefixGrant + key + "/") // the access counts
	row.Content = grant.Content{Grantee: row.Content.Grantee, Exp: row.Content.Exp}
	row.Appended = usage{}
	row.Deposit.Key = ""
	row.Deposit.Time = 0

	t.put(prefixGrant+key, row)
	t.put(prefixGrantTexts+key, grantTexts{Ended: signed.Ended})
	t.put(prefixStripped+key, e.now().Add(keepEndings).Unix())
	t.delete(prefixHolderGrant + string(e.holder) + "/" + key)
}

// dropAccount deletes the account and its usage, and queues the searches for the customer's remains.
func (e erasure) dropAccount(t *txn) {
	holderKey := string(e.holder)

	waiting := waitingErasure{Customer: passportAlias(e.holder), Period: readCustomer(t, e.holder).alias(e.holder), Replayed: e.replayed}
	queueErasure(t, prefixErasedRows, waiting, e.now())
	queueErasure(t, prefixErasedFiles, waiting, e.now())

	t.lock(prefixUsage)
	t.deleteBatch(prefixUsage + holderKey + "/")
	if !isGrantee(t, e.holder) {
		t.delete(prefixReceipt + holderKey + "~") // the time of the last receipt
	}
	t.delete(prefixAccount + holderKey)
	t.delete(prefixCustomer + holderKey)

	rewindScrub(t, prefixAccount+holderKey)
	rewindScrub(t, prefixTrash+holderKey)
}

// rewindScrub resets the saved position of the scrub, the background check of all files, if the position has this prefix.
// The position is a row's key, and so could identify the erased customer. The scrub restarts at the first row of the same
// type.
func rewindScrub(t *txn, prefix string) {
	if at := (scrubRow{}); t.get(keyScrub, &at) && strings.HasPrefix(at.After, prefix) {
		at.After = prefix[:2] // the row type, such as "f/"
		t.put(keyScrub, at)
	}
}
