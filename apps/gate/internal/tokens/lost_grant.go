package tokens

import (
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file reports that a grant has ended even if the store has lost the grant, as after a restore from an older backup. The
// revocation journal holds only the grant ID, so the row that a replay creates does not name the company. The client supplies the
// signed grant instead. The ID is a hash of the grant, so the client cannot substitute a different company.

// maxSuccessors limits the rows that one unauthenticated request reads. Clients do not follow a longer chain of replacement
// grants.
const maxSuccessors = 32

// lostEnding returns how a lost grant has ended, provided that the signed grant in text shows that it was issued to client. The
// caller must still authenticate the client.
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

// leadsTo reports whether name identifies g or one of its successors at the same provider. The gate has already checked that such
// a successor is for the same company. It has not checked successors at other providers, so they do not qualify.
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
