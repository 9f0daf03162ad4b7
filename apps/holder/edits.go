package holder

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// StrandEditor changes the settings of strands, and handles the grants that a change affects.
type StrandEditor struct {
	device     *Device
	record     *record
	grants     *Grants
	vaults     *Vaults
	successors *GrantReplacer
}

// EditStrand changes the classes, tags or visibility of a strand. The edit callback receives the strand from the latest record,
// so that another device's recent changes are preserved.
//
// A grant keeps working if it covers all of the strand's new classes. A change of visibility ends the strand's open grants. If
// such a grant also covers other strands, those strands stay open.
func (ed *StrandEditor) EditStrand(ctx context.Context, strandID string, edit func(*registry.Strand)) (Strand, error) {
	d, err := ed.record.strand(strandID)
	if err != nil {
		return Strand{}, err
	}
	edited := d.Strand
	edit(&edited)
	if err := ed.confirmClasses(ctx, d.Strand, edited.Class); err != nil {
		return Strand{}, err
	}
	if edited.Visibility != d.Strand.Visibility {
		if err := ed.keepOthersOpen(ctx, d.Strand); err != nil {
			return Strand{}, err
		}
	}

	list, err := ed.vaults.update(ctx, func() (_ []registry.Strand, err error) {
		if d, err = ed.record.strand(strandID); err != nil {
			return nil, err
		}
		edit(&d.Strand)
		return []registry.Strand{d.Strand}, nil
	})
	if err != nil {
		return Strand{}, err
	}

	grants, err := ed.grants.at(ctx, d.Strand.Provider)
	if ed.grants.runsNoGate(d.Strand.Provider, err) {
		if list[0].Digest != d.Digest {
			ed.askToAccept(strandID)
		}
		return list[0], nil
	}
	for _, g := range grants {
		if g.names(d.Strand) && (g.Status == string(grant.ClassChanged) || g.Status == string(grant.StrandGone)) {
			ed.device.say("WARNING: grant %s to %s does not cover the strand after this change, so it gives no access to it",
				g.Name, g.Company)
		}
	}
	return list[0], err
}

// confirmClasses prompts for confirmation if one of the strand's grants would not cover its new classes.
func (ed *StrandEditor) confirmClasses(ctx context.Context, strand registry.Strand, class []string) error {
	if slices.Equal(strand.Class, class) {
		return nil
	}
	grants, err := ed.grants.at(ctx, strand.Provider)
	if err != nil && !ed.grants.runsNoGate(strand.Provider, err) {
		return err
	}

	var lines []string
	for _, g := range grants {
		works := g.names(strand) && !lifecycle.IsFinalStatus(g.Status) && g.grant.Covers(strand.Class)
		if works && !g.grant.Covers(class) {
			lines = append(lines, fmt.Sprintf("Grant %s to %s does not cover the new classes, so it will give no access to %s.",
				g.Name, g.Company, strand.ID))
		}
	}
	if lines == nil {
		return nil
	}
	return ed.device.agree(lines, "Do you want that?")
}

// keepOthersOpen replaces each open grant (one that lets anyone read) that covers both this strand and other public strands. The
// new grant covers only the other strands.
func (ed *StrandEditor) keepOthersOpen(ctx context.Context, strand registry.Strand) error {
	grants, err := ed.grants.at(ctx, strand.Provider)
	if err != nil && !ed.grants.runsNoGate(strand.Provider, err) {
		return err
	}

	for _, g := range grants {
		if g.Status != vault.Live || g.checkReissuable() != nil || !g.grant.Open() || !g.names(strand) {
			continue
		}

		var others []string
		for _, d := range ed.record.strands() {
			if d.Strand.ID != strand.ID && d.Strand.Visibility == registry.Public && g.names(d.Strand) {
				others = append(others, d.Strand.Path)
			}
		}
		if others == nil {
			continue
		}
		if _, err := ed.successors.succeed(ctx, g, g.Provider, unique(others)); err != nil && !IsRevokedWithoutReceipt(err) {
			return err
		}
	}
	return nil
}

// askToAccept warns the holder that a changed strand has no endpoint until its provider accepts it again. It is used for
// providers that run no gate.
func (ed *StrandEditor) askToAccept(name string) {
	d, _ := ed.record.strand(name) // cannot fail: the caller has just updated this strand
	ed.device.say("WARNING: %v", advice.AcceptanceNeeded.Wrap(fmt.Errorf("strand %s has no endpoint until its provider accepts it again", name),
		ed.device.Owner.Passport, d.Text))
}
