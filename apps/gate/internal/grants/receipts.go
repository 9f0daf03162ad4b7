package grants

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Receipts signs receipts. A receipt is the provider's signed statement of one event under a grant, such as a read or the
// revocation. The receipts of one grant form a hash chain with consecutive numbers.
//
// Each receipt goes into the lists of both parties: the holder and the company. In a list, a receipt's key is its cursor: a time
// in microseconds, in hexadecimal.
type Receipts struct {
	Store    rows.Store
	Provider *lookups.Provider
	Now      func() time.Time
	Guard    *rollback.Guard
}

// The method add signs a grant's next receipt, appends it to the holder's and the company's lists, and stores the grant's row.
// The caller must hold the holder's lock. The company's lock is taken here.
func (rl *Receipts) add(t *rows.Txn, name grant.Name, row *rows.Grant, c grant.ReceiptContent) (string, error) {
	if err := rl.addRestoredReceipt(t, name, row); err != nil {
		return "", err
	}

	now := rl.Now()
	// The caller may have signed a receipt before it took the lock. Use that receipt if it is still the next in the chain.
	receipt := t.Presigned
	c = rl.next(name, row, c, now)
	if !canStandFor(receipt, c) {
		var err error
		if receipt, err = c.Sign(rl.Provider.Signer()); err != nil {
			return "", err
		}
	}

	text := receipt.Text()
	row.Seq++
	row.Prev = receipt.Name
	t.Put(rows.PrefixGrant+string(name), row)

	if row.Content.Iss != "" { // Iss is empty if the holder was erased
		listReceipt(t, row.Content.Iss, text, now)
	}
	if !row.Content.Open() { // an open grant is for everybody, so it names no company
		t.Lock(string(row.Content.Grantee.ID))
		listReceipt(t, row.Content.Grantee.ID, text, now)

		// A company gets no notice of its own actions.
		byCompany := t.Actor == row.Content.Grantee.ID || c.Event == grant.EventRead || c.Event == grant.EventAppended
		if !byCompany {
			t.QueueNotification(row.Content.Grantee.ID)
		}
	}
	return text, nil
}

// presign signs the receipt that a grant will probably need next. The caller puts the result in rows.Txn.Presigned. Call presign
// before the transaction, because a slow hardware module inside a transaction would hold up the writes of all customers.
func (rl *Receipts) presign(name grant.Name, row *rows.Grant, c grant.ReceiptContent) (*grant.Receipt, error) {
	return rl.next(name, row, c, rl.Now()).Sign(rl.Provider.Signer())
}

// maxPresignedAge is the maximum age of a presigned receipt, in seconds, when its transaction runs.
const maxPresignedAge = 10

// canStandFor reports whether a presigned receipt can be used for c. The receipt's content must equal c, except that its time may
// be up to maxPresignedAge earlier. The "presigned" argument may be nil.
func canStandFor(presigned *grant.Receipt, c grant.ReceiptContent) bool {
	if presigned == nil {
		return false
	}

	age := c.Iat - presigned.Iat
	c.Iat = presigned.Iat
	return age >= 0 && age <= maxPresignedAge && presigned.ReceiptContent == c
}

// ErrCannotSignReceipt is returned when a receipt cannot be signed because the provider's hardware security module is down.
var ErrCannotSignReceipt = &grant.Error{Reason: vault.Unavailable, Detail: "the vault cannot sign receipts now; try again later",
	RetryAfter: 5 * time.Second}

// addRestoredReceipt adds a receipt with the event "restored", if the store has been restored since the grant's last receipt.
func (rl *Receipts) addRestoredReceipt(t *rows.Txn, name grant.Name, row *rows.Grant) error {
	restored := rl.Guard.LastRestoreUnix()
	if row.Restored >= restored {
		return nil
	}

	row.Restored = restored
	if row.Seq == 0 { // a new grant, which the restore has not affected
		return nil
	}

	// The holder and the company may have receipts that the store has lost, so the next sequence numbers may already be used.
	// Jump to a number that is far higher than any earlier one: the time of the restore in milliseconds.
	row.Seq = max(row.Seq, uint64(restored)*1000)
	_, err := rl.add(t, name, row, grant.ReceiptContent{Event: grant.EventRestored})
	return err
}

// The method next fills in the fields that make c the next receipt of a grant.
func (rl *Receipts) next(name grant.Name, row *rows.Grant, c grant.ReceiptContent, now time.Time) grant.ReceiptContent {
	c.V = 1
	c.Iss = rl.Provider.ID
	c.Grant = name
	c.Seq = row.Seq
	c.Prev = row.Prev
	c.Iat = now.Unix()
	return c
}

// listReceipt appends a receipt to a party's list. The caller holds that party's lock.
func listReceipt(t *rows.Txn, id registry.ID, receipt string, now time.Time) {
	list := rows.PrefixReceipt + string(id)
	t.Put(list+"/"+t.NextListCursor(list, now), receipt)
}

// ReceiptQuery selects a page of a party's receipts.
type ReceiptQuery struct {
	After     string // a forward listing starts after this cursor
	Backwards bool   // list newest first
	Before    int64  // a backward listing starts before this time, in microseconds
	Limit     int
}

// List returns a page of a party's receipts. The keys are their cursors.
func (rl *Receipts) List(ctx context.Context, holderOrCompany registry.ID, q ReceiptQuery) ([]rows.KeyValue[string], error) {
	if q.Backwards {
		return rows.Query(ctx, rl.Store, func(t *rows.Txn) []rows.KeyValue[string] {
			return ReceiptsBefore(t, holderOrCompany, q.Before, q.Limit)
		})
	}
	return rows.ReadPage[string](ctx, rl.Store, rows.PrefixReceipt+string(holderOrCompany)+"/", q.After, q.Limit)
}

// MaxTimeKey is the greatest possible result of rows.TimeKey.
const MaxTimeKey = "ffffffffffffff"

// ReceiptsBefore returns a party's receipts that are older than endMicros, newest first, up to the limit.
//
// Stores can only scan forwards. ReceiptsBefore therefore scans one time window after another, going back in time, and adapts the
// window's size to the density of receipts. Its cost grows with the limit, and with the logarithm of the time gaps between
// receipts. The length of the list does not affect the cost.
func ReceiptsBefore(t *rows.Txn, holderOrCompany registry.ID, endMicros int64, limit int) (found []rows.KeyValue[string]) {
	prefix := rows.PrefixReceipt + string(holderOrCompany) + "/"
	var last int64 // the time of the newest receipt, read from the row whose key ends in "~"
	oldest := rows.Scan[rows.RawValue](t, prefix, "", 1)
	if len(oldest) == 0 || !t.Get(rows.PrefixReceipt+string(holderOrCompany)+"~", &last) {
		return nil
	}
	first, _ := strconv.ParseInt(oldest[0].Key, 16, 64)
	endMicros = min(endMicros, last+1)

	for span := time.Second.Microseconds(); endMicros > first && len(found) < limit && t.Err() == nil; {
		start := max(endMicros-span, first)
		batch := storage.ScanRows[string](&t.Txn, prefix, rows.TimeKey(time.UnixMicro(start-1)), rows.TimeKey(time.UnixMicro(endMicros)), 2*limit+1)
		if len(batch) > 2*limit {
			// The scan stopped at its limit, and may have missed the window's newest receipts. Retry with a smaller
			// window. The retries end, because one microsecond has at most one receipt.
			span = max(1, (endMicros-start)/4)
			continue
		}

		slices.Reverse(batch)
		found = append(found, batch...)
		endMicros = start
		span = 2 * span
	}
	return found[:min(limit, len(found))]
}
