package walletdir

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// This file tracks the strands of one record. Other files use the StrandInventory to describe an operation's effects, replace
// decoys with strands, and prepare changes for offline signing.

// StrandInventory holds the current and past strands of one record that this device knows. The wallet need not be set up.
type StrandInventory struct {
	History *registry.Replay

	// Name returns a provider's display name. Default: its identifier.
	Name func(provider registry.ID) string

	dir     wallet.Dir
	strands map[registry.Digest]registry.Disclosure
	// The field "stated" holds the strands that the registry returned to the holder. It is nil until FetchPrivateStrands has
	// succeeded.
	stated map[registry.Digest]wire.Strand

	upperCase bool // the effects show country codes in upper case
}

// NewStrandInventory collects the strands from a verified history and from the wallet directory, plus any that are passed as
// arguments. The directory's path may be empty. On error, the result is still usable, but lacks the directory's strands.
func NewStrandInventory(history *registry.Replay, dir wallet.Dir, extraStrands ...registry.Disclosure) (*StrandInventory, error) {
	inv := &StrandInventory{History: history, dir: dir, strands: map[registry.Digest]registry.Disclosure{}}
	for _, o := range history.Operations() {
		inv.add(o.Operation.Disclosures)
	}
	kept, err := dir.Strands(history.Lineage().ID)
	inv.add(kept)
	inv.add(extraStrands)
	return inv, err
}

func (inv *StrandInventory) add(strands []registry.Disclosure) {
	for _, d := range strands {
		inv.strands[d.Digest] = d
	}
}

// FetchPrivateStrands fetches the private strands from the registry, unless they have already been fetched. rotationKey must be
// one of the passport's current rotation keys. New strands are saved in the wallet directory if possible.
func (inv *StrandInventory) FetchPrivateStrands(ctx context.Context, c *client.Client, rotationKey jws.Signer) error {
	if inv.stated != nil {
		return nil
	}

	id := inv.History.Lineage().ID
	private, err := c.Private(ctx, id, HomeCountry(inv.History), rotationKey)
	if err != nil {
		return err
	}

	inv.stated = map[registry.Digest]wire.Strand{}
	for _, s := range private.Strands {
		d, _ := registry.ParseDisclosure(s.Disclosure) // already validated by c.Private
		if _, known := inv.strands[d.Digest]; !known && inv.signed(d.Digest) {
			inv.strands[d.Digest] = d
			_ = inv.dir.KeepStrand(id, d) // a failure is harmless, since the registry has the strand
		}
		inv.stated[d.Digest] = s
	}
	return nil
}

// The method signed reports whether any operation in the history lists this digest.
func (inv *StrandInventory) signed(digest registry.Digest) bool {
	return slices.ContainsFunc(RecordsFromOperations(inv.History.Operations()),
		func(r *registry.Record) bool { return slices.Contains(r.Strands, digest) })
}

// HasFetchedPrivateStrands reports whether FetchPrivateStrands has succeeded.
func (inv *StrandInventory) HasFetchedPrivateStrands() bool { return inv.stated != nil }

// RegistryHasAllKnownStrands reports whether FetchPrivateStrands has returned every current strand that this device knows.
func (inv *StrandInventory) RegistryHasAllKnownStrands() bool {
	return inv.stated != nil && !slices.ContainsFunc(inv.CurrentStrands(), func(d registry.Disclosure) bool {
		_, stated := inv.stated[d.Digest]
		return !stated
	})
}

// KnownStrands returns every known strand, sorted by name.
func (inv *StrandInventory) KnownStrands() []registry.Disclosure {
	return slices.SortedFunc(maps.Values(inv.strands), func(a, b registry.Disclosure) int {
		return cmp.Or(strings.Compare(a.Strand.ID, b.Strand.ID), cmp.Compare(a.Digest, b.Digest))
	})
}

// CurrentStrands returns the known strands of the current record, sorted by name.
func (inv *StrandInventory) CurrentStrands() []registry.Disclosure {
	return inv.among(inv.History.InForce().Strands)
}

func (inv *StrandInventory) among(digests []registry.Digest) []registry.Disclosure {
	return slices.DeleteFunc(inv.KnownStrands(), func(d registry.Disclosure) bool { return !slices.Contains(digests, d.Digest) })
}

// FetchedStrand returns a strand's entry in the registry's response to FetchPrivateStrands.
func (inv *StrandInventory) FetchedStrand(digest registry.Digest) (s wire.Strand, ok bool) {
	s, ok = inv.stated[digest]
	return s, ok
}

// ProviderName returns the display name of a strand's provider.
func (inv *StrandInventory) ProviderName(s registry.Strand) string {
	if inv.Name == nil {
		return string(s.Provider)
	}
	return inv.Name(s.Provider)
}

// HomeCountry returns the country in which a record currently lives.
func HomeCountry(history *registry.Replay) registry.Country {
	country := history.Lineage().ID.Country()
	for _, m := range history.Lineage().Moves {
		if m.Arrived != 0 {
			country = m.To
		}
	}
	return country
}

// RecordsFromOperations returns the records that operations carry, oldest first.
func RecordsFromOperations(operations []registry.Accepted) (records []*registry.Record) {
	for _, o := range operations {
		if o.Operation.Record != nil {
			records = append(records, o.Operation.Record)
		}
	}
	return records
}
