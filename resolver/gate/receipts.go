package gate

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// addReceipt signs the next receipt of a grant, adds it to the lists of holder and grantee, and stores the
// grant's row. The update holds the holder's lock.
func (g *Gate) addReceipt(t *rows, name grant.Name, row *grantRow, c grant.ReceiptContent) (string, error) {
	if row.Restored < g.restored {
		// Holder and grantee may have receipts that the backup lacked. No number may be used twice.
		if row.Restored = g.restored; row.Seq > 0 {
			row.Seq = max(row.Seq, uint64(g.restored)*1000)
			if _, err := g.addReceipt(t, name, row, grant.ReceiptContent{Event: grant.EventRestored}); err != nil {
				return "", err
			}
		}
	}
	now, receipt := g.now(), t.signed
	if c = g.nextReceipt(name, row, c, now); receipt == nil || receipt.ReceiptContent != c {
		var err error
		if receipt, err = c.Sign(g.signer()); err != nil {
			return "", err
		}
	}
	text := receipt.Text()
	row.Seq, row.Prev = row.Seq+1, receipt.Name
	t.put(grants+string(name), row)
	t.listReceipt(row.Content.Iss, text, now)
	if !row.Content.Open() {
		t.lock(row.Content.Grantee.ID)
		t.listReceipt(row.Content.Grantee.ID, text, now)
	}
	return text, nil
}

// nextReceipt completes c as the next receipt of a grant.
func (g *Gate) nextReceipt(name grant.Name, row *grantRow, c grant.ReceiptContent, now time.Time) grant.ReceiptContent {
	c.V, c.Iss, c.Grant, c.Seq, c.Prev, c.Iat = 1, g.config.Provider, name, row.Seq, row.Prev, now.Unix()
	return c
}

// listReceipt appends to a party's list, under that party's lock. So cursors rise in the order of commits, and
// a reader skips nothing. They are times, so they go on rising after a restore.
func (t *rows) listReceipt(id registry.ID, receipt string, now time.Time) {
	var last int64
	t.get(receiptsOf+string(id)+"~", &last)
	last = max(last+1, now.UnixMicro())
	t.put(receiptsOf+string(id)+"~", last)
	t.put(receiptsOf+string(id)+"/"+timeKey(time.UnixMicro(last)), receipt)
}

// listReceipts answers GET dcann/receipts with a page. An empty page is the end.
func (g *Gate) listReceipts(c *call) error {
	who, err := g.client(c, lastProof, vault.ScopeHolder, vault.ScopeGrantee)
	if err != nil {
		return err
	}
	after, err := c.after()
	if err != nil {
		return err
	}
	query := c.r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(query.Get("limit"), strconv.Itoa(page)))
	if err != nil || limit < 1 || limit > page {
		return grant.Errorf(vault.Invalid, "limit: expected 1 to %d", page)
	}
	before, err := strconv.ParseUint(cmp.Or(query.Get("before"), afterAllTimes), 16, 56)
	if err != nil || query.Has("before") && after != "" {
		return grant.Errorf(vault.Invalid, "before: expected nothing or the cursor of a line, and no after beside it")
	}
	var some []entry[string]
	err = g.store.view(c.r.Context(), func(t *rows) error {
		if query.Has("before") {
			some = t.receiptsBefore(who.id, int64(before), limit)
		} else {
			some = scan[string](t, receiptsOf+string(who.id)+"/", after, limit)
		}
		return nil
	})
	if err != nil {
		return err
	}
	var lines []byte
	for _, e := range some {
		line, err := encode(vault.ReceiptLine{Cursor: e.key, Receipt: e.value})
		if err != nil {
			return err
		}
		lines = append(lines, line...)
	}
	return c.send(http.StatusOK, wire.TypeNDJSON, lines)
}

// afterAllTimes is the greatest result of timeKey.
const afterAllTimes = "ffffffffffffff"

// receiptsBefore returns at most n receipts of a party whose time in microseconds is less than end, newest first.
// Stores scan only forwards. So it reads one span of time after the other, backwards, and fits the spans to the
// density of the receipts. The work grows with n and with the logarithm of the gaps, and not with the list.
func (t *rows) receiptsBefore(id registry.ID, end int64, n int) (found []entry[string]) {
	prefix := receiptsOf + string(id) + "/"
	var last int64
	oldest := scan[anyValue](t, prefix, "", 1)
	if len(oldest) == 0 || !t.get(receiptsOf+string(id)+"~", &last) {
		return nil
	}
	first, _ := strconv.ParseInt(oldest[0].key, 16, 64)
	end = min(end, last+1)
	for span := time.Second.Microseconds(); end > first && len(found) < n && t.err == nil; {
		start := max(end-span, first)
		some := scanBelow[string](t, prefix, timeKey(time.UnixMicro(start-1)), timeKey(time.UnixMicro(end)), 2*n+1)
		if len(some) > 2*n { // the newest ones of the span may be missing; a span of 1 has at most one receipt
			span = max(1, (end-start)/4)
			continue
		}
		slices.Reverse(some)
		found, end, span = append(found, some...), start, 2*span
	}
	return found[:min(n, len(found))]
}
