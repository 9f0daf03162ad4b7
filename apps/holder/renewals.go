package holder

import (
	"context"
	"iter"
	"slices"

	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// A renewal replaces a grant with a new one at the same vault. The new grant may reach the gate late, so the wallet records it in
// the old grant's file before sending it. Without that record, the new grant could survive the old grant's revocation, or stay in
// force alongside a second new grant from a retry.

// renewalsInFlight yields the old grant's recorded renewals that the vault has neither confirmed nor listed, but may still
// receive.
func (st *grantStore) renewalsInFlight(old *Grant) iter.Seq2[depositNote, *Grant] {
	return func(yield func(depositNote, *Grant) bool) {
		for _, note := range old.renewals {
			g, err := st.parse(note.Grant)
			pending := err == nil && st.byName[g.Name] == nil && st.device.Wallet.Now().Sub(note.Sent) < inFlight
			if pending && !yield(note, g) {
				return
			}
		}
	}
}

// The method "renewing" reports whether a renewal of g is in flight. A renewal may reach the gate even after g has ended.
func (st *grantStore) renewing(g *Grant) bool {
	for range st.renewalsInFlight(g) {
		return true
	}
	return false
}

// toRevoke reports whether revoking g, together with its in-flight renewals, would change anything.
func (st *grantStore) toRevoke(g *Grant) bool { return g.toRevoke() || st.renewing(g) }

// cancelRenewals adds the renewals in flight to the store as grants to revoke, and returns them.
func (st *grantStore) cancelRenewals(old *Grant) (cancelled []*Grant) {
	for _, g := range st.renewalsInFlight(old) {
		g.revoking = true
		st.keep(g)
		cancelled = append(cancelled, g)
	}
	return cancelled
}

// The send method uploads g as the successor of the old grant. If an equivalent renewal is in flight, the method resends that
// renewal instead. It returns the grant that it sent, even on error.
func (su *GrantReplacer) send(ctx context.Context, old, g *Grant) (*Grant, error) {
	if g.Provider != old.Provider { // this is a move to another vault, which keeps its own state
		return g, su.grants.send(ctx, g)
	}

	for _, earlier := range su.store.renewalsInFlight(old) {
		if earlier.key == g.key && sameAnswer(&earlier.grant.Content, &g.grant.Content) {
			g = earlier
		}
	}

	before := old.renewals
	old.renewals = append(slices.Clone(before), depositNote{walletdir.FileFormatVersion, g.Text, su.device.Wallet.Now().UTC()})
	su.store.keep(old)

	err := su.grants.send(ctx, g)
	if vault.Refused(err) {
		old.renewals = before
		su.store.keep(old)
	}
	return g, err
}
