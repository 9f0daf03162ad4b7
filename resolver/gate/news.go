package gate

import (
	"context"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/tasks"
)

// newsFeed serves GET dcann/news, where a company polls for its new receipts and for file changes under its grants.
//
// A company learns only how many changes there were under a grant, and only while the grant is valid. Checking that may need
// a registry, which a write must not wait for. So a write only marks the change, in a prefixUncounted row with the key
// "<folder's path> <grant's name>" (subscriptions.go). count later checks the grant, and adds the marks to its count.
type newsFeed struct {
	store  store
	guard  *rollbackGuard
	access *accessChecker
	now    func() time.Time
	log    *slog.Logger
}

// countMarked is the background task for one prefixUncounted row. After a failure the row stays, and countAll retries it.
func (nf *newsFeed) countMarked(ctx context.Context, key string, _ <-chan struct{}) {
	if err := nf.count(ctx, key); err != nil && ctx.Err() == nil {
		nf.log.Error("a file change could not be recorded for its subscribers: the gate will retry", "error", err)
	}
	tasks.Sleep(ctx, noticeGap) // coalesces the many writes of an import
}

// countAll counts the marked changes that a crash, an outage or a repair of the store has left behind.
func (nf *newsFeed) countAll(ctx context.Context) error {
	return each(ctx, nf.store, prefixUncounted, func(key string, _ rawValue) error { return nf.count(ctx, key) })
}

// count adds the marked changes under key to the grant's count if the grant is valid, and drops them if it is not. It leaves
// them for later if that cannot be decided now.
func (nf *newsFeed) count(ctx context.Context, key string) error {
	path, name, _ := strings.Cut(key, " ")
	const noTokenKey, noAction = "", "" // check only that the grant is valid
	a, refusal := nf.access.authorize(ctx, grant.Name(name), noTokenKey, noAction, func([]string) string { return path })
	reason := grant.ReasonOf(refusal)
	if refusal != nil && reason == "" { // a failure of the gate, not an answer about the grant
		return refusal
	}
	undecided := reason == grant.Paused || reason == grant.PassportMoving || reason == grant.Unverifiable
	if undecided || vault.Temporary(refusal) {
		return nil
	}

	var row grantRow
	if _, err := nf.store.read(ctx, prefixGrant+name, &row); err != nil {
		return err
	}
	return nf.store.update(ctx, row.Content.Iss, func(t *txn) error {
		var n int64
		if !t.get(prefixUncounted+key, &n) {
			return nil
		}

		t.delete(prefixUncounted + key)
		if refusal == nil && nf.access.recheck(t, a) == nil {
			nf.addChanges(t, a.name, row.Content.Grantee.ID, n)
		}
		return nil
	})
}

// addChanges adds n to a grant's count, and moves the grant to the end of its grantee's list of changes.
func (nf *newsFeed) addChanges(t *txn, name grant.Name, grantee registry.ID, n int64) {
	t.lock(grantee)
	list := prefixChangeList + string(grantee)
	var row changeRow
	if t.get(prefixChangeCount+string(name), &row) {
		t.delete(list + "/" + row.Cursor)
	}

	row = changeRow{Count: row.Count + n, Cursor: t.nextCursor(list, nf.now())}
	t.put(prefixChangeCount+string(name), row)
	t.put(list+"/"+row.Cursor, vault.Change{Grant: name, Count: row.Count})
	t.notify(grantee)
}

// newsCursor holds a grantee's positions in its receipts and in its changes, and the time of the store's last restore when
// the cursor was issued. A cursor from GET dcann/receipts is valid too, and has only the first part.
type newsCursor struct{ receipt, change, restored string }

var newsCursorPattern = regexp.MustCompile(`^([0-9a-f]{14})?(?:\.([0-9a-f]{14})?\.([0-9]{1,19}))?$`)

func parseNewsCursor(text string) (newsCursor, error) {
	m := newsCursorPattern.FindStringSubmatch(text)
	if m == nil {
		return newsCursor{}, grant.Errorf(vault.Invalid,
			"the query parameter 'after' is invalid: expected the value of the field 'next' from the previous page")
	}
	return newsCursor{m[1], m[2], m[3]}, nil
}

// list returns the page of a grantee's news that follows a cursor.
func (nf *newsFeed) list(ctx context.Context, grantee registry.ID, after newsCursor) (n vault.News, _ error) {
	receipts := prefixReceipt + string(grantee)
	changed := prefixChangeList + string(grantee)
	read := func(t *txn) error {
		cursor := after
		restored := strconv.FormatInt(nf.guard.lastRestore(), 10)
		var newest int64
		t.get(changed+"~", &newest) // this row has the time of the list's last entry

		// A cursor from before a restore, or one that points to rows which the store lacks, starts again from the beginning.
		restoredSince := cursor.restored != "" && cursor.restored != restored
		changeLost := cursor.change > timeKey(time.UnixMicro(newest))
		n = vault.News{Reset: restoredSince || changeLost}
		if !n.Reset && cursor.receipt != "" {
			n.Reset = !t.get(receipts+"/"+cursor.receipt, new(rawValue))
		}
		if n.Reset {
			cursor = newsCursor{}
		}

		for _, e := range scan[string](t, receipts+"/", cursor.receipt, pageSize) {
			n.Receipts = append(n.Receipts, vault.ReceiptLine{Cursor: e.key, Receipt: e.value})
			cursor.receipt = e.key
			if origin, ok := originOf(t, e.value); ok {
				n.Origins = append(n.Origins, origin)
			}
		}

		for _, e := range scan[vault.Change](t, changed+"/", cursor.change, pageSize) {
			n.Changed = append(n.Changed, e.value)
			cursor.change = e.key
		}

		n.Next = cursor.receipt + "." + cursor.change + "." + restored
		n.More = len(n.Receipts) == pageSize || len(n.Changed) == pageSize
		return nil
	}

	err := nf.guard.readVerified(ctx, func() error { return nf.store.view(ctx, read) })
	return n, err
}

// maxRenewals limits how many replaced grants originOf follows.
const maxRenewals = 32

// originOf helps a company to recognise a revoked grant that it knows only under an older name. A grant can replace an
// earlier one, which can replace another. originOf follows this chain back from the grant that the receipt revokes. If the
// chain leads to a grant that this vault does not have, as after a move from another vault, it returns that link.
func originOf(t *txn, receipt string) (_ vault.Origin, ok bool) {
	r, err := grant.ParseReceipt(receipt)
	var row grantRow
	if err != nil || r.Event != grant.EventRevoked || !t.get(prefixGrant+string(r.Grant), &row) {
		return vault.Origin{}, false
	}

	for range maxRenewals {
		c := row.Content
		if c.Iss == "" || c.Replaces == "" { // the holder was erased, or the chain began at this vault
			break
		}
		row = grantRow{}
		if !t.get(prefixGrant+string(c.Replaces), &row) {
			return vault.Origin{Grant: r.Grant, Holder: c.Iss, Replaces: c.Replaces, Iat: c.Iat}, true
		}
		if c.Succeeds(c.Replaces, &row.Content) != nil { // not a valid replacement
			break
		}
	}
	return vault.Origin{}, false
}
