package holder

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// RevokeStrand revokes the grants of the strand in force that pick accepts, if there is one. That comes before the
// strand is removed, because a recovery that brought it back would bring its grants back too.
func (h *Holder) RevokeStrand(ctx context.Context, pick func(registry.Disclosure) bool) error {
	strands := h.strands()
	at := slices.IndexFunc(strands, pick)
	if at < 0 {
		return nil
	}
	grants, err := h.grantsAt(ctx, strands[at].Strand.Provider)
	if err != nil {
		return err
	}
	for _, g := range grants {
		if g.names(strands[at].Strand) && g.toRevoke() {
			if err := h.revokeOne(ctx, g); err != nil {
				return err
			}
		}
	}
	return nil
}

// Remove revokes the grants of a strand, deletes its place with all files, and takes it out of the passport.
func (h *Holder) Remove(ctx context.Context, name string) error {
	d, missing := h.strand(name)
	if missing == nil {
		if err := h.removePlace(ctx, d); err != nil {
			return err
		}
	}
	err := h.change(ctx, h.keys.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		d, err := h.strand(name)
		if err != nil {
			return nil, errDone
		}
		draft := wallet.Update(history)
		return draft, draft.RemoveStrand(h.keys.rotation, d.Digest)
	})
	if err == nil && !slices.ContainsFunc(h.known, func(d registry.Disclosure) bool { return d.Strand.ID == name }) {
		return missing
	}
	return err
}

func (h *Holder) removePlace(ctx context.Context, d registry.Disclosure) error {
	s, err := h.session(ctx, d.Strand.Provider)
	if err != nil {
		return fmt.Errorf("%w. To take the strand out of your passport without its vault: dcann strand remove --id %s", err,
			d.Strand.ID)
	}
	what := fmt.Sprintf("This deletes all files of %s at %s, and revokes its grants for good.", d.Strand.ID,
		h.nameOf(ctx, d.Strand.Provider))
	if err := h.agree([]string{what}, "Do you want that?"); err != nil {
		return err
	}
	if err := h.RevokeStrand(ctx, func(o registry.Disclosure) bool { return o.Digest == d.Digest }); err != nil {
		return err
	}
	return s.DeletePlace(ctx, d.Strand.ID, d.Strand.Path)
}
