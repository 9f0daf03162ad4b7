package tokens

import (
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file reports the end of a grant that the store has lost, as after a restore from an older backup. The journal has
// only the name of such a grant, so the row that its replay leaves has no grantee. The client supplies the grant's text
// instead. A name is the hash of that text, so the text cannot name a false grantee.

// maxSuccessors limits the rows that one unauthenticated request reads. Clients follow no longer chain.
const maxSuccessors = 32

// lostEnding returns how a lost grant has ended, if text shows that the client is its grantee. The caller must
// still authenticate the client.
func lostEnding(t *rows.Txn, name grant.Name, text string, client registry.ID) (grant.Deposit, bool) {
	stored, err := grant.Parse(text)
	if err != nil || stored.Grantee.ID != client || !leadsTo(t, stored, name) {
		return grant.Deposit{}, false
	}

	// Txn.Get would report a damaged row as revoked, and the company would delete the data of a live grant.
	var row rows.Grant
	key := rows.PrefixGrant + string(name)
	value, found := t.Bytes(key)
	if !found || rows.DecodeRow(key, value, &row) != nil {
		return grant.Deposit{}, false
	}
	return row.Deposit, row.Ended() && row.Content.Grantee.ID == ""
}

// leadsTo reports whether name is that of g, or of one of its successors at the same provider. The gate has accepted such a
// successor only with the same grantee. It has not checked a successor at another provider.
func leadsTo(t *rows.Txn, g *grant.Grant, name grant.Name) bool {
	current := g.Name
	for range maxSuccessors {
		if current == name {
			return true
		}

		var row rows.Grant
		if !t.Get(rows.PrefixGrant+string(current), &row) || row.Deposit.Provider != g.Aud {
			return false
		}
		current = row.Deposit.Successor
	}
	return current == name
}
