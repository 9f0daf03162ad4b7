package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// takeEnding adds a receipt from a vault's listing to a grant. It does so only if the receipt is a valid ending receipt, and the
// grant has none yet.
func (gr *Grants) takeEnding(g *Grant, text string) (taken bool) {
	if text == "" || g.end() != nil {
		return false
	}
	if r, err := grant.ParseReceipt(text); err == nil && r.Grant == g.Name && r.Event.Ends() {
		taken, _ = gr.receipts.add(g, r) // confirmEnds reports an invalid receipt later
	}
	return taken
}

// confirmEnds fetches the ending receipts of grants that the vault lists as ended, for example because a company or another
// device ended them. An unexpired grant without an ending receipt becomes Unconfirmed.
func (gr *Grants) confirmEnds(ctx context.Context, provider registry.ID, grants []*Grant) {
	if grants == nil {
		return
	}
	if err := gr.receipts.fetch(ctx, provider, grants); err != nil {
		gr.device.say("WARNING: %v", err)
	}
	for _, g := range grants {
		if g.end() == nil && !g.expired(gr.device.now()) {
			g.held = lifecycle.Unconfirmed
		}
	}
}

// settle completes the unconfirmed revocations at a vault. Call it right after fetching the vault's listing.
func (gr *Grants) settle(ctx context.Context, provider registry.ID) error {
	for _, g := range onlyAt(provider, gr.store.list) {
		if g.unsettled() && g.held == heldEnded && g.expired(gr.device.now()) { // the grant has expired, so no receipt will be issued
			g.revoking = false
			gr.store.keep(g)
		}
		if !g.unsettled() || g.held != vault.Live && g.held != string(grant.Paused) {
			continue
		}
		err := gr.repeatEnding(ctx, g)
		if IsRevokedWithoutReceipt(err) { // continue, since the command may have other grants to revoke
			gr.device.say("WARNING: %v", missingReceipt(g, err))
			continue
		}
		if err != nil {
			return fmt.Errorf("%w. Grant %s is still NOT revoked", err, g.Name)
		}
		gr.device.say("your earlier revocation of grant %s to %s is finished now", g.Name, g.Company)
	}
	return nil
}

// The drop method gives up on a grant that its vault has lost and refuses to store again. It saves the status Dropped. If the
// refusal names the vault of a grant that replaced this one, the method first fetches that vault's grants.
func (gr *Grants) drop(ctx context.Context, g *Grant, refusal error) error {
	if e, ok := errors.AsType[*grant.Error](refusal); ok {
		if err := gr.mergeOnce(ctx, e.Provider); err != nil {
			return err
		}
	}
	gr.device.say("%s says that it has lost grant %s, and refuses to store it again, "+
		"so there is no receipt for its revocation: %v",
		g.Vault, g.Name, refusal)
	return gr.markDropped(g)
}

func (gr *Grants) markDropped(g *Grant) error {
	g.dropped = true
	g.held = lifecycle.Missing
	g.Status = lifecycle.Dropped
	return gr.store.write(g)
}

// mergeOnce fetches the grants from a vault where the holder has a strand, unless this command has already done so.
func (gr *Grants) mergeOnce(ctx context.Context, provider registry.ID) error {
	if gr.listed[provider] || !slices.Contains(gr.record.providers(), provider) {
		return nil
	}
	return gr.merge(ctx, provider)
}

// endAgain repeats the revocation or replacement of a grant whose vault still lists the grant as live or paused. That can happen
// after the vault is restored from a snapshot. endAgain does not prompt, and changes no other grant.
func (gr *Grants) endAgain(ctx context.Context, g *Grant) {
	event := grant.EventRevoked
	if end := g.end(); end != nil {
		event = end.Event
	}
	found := fmt.Sprintf("grant %s was %s, but %s lists it as %s", g.Name, event, gr.parties.nameOf(ctx, g.Provider), g.held)
	if err := gr.repeatEnding(ctx, g); err != nil {
		gr.device.say("WARNING: %v", advice.GrantDisputed.Wrap(fmt.Errorf("%s, and a new attempt to end the grant failed: %w",
			found, err), g.Name))
		return
	}
	gr.device.say("WARNING: %s. This wallet has ended the grant again; the company may have read your data in the meantime", found)
}

func (gr *Grants) repeatEnding(ctx context.Context, g *Grant) error {
	s, err := gr.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}

	var r *grant.Receipt
	if end := cmp.Or(g.ending(), new(grant.ReceiptContent)); end.Event == grant.EventReplaced {
		r, err = s.Replace(ctx, g.Name, &grant.Grant{Name: end.Successor, Content: grant.Content{Aud: end.Provider}})
	}

	// A vault rejects a replacement if it has lost the successor. The old grant must still end, so revoke it.
	successorLost := errors.Is(err, vault.Conflict) || errors.Is(err, vault.NotFound)
	if r == nil && (err == nil || successorLost) {
		r, err = s.Revoke(ctx, g.Name)
	}
	if err != nil {
		return err
	}

	return gr.recordReceipt(ctx, g, string(r.Event), r)
}
