package walletdir

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// StrandAdder adds strands to a passport. It can also replace decoys (dummy digests) that other keys have created (FORMAT.md,
// Decoys).
type StrandAdder struct {
	Inventory *StrandInventory
	Client    *client.Client
	Key       jws.PrivateKey // signs the draft
	Say       func(format string, args ...any)

	// Confirm prompts the holder to confirm that a list of strands is complete. It is nil if no user is present.
	Confirm func(lines []string, question string) (bool, error)
}

// knownDecoys is the format of the file that lists the digests which the holder has confirmed to be decoys.
type knownDecoys struct {
	V      int               `json:"v"`
	Decoys []registry.Digest `json:"decoys"`
}

// AddToDraft is like Draft.AddStrand, but can also replace a decoy that was made with another key. The digest list grows only if no
// decoy is left, or if the decoys cannot be identified.
func (p StrandAdder) AddToDraft(ctx context.Context, draft *wallet.Draft, strand registry.Disclosure) error {
	trial := wallet.Create("", draft.Record)
	if trial.AddStrand(p.Key, strand) != nil || len(trial.Record.Strands) > len(draft.Record.Strands) {
		decoys, err := p.othersDecoys(ctx, draft)
		if err == nil && len(decoys) > 0 {
			err = draft.RemoveStrand(p.Key, p.Inventory.likeliestDecoy(decoys))
		}
		if err != nil {
			return err
		}
	}
	return draft.AddStrand(p.Key, strand)
}

// othersDecoys returns the digests in a draft that appear to be decoys, because the registry has no strand for them. The registry
// could omit a real strand, so the holder is asked once to confirm that no strand is missing.
func (p StrandAdder) othersDecoys(ctx context.Context, draft *wallet.Draft) ([]registry.Digest, error) {
	inv := p.Inventory
	unknown := func() []registry.Digest {
		return slices.DeleteFunc(slices.Clone(inv.History.InForce().Strands), func(d registry.Digest) bool {
			_, known := inv.strands[d]
			return known || !slices.Contains(draft.Record.Strands, d)
		})
	}
	if len(unknown()) == 0 {
		return nil, nil
	}

	switch err := inv.FetchPrivateStrands(ctx, p.Client, p.Key); {
	case errors.Is(err, registry.Unavailable), ctx.Err() != nil:
		return nil, errors.Join(err, ctx.Err())
	case err != nil:
		p.Say("WARNING: your passport still has the decoys (dummy entries) that other keys added. "+
			"They cannot be told apart from real strands, since the registry does not show your strands: %v", err)
		return nil, nil
	case !inv.RegistryHasAllKnownStrands():
		p.Say("WARNING: the decoys (dummy entries) that other keys added were kept, since %v",
			errtag.StrandWithheld.Wrap(errors.New("the registry does not have the details of one of your strands")))
		return nil, nil
	}

	path := FilePath(inv.dir, "decoys", string(draft.ID.Create())+".json")
	kept := knownDecoys{}
	if inv.dir != "" {
		if err := ReadJSON(path, &kept); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	decoys := unknown()
	if confirmed := without(decoys, without(decoys, kept.Decoys)); len(confirmed) > 0 || len(decoys) == 0 {
		return confirmed, nil
	}

	var names []string
	for _, d := range inv.CurrentStrands() {
		names = append(names, d.Strand.ID+" at "+inv.ProviderName(d.Strand))
	}
	has := "no strand"
	if names != nil {
		has = "only these strands: " + joined(names)
	}
	line := "the new strand takes the place of a decoy of another key. The registry says that the passport has " + has
	if p.Confirm == nil {
		p.Say("WARNING: %s", line)
		return decoys, nil
	}
	if all, err := p.Confirm([]string{line}, "Is that right?"); err != nil || !all {
		return nil, err
	}

	if inv.dir != "" {
		_ = WriteJSON(path, knownDecoys{FileFormatVersion, decoys}) // if this fails, the holder is asked again next time
	}
	return decoys, nil
}

// likeliestDecoy groups the digests by the operation that added them to the passport, and picks a digest from the largest group.
// Decoys are added in bulk, whereas a digest that was added alone may be a real strand that the registry has lost.
func (inv *StrandInventory) likeliestDecoy(digests []registry.Digest) registry.Digest {
	groupSize := map[registry.Digest]int{}
	seen := map[registry.Digest]bool{}
	for _, r := range RecordsFromOperations(inv.History.Operations()) {
		came := slices.DeleteFunc(slices.Clone(r.Strands), func(d registry.Digest) bool { return seen[d] })
		for _, d := range came {
			groupSize[d] = len(came)
			seen[d] = true
		}
	}

	digests = slices.Clone(digests)
	rand.Shuffle(len(digests), func(i, j int) { digests[i], digests[j] = digests[j], digests[i] })
	return slices.MaxFunc(digests, func(a, b registry.Digest) int { return groupSize[a] - groupSize[b] })
}
