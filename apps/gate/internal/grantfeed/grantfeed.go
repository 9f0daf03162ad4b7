package grantfeed

import (
	"context"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Feed serves the grant feed at GET dcann/news, where a company polls for its new receipts and for file changes under its grants.
//
// A company learns only how many changes there were under a grant, and only while the grant is valid. Checking validity may need
// a registry lookup, and a file write must not wait for that lookup. A write therefore only records a pending change, in a
// rows.PrefixUncounted row with the key "<folder's path> <grant's name>" (rows/subscriptions.go). Feed.count later checks the
// grant, and adds the pending changes to the grant's total.
type Feed struct {
	Store  rows.Store
	Guard  *rollback.Guard
	Access *grants.AccessChecker
	Now    func() time.Time
	Log    *slog.Logger
}

// CountPendingFileChanges is the background task that adds the file changes in one rows.PrefixUncounted row to their grant's
// total. After a failure the row is kept, and CountAllPendingFileChanges retries it.
func (nf *Feed) CountPendingFileChanges(ctx context.Context, rowKey string, _ <-chan struct{}) {
	if err := nf.count(ctx, rowKey); err != nil && ctx.Err() == nil {
		nf.Log.Error("a file change could not be recorded for its subscribers: the gate will retry", "error", err)
	}
	timeutil.Sleep(ctx, noticeGap) // the pause coalesces the many writes of an import
}

// CountAllPendingFileChanges counts the pending changes that a crash, an outage or a repair of the store has left behind.
func (nf *Feed) CountAllPendingFileChanges(ctx context.Context) error {
	return rows.ForEachRow(ctx, nf.Store, rows.PrefixUncounted, func(key string, _ rows.RawValue) error { return nf.count(ctx, key) })
}

// The method count checks the grant named in the row key. If the grant is valid, the row's pending changes are added to the
// grant's total. If the grant is invalid, the changes are dropped. If its validity cannot be decided now, the changes are left
// for later.
func (nf *Feed) count(ctx context.Context, key string) error {
	path, name, _ := strings.Cut(key, " ")
	const noTokenKey, noAction = "", "" // check only that the grant is valid
	a, refusal := nf.Access.Authorize(ctx, grant.Name(name), noTokenKey, noAction, func([]string) string { return path })
	reason := grant.ReasonOf(refusal)
	if refusal != nil && reason == "" { // an internal error, not a decision on the grant
		return refusal
	}
	undecided := reason == grant.Paused || reason == grant.PassportMoving || reason == grant.Unverifiable
	if undecided || vault.Temporary(refusal) {
		return nil
	}

	var row rows.Grant
	if _, err := nf.Store.Read(ctx, rows.PrefixGrant+name, &row); err != nil {
		return err
	}
	return nf.Store.Update(ctx, row.Content.Iss, func(t *rows.Txn) error {
		var n int64
		if !t.Get(rows.PrefixUncounted+key, &n) {
			return nil
		}

		t.Delete(rows.PrefixUncounted + key)
		if refusal == nil && nf.Access.ReauthorizeInTxn(t, a) == nil {
			nf.addChanges(t, a.Name, row.Content.Grantee.ID, n)
		}
		return nil
	})
}

// addChanges adds n to a grant's total, and moves the grant to the end of its company's list of changes.
func (nf *Feed) addChanges(t *rows.Txn, name grant.Name, company registry.ID, n int64) {
	t.Lock(string(company))
	list := rows.PrefixGrantFeed + string(company)
	var row rows.FileChangeCount
	if t.Get(rows.PrefixChangeCount+string(name), &row) {
		t.Delete(list + "/" + row.Cursor)
	}

	row = rows.FileChangeCount{Count: row.Count + n, Cursor: t.NextListCursor(list, nf.Now())}
	t.Put(rows.PrefixChangeCount+string(name), row)
	t.Put(list+"/"+row.Cursor, vault.Change{Grant: name, Count: row.Count})
	t.QueueNotification(company)
}

// Cursor holds a company's positions in its list of receipts and in its list of changes. It also holds the time of the last
// restore before the cursor was issued. A cursor from GET dcann/receipts is valid too, and has only the receipt position.
type Cursor struct{ receipt, change, restored string }

var cursorPattern = regexp.MustCompile(`^([0-9a-f]{14})?(?:\.([0-9a-f]{14})?\.([0-9]{1,19}))?$`)

// ParseCursor parses the query parameter "after", which may be empty.
func ParseCursor(text string) (Cursor, error) {
	m := cursorPattern.FindStringSubmatch(text)
	if m == nil {
		return Cursor{}, grant.Errorf(vault.Invalid,
			"the query parameter 'after' is invalid: expected the value of the field 'next' from the previous page")
	}
	return Cursor{m[1], m[2], m[3]}, nil
}

// maxChanges limits the changes in a page. A company stores all of a page's changes before it fetches the next page, so a large
// page could delay a revocation that follows.
const maxChanges = 100

// ReadPage returns the page of a company's grant feed that follows a cursor.
//
// If the store has lost writes since the cursor was issued, the feed is reset. By default the feed restarts from the beginning,
// because a client may respond to a reset by discarding everything that it has read. With rewindOnlyToLoss, the feed rewinds only
// to the start of the lost period, if that start is known.
func (nf *Feed) ReadPage(ctx context.Context, company registry.ID, afterCursor Cursor, rewindOnlyToLoss bool) (page vault.News, _ error) {
	receipts := rows.PrefixReceipt + string(company)
	changed := rows.PrefixGrantFeed + string(company)
	read := func(t *rows.Txn) error {
		cursor := afterCursor
		restored := strconv.FormatInt(nf.Guard.LastRestoreUnix(), 10)
		var newest int64
		t.Get(changed+"~", &newest) // this row holds the time of the list's last entry

		restoredSince := cursor.restored != "" && cursor.restored != restored
		receiptLost := cursor.receipt != "" && !t.Get(receipts+"/"+cursor.receipt, new(rows.RawValue))
		changeLost := cursor.change > rows.TimeKey(time.UnixMicro(newest))
		page = vault.News{Reset: restoredSince || receiptLost || changeLost}

		switch {
		case restoredSince && rewindOnlyToLoss:
			cursor = rewind(t, company, cursor, receiptLost)
			cursor.change = min(cursor.change, rows.TimeKey(time.UnixMicro(newest)))
		case page.Reset:
			cursor = Cursor{}
		}

		// If the feed was rewound only to the start of the lost period, return the new cursor without any receipts. Clients
		// assume that a page with Reset set starts at each grant's first receipt, so later receipts would look like a gap.
		if page.Reset && cursor.receipt != "" {
			page.Next = cursor.receipt + "." + cursor.change + "." + restored
			page.More = true
			return nil
		}

		for _, e := range rows.Scan[string](t, receipts+"/", cursor.receipt, rows.PageSize) {
			page.Receipts = append(page.Receipts, vault.ReceiptLine{Cursor: e.Key, Receipt: e.Value})
			cursor.receipt = e.Key
			if origin, ok := originOf(t, e.Value); ok {
				page.Origins = append(page.Origins, origin)
			}
		}

		for _, e := range rows.Scan[vault.Change](t, changed+"/", cursor.change, maxChanges) {
			page.Changed = append(page.Changed, e.Value)
			cursor.change = e.Key
		}

		page.Next = cursor.receipt + "." + cursor.change + "." + restored
		page.More = len(page.Receipts) == rows.PageSize || len(page.Changed) == maxChanges
		return nil
	}

	err := nf.Guard.ReadWithRollbackCheck(ctx, func() error { return nf.Store.View(ctx, read) })
	return page, err
}

// clockMargin allows for clock skew between the timestamps of receipts. After a restore, the gate's clock may be this far behind
// the clock that was in use during the lost period.
const clockMargin = time.Minute

// The function rewind takes a cursor that was issued before a restore, and moves it back to the last receipt before the lost
// writes. The new cursor must name an existing receipt, or the next page would have Reset set again.
func rewind(t *rows.Txn, company registry.ID, c Cursor, receiptLost bool) Cursor {
	known, _ := strconv.ParseInt(c.restored, 10, 64)
	from, lost := rollback.ReadLossHistory(t).FirstLossAfter(known)
	if !lost && !receiptLost {
		return c
	}
	if !lost { // a migration lost the cursor's receipt, which was for a revocation made while the gate was read-only
		var storeRow rows.StoreInfo
		t.Get(rows.KeyGate, &storeRow)
		from = time.UnixMicro(storeRow.Migrated).Unix()
	}

	// There may have been two restores, and the cursor may date from between them. If the first restore used an older backup than
	// the second, the company has missed some older receipts. Start from the beginning to be safe.
	if receiptLost && from <= known {
		return Cursor{}
	}

	start := time.Unix(from, 0)
	if receiptLost {
		start = start.Add(-clockMargin)
	}

	back := Cursor{change: min(c.change, rows.TimeKey(start))}
	if last := grants.ReceiptsBefore(t, company, start.UnixMicro(), 1); len(last) > 0 {
		back.receipt = min(c.receipt, last[0].Key)
	}
	return back
}

// maxRenewals limits how many replaced grants originOf follows.
const maxRenewals = 32

// originOf takes the receipt of a revoked grant, and follows the chain of grants that it replaced. The chain may lead to a grant
// that this vault does not have, as after a move from another vault. The result then names that missing grant. A company that
// knows only the missing grant can thus tell that the revocation concerns it.
func originOf(t *rows.Txn, receipt string) (_ vault.Origin, ok bool) {
	r, err := grant.ParseReceipt(receipt)
	var row rows.Grant
	if err != nil || r.Event != grant.EventRevoked || !t.Get(rows.PrefixGrant+string(r.Grant), &row) {
		return vault.Origin{}, false
	}

	for range maxRenewals {
		c := row.Content
		if c.Iss == "" || c.Replaces == "" { // the holder was erased, or the chain began at this vault
			break
		}
		row = rows.Grant{}
		if !t.Get(rows.PrefixGrant+string(c.Replaces), &row) {
			return vault.Origin{Grant: r.Grant, Holder: c.Iss, Replaces: c.Replaces, Iat: c.Iat}, true
		}
		if c.Succeeds(c.Replaces, &row.Content) != nil { // not a valid replacement
			break
		}
	}
	return vault.Origin{}, false
}
