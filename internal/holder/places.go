package holder

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// Strand is a strand of her passport, as commands show it.
type Strand struct {
	registry.Strand
	Digest registry.Digest `json:"digest"`
	Vault  string          `json:"vault"` // the provider's name in the registry
}

func (h *Holder) view(ctx context.Context, d registry.Disclosure) Strand {
	return Strand{d.Strand, d.Digest, h.nameOf(ctx, d.Strand.Provider)}
}

// Strands returns the strands of her passport.
func (h *Holder) Strands(ctx context.Context) (list []Strand) {
	for _, d := range h.strands() {
		list = append(list, h.view(ctx, d))
	}
	return list
}

// Place returns the path of a strand, and her session at its gate.
func (h *Holder) Place(ctx context.Context, name string) (s *vault.Session, path string, err error) {
	d, err := h.strand(name)
	if err != nil {
		return nil, "", err
	}
	s, err = h.session(ctx, d.Strand.Provider)
	return s, d.Strand.Path, err
}

// Add gets a place from a provider, and adds its strand to the passport. The gate chooses the path. Without a
// provider, it takes the one that all her strands have.
func (h *Holder) Add(ctx context.Context, want registry.Strand, invitation string) (Strand, error) {
	if want.Provider == "" {
		if len(h.providers()) != 1 {
			return Strand{}, invalid("name the vault with --provider: dcann org list --role provider shows them")
		}
		want.Provider = h.providers()[0]
	}
	want.Path = "s"
	if _, err := registry.NewDisclosure(want); err != nil { // before the gate makes a place
		return Strand{}, err
	}
	if err := h.checkFree(want); err != nil {
		return Strand{}, err
	}
	s, err := h.activeSession(ctx, want.Provider)
	if err != nil {
		return Strand{}, err
	}
	place, err := s.Place(ctx, want.ID, invitation)
	if err != nil {
		return Strand{}, err
	}
	want.Path = place.Path
	list, err := h.setStrands(ctx, want)
	if err != nil {
		return Strand{}, err
	}
	return list[0], nil
}

// checkFree refuses a name that another strand has. The same strand may be added again, after an interruption.
func (h *Holder) checkFree(want registry.Strand) error {
	d, err := h.strand(want.ID)
	if want.Path = d.Strand.Path; err == nil && !same(want, d.Strand) {
		return invalid("your passport has another strand %s already: choose another name, or see dcann strand edit and "+
			"dcann strand move", want.ID)
	}
	return nil
}

func same(a, b registry.Strand) bool {
	return a.ID == b.ID && a.Provider == b.Provider && a.Path == b.Path && a.Visibility == b.Visibility &&
		slices.Equal(unique(a.Class), unique(b.Class)) && slices.Equal(unique(a.Tags), unique(b.Tags))
}

// Edit changes the classes, tags or visibility of a strand. Its grants go on, if they have all its classes.
func (h *Holder) Edit(ctx context.Context, name string, edit func(*registry.Strand)) (Strand, error) {
	d, err := h.strand(name)
	if err != nil {
		return Strand{}, err
	}
	edit(&d.Strand)
	list, err := h.setStrands(ctx, d.Strand)
	if err != nil {
		return Strand{}, err
	}
	grants, err := h.grantsAt(ctx, d.Strand.Provider)
	for _, g := range grants {
		if g.names(d.Strand) && (g.Status == string(grant.ClassChanged) || g.Status == string(grant.StrandGone)) {
			h.say("WARNING: grant %s to %s does not cover the strand as it is now, so it allows nothing with it", g.Name,
				g.Company)
		}
	}
	return list[0], err
}

// setStrands puts strands into the passport with one operation, each in the place of the one with its name. A gate
// gets a new disclosure before the registry does. So it knows the strand in the record at every moment, and no grant
// stops. setStrands returns when the gates have seen the new record.
func (h *Holder) setStrands(ctx context.Context, want ...registry.Strand) (list []Strand, err error) {
	err = h.change(ctx, h.keys.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		d := wallet.Update(history)
		placer := Placer{Inventory: h.inventory(ctx, history), Client: h.Client, Key: h.keys.rotation, Say: h.say}
		if h.Attended {
			placer.Ask = h.Confirm
		}
		for _, strand := range want {
			if err := h.setStrand(ctx, placer, d, strand); err != nil {
				return nil, err
			}
		}
		if d.Disclosures == nil {
			return nil, errDone
		}
		return d, nil
	})
	if err != nil {
		return nil, err
	}
	for _, strand := range want {
		d, err := h.strand(strand.ID)
		if err == nil {
			err = h.awaitReady(ctx, d)
		}
		if err != nil {
			return nil, err
		}
		list = append(list, h.view(ctx, d))
	}
	return list, nil
}

func (h *Holder) setStrand(ctx context.Context, placer Placer, draft *wallet.Draft, strand registry.Strand) error {
	if old, err := h.strand(strand.ID); err == nil {
		if same(old.Strand, strand) {
			return nil
		}
		if err := draft.RemoveStrand(h.keys.rotation, old.Digest); err != nil {
			return err
		}
	}
	d, err := registry.NewDisclosure(strand)
	if err != nil {
		return err
	}
	if _, err := h.disclose(ctx, d); err != nil {
		return err
	}
	return placer.Add(ctx, draft, d)
}

func (h *Holder) disclose(ctx context.Context, d registry.Disclosure) (vault.Place, error) {
	s, err := h.session(ctx, d.Strand.Provider)
	if err != nil {
		return vault.Place{}, err
	}
	return s.Disclose(ctx, d.Strand.ID, d.Text)
}

// awaitReady repeats a disclosure until the gate has found it in the proved record. The gate may ask a node that lags.
func (h *Holder) awaitReady(ctx context.Context, d registry.Disclosure) error {
	end := time.Now().Add(h.Patience)
	for pause := 250 * time.Millisecond; ; pause *= 2 {
		place, err := h.disclose(ctx, d)
		if err != nil || place.State == vault.Ready {
			return err
		}
		if time.Now().Add(pause).After(end) {
			return registry.Errorf(registry.Unavailable, "strand %s is in your passport, but its vault does not see that yet",
				d.Strand.ID)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}
