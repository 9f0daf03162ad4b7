package wallet

import (
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// fetchClosing fetches the passport's Closing with all private strands: those saved in this wallet, and those that the source
// reveals to the holder. A temporary error aborts the attempt, because a strand that is omitted here would never reach the
// destination.
func (m *mover) fetchClosing(ctx context.Context) (Closing, error) {
	fetch := func(q proof.Query) (*proof.Bundle, []byte, error) { return m.Source.Bundle(ctx, m.ID, q, true) }
	bare, err := FetchClosing(nil, fetch)
	if err != nil || len(bare.Bundle.Record.Entries) == 0 { // the source has purged the history
		return bare, err
	}

	record, err := m.Source.Private(ctx, m.ID, sourceOf(bare.Bundle.Record), m.Key)
	switch {
	case errors.Is(err, registry.Unavailable), errors.Is(err, registry.Quota), errors.Is(err, registry.Internal), ctx.Err() != nil:
		return bare, errors.Join(err, ctx.Err())
	case err != nil:
		m.say("WARNING: the old registry does not show the private strands, "+
			"so only those known to this wallet are moved (%d): %v",
			len(m.privateStrands), err)
	default:
		for _, s := range record.Strands {
			d, _ := registry.ParseDisclosure(s.Disclosure) // already validated by Source.Private
			if d.Strand.Visibility == registry.Granted && !hasStrand(m.privateStrands, d) {
				m.privateStrands = append(m.privateStrands, d)
			}
		}
	}

	return FetchClosing(m.privateStrands, fetch)
}

// The method choose calls m.Hide to ask whether private strands' acceptances should stay in the old country, and sets m.Discreet.
// It asks at most once, and only if a provider has accepted a private strand. Leaving an acceptance behind has a cost: a gate
// never signs an acceptance for a private strand, so the holder must ask the provider for a new one.
func (m *mover) choose(accepted []string) (err error) {
	if m.Discreet || m.Hide == nil || len(accepted) == 0 {
		return nil
	}
	m.Discreet, err = m.Hide(accepted)
	m.Hide = nil
	return err
}

// chooseBeforeTransfer calls m.choose before anything is signed. If the source does not reveal the strands, m.arrive makes that
// call later.
func (m *mover) chooseBeforeTransfer(ctx context.Context, history *registry.Replay, from registry.Country) error {
	if m.Discreet || m.Hide == nil {
		return nil
	}
	record, err := m.Source.Private(ctx, m.ID, from, m.Key)
	if err != nil {
		return ctx.Err()
	}

	var accepted []string
	for _, s := range record.Strands {
		if s.Visibility == registry.Granted && s.Accepted && slices.Contains(history.InForce().Strands, s.Digest) {
			accepted = append(accepted, s.ID)
		}
	}
	return m.choose(accepted)
}

// acceptedIn returns the IDs of the private strands for which the Closing includes a provider's statement.
func (m *mover) acceptedIn(closing Closing) (ids []string) {
	for _, d := range m.privateStrands {
		if slices.ContainsFunc(closing.Bundle.Strands, func(p proof.Placement) bool { return p.Disclosure == d.Text && p.Last != nil }) {
			ids = append(ids, d.Strand.ID)
		}
	}
	return ids
}

func hasStrand(all []registry.Disclosure, d registry.Disclosure) bool {
	return slices.ContainsFunc(all, func(other registry.Disclosure) bool { return other.Digest == d.Digest })
}

// sourceOf returns the country in which a history ends, according to its signed transfers and arrivals.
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

// checkStrands warns about each private strand that the destination lacks, because an earlier run may have moved the passport
// without it.
func (m *mover) checkStrands(ctx context.Context, closing Closing) {
	granted := slices.DeleteFunc(slices.Clone(m.privateStrands), func(d registry.Disclosure) bool {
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
