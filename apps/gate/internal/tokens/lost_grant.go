package tokens

import (
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file reports that a grant has ended even if the store has lost the grant, as after a restore from an older backup. The
// revocation journal holds only the grant ID, so a replayed row does not name the company. The client therefore supplies the
// signed grant, which shows that the grant was issued to this client. The ID is a hash of the grant, so the client cannot
// substitute a different company.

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

	// Txn.Get is not used, because it reports a damaged row as revoked. That report would make the company delete the data of a
	// live grant.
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
