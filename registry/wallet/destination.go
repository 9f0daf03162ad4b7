package wallet

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// If a passport has lived in the destination country before, the history that it arrives with must continue that country's log
// entries for it. A restore of either registry can break this match, and the destination then rejects the arrival. A move's
// destination cannot be changed, so the passport would be stuck permanently.

// CheckDestination checks that the destination registry can accept the passport from the source, and returns an error of kind
// Conflict if not. Call it before signing a transfer, as Move does. If the source has lost a move in a restore, CheckDestination
// allows repeating that move.
//
// The destination's proof is verified if the wallet trusts the destination's log. Otherwise the node's response is taken on
// trust.
func (w *Wallet) CheckDestination(ctx context.Context, source, destination *client.Client, id registry.ID) error {
	here, _, err := source.Bundle(ctx, id, proof.Query{}, true)
	if err != nil {
		return err
	}
	to, logged, err := w.fetchOpening(ctx, destination, id)
	if err != nil {
		return err
	}
	left, err := openingLeftIn(here, to)
	if err != nil || logged == left {
		return err
	}

	if logged.Count > left.Count { // the source may have lost an earlier move to this destination in a restore
		home, err := bundleAtHome(ctx, destination, id)
		if err != nil && !errors.Is(err, registry.Misdirected) {
			return err
		}
		if _, lost := leftBeforeRestore(home, here); lost || erasedAfterArrival(home, here, to) {
			return nil
		}
	}

	cause := "its log no longer has the entries with which the passport left it"
	if left.Count == 0 {
		cause = "its log has an earlier stay that the passport's history lacks"
	}
	return registry.Errorf(registry.Conflict, "country %s cannot take %s, because a restore from a backup has lost a move: %s. "+
		"No transfer was signed, so the passport stays in country %s", to, id, cause, here.Country())
}

// fetchOpening returns a registry's country, and the record's value in that registry's map (a merkle.Opening).
func (w *Wallet) fetchOpening(ctx context.Context, c *client.Client, id registry.ID) (registry.Country, merkle.Opening, error) {
	b, err := c.SubjectBundle(ctx, merkle.RecordKey(string(id)), true)
	if err != nil {
		return "", merkle.Opening{}, err
	}
	opening, err := w.openingIn(ctx, b, id)
	if err != nil {
		err = fmt.Errorf("cannot check the proof from %s: %w", c.Base(), err)
	}
	return b.Country(), opening, err
}

// openingIn extracts the record's opening from a subject bundle, and verifies the bundle if the wallet trusts its log.
func (w *Wallet) openingIn(ctx context.Context, b *proof.Bundle, id registry.ID) (none merkle.Opening, _ error) {
	if b.Subject == nil {
		return none, registry.Errorf(registry.Unverifiable, "it is not about %s", id)
	}
	checkpoint, err := b.Checkpoint()
	if err != nil {
		return none, err
	}

	// Wallet.Trust expects a bundle with Record set.
	about := *b
	about.Record = &proof.History{ID: id}
	trust, err := w.demanded(ctx, &about)
	if errors.Is(err, ErrNoTrust) {
		trust, _ = w.Dir.pinned(id) // ignore a damaged trust file here, because Prove reports it
	} else if err != nil {
		return none, err
	}

	if trust.Trust != nil && trust.Names(checkpoint.Origin) {
		if _, err := proof.Verify(b, trust.Trust, nil, b.Seal.Time.Time()); err != nil {
			return none, errtag.ProofUntrusted.Wrap(fmt.Errorf("%w (checked against %s)", err, trust.From))
		}
	}
	return openingInMap(id, b.Subject.Map, b.Seal)
}

// openingLeftIn returns the value that a country's map had for a passport when the passport last left that country. The value is
// zero if the passport never lived there.
func openingLeftIn(b *proof.Bundle, country registry.Country) (merkle.Opening, error) {
	closing, left := lastClosingBy(b, country)
	if !left {
		return merkle.Opening{}, nil
	}
	return openingInMap(b.Record.ID, closing.Map, closing.Seal)
}

func lastClosingBy(b *proof.Bundle, country registry.Country) (_ proof.Closing, found bool) {
	for _, closing := range slices.Backward(b.Record.Closings) {
		if closedBy(closing) == country {
			return closing, true
		}
	}
	return proof.Closing{}, false
}

func openingInMap(id registry.ID, mapProof proof.Bytes, seal proof.Seal) (merkle.Opening, error) {
	return merkle.VerifyMapProof(mapProof, merkle.Hash(seal.Root), merkle.RecordKey(string(id)))
}

// bundleAtHome starts at the given registry and follows a passport's moves. It returns the unverified bundle from the passport's
// current country. The error's kind is Misdirected if the passport lives in no country.
func bundleAtHome(ctx context.Context, from *client.Client, id registry.ID) (*proof.Bundle, error) {
	home, err := from.Home(ctx, id)
	if err != nil {
		return nil, err
	}
	b, _, err := home.Bundle(ctx, id, proof.Query{}, true)
	return b, err
}

// erasedAfterArrival reports whether a passport moved from the source to the country "to", and has since been erased. The
// argument "home" is the bundle from the passport's current country, and may be nil.
//
// If the passport has lived in "to" before, and that registry has been restored since, the result is false. The erased record may
// then date from that earlier period, and an erasure leaves no history that could rule this out.
func erasedAfterArrival(home, source *proof.Bundle, to registry.Country) bool {
	if home == nil {
		return false
	}
	opening, err := openingOf(home)
	if err != nil || opening.Status.RecordPart() != merkle.Erased {
		return false
	}

	closing, left := lastClosingBy(source, to)
	return !left || home.Country() == to && home.Seal.Epoch == closing.Seal.Epoch
}

// hasMove reports whether a passport's history includes the move for which the source closed the passport. The history comes from
// "home", the bundle from the passport's current country. The source may have lost a move in a restore, and then closed the
// passport again. In that case it is enough if the history includes the original move.
func hasMove(home, closed *proof.Bundle, to registry.Country) bool {
	if _, lost := leftBeforeRestore(home, closed); lost || erasedAfterArrival(home, closed, to) {
		return true
	}

	entries := closed.Record.Entries
	if len(entries) == 0 { // the source has purged the transfer
		return slices.ContainsFunc(home.Record.Closings, func(c proof.Closing) bool { return closedBy(c) == closed.Country() })
	}
	transfer := entries[len(entries)-1].JWS
	return slices.ContainsFunc(home.Record.Entries, func(e proof.Entry) bool { return e.JWS == transfer })
}
