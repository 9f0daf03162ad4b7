package gate

import (
	"net/http"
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
	var some []entry[string]
	err = g.store.view(c.r.Context(), func(t *rows) error {
		some = scan[string](t, receiptsOf+string(who.id)+"/", after, page)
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
