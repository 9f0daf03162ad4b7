package tokens

import (
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file tells a company that its grant has ended even if the store has lost the grant, as after a restore from an older
// backup. A journal replay recreates the grant's row, but the journal does not name the company. The client therefore proves that
// it is the company by supplying the signed grant. The grant's ID is a hash of that text, so the client cannot alter it.

// maxSuccessors limits the rows that one unauthenticated request reads. Clients do not follow a longer chain of replacement
// grants.
const maxSuccessors = 32

// lostEnding returns the revocation or replacement of a grant whose content the store has lost. The text argument is the signed
// grant, which must have been issued to the client. The caller must still authenticate the client.
func lostEnding(t *rows.Txn, name grant.Name, text string, client registry.ID) (grant.Deposit, bool) {
	stored, err := grant.Parse(text)
	if err != nil || stored.Grantee.ID != client || !leadsTo(t, stored, name) {
		return grant.Deposit{}, false
	}

	// Txn.Get would report a damaged row as revoked, and the company would then delete the data of a live grant.
	var row rows.Grant
	key := rows.PrefixGrant + string(name)
	value, found := t.GetBytes(key)
	if !found || rows.DecodeRow(key, value, &row) != nil {
		return grant.Deposit{}, false
	}
	return row.Deposit, row.IsRevokedOrReplaced() && row.Content.Grantee.ID == ""
}

// leadsTo reports whether the given grant ID identifies g, or a successor of g at the same provider. Successors at other
// providers are excluded, because the gate has not checked that they are for the same company.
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
