package wallet

import (
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// fetchClosing fetches the closing with all granted strands: those of this wallet, and those that the source shows to
// the holder. What does not travel with the arrival never reaches the destination, so a failure that may pass ends the
// attempt.
func (m *mover) fetchClosing(ctx context.Context) (Closing, error) {
	fetch := func(q proof.Query) (*proof.Bundle, []byte, error) { return m.Source.Bundle(ctx, m.ID, q, true) }
	bare, err := FetchClosing(nil, fetch)
	if err != nil || len(bare.Bundle.Record.Entries) == 0 { // it was purged
		return bare, err
	}

	record, err := m.Source.Private(ctx, m.ID, sourceOf(bare.Bundle.Record), m.Key)
	switch {
	case errors.Is(err, registry.Unavailable), errors.Is(err, registry.Quota), errors.Is(err, registry.Internal), ctx.Err() != nil:
		return bare, errors.Join(err, ctx.Err())
	case err != nil:
		m.say("WARNING: the old registry does not show the private strands, "+
			"so only those known to this wallet are moved (%d): %v",
			len(m.granted), err)
	default:
		for _, s := range record.Strands {
			d, _ := registry.ParseDisclosure(s.Disclosure) // Private has checked it
			if d.Strand.Visibility == registry.Granted && !hasStrand(m.granted, d) {
				m.granted = append(m.granted, d)
			}
		}
	}

	return FetchClosing(m.granted, fetch)
}

func hasStrand(all []registry.Disclosure, d registry.Disclosure) bool {
	return slices.ContainsFunc(all, func(other registry.Disclosure) bool { return other.Digest == d.Digest })
}

// sourceOf returns the country in which a history ends, by what its holder has signed.
func sourceOf(h *proof.History) registry.Country {
	country := h.ID.Country()
	to := registry.Country("")
	for _, e := range h.Entries {
		if op, err := registry.ReplayOperation([]byte(e.JWS + "~")); err == nil {
			to = op.To
		} else if _, err := registry.ParseArrival([]byte(e.JWS)); err == nil {
			country = to
		}
	}
	return country
}

// checkStrands warns of each granted strand that the destination lacks. An earlier run may have brought the passport
// without it.
func (m *mover) checkStrands(ctx context.Context, closing Closing) {
	granted := slices.DeleteFunc(slices.Clone(m.granted), func(d registry.Disclosure) bool {
		return !slices.ContainsFunc(closing.Bundle.Strands, func(p proof.Placement) bool { return p.Disclosure == d.Text })
	})
	if len(granted) == 0 {
		return
	}

	there, err := m.Destination.Private(ctx, m.ID, m.To, m.Key)
	if err != nil {
		m.say("WARNING: it is not known whether the private strands have arrived in the new country: %v", err)
		return
	}
	for _, d := range granted {
		if !slices.ContainsFunc(there.Strands, func(s wire.Strand) bool { return s.Digest == d.Digest }) {
			m.say("WARNING: the private strand %q did not arrive in country %s with the passport: remove the strand, "+
				"add it again, and have its provider accept it",
				d.Strand.ID, m.To)
		}
	}
}
