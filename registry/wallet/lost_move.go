package wallet

import (
	"context"
	"slices"

	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// A country that is restored from a backup may lose a finished move, and show the passport as it was before (DESIGN 14). The
// holder then signs the transfer there again. That second branch of her history only points readers to the new country. The
// wallet keeps the proof of the new country, and takes no note of the branch.

// lostMove is the error for a passport in a country that has lost its move.
type lostMove struct {
	error
	to registry.Country
}

func (e lostMove) Unwrap() error { return e.error }

// leftBeforeRestore compares verified proofs of a passport from two countries. If abroad shows that an earlier log of restored's
// country has closed the stay that restored ends in, it returns the destination of the last move out of that country, which is
// the move to repeat. Either proof may be nil.
func leftBeforeRestore(abroad, restored *proof.Bundle) (to registry.Country, left bool) {
	if abroad == nil || restored == nil || abroad.Country() == restored.Country() {
		return "", false
	}
	closings := abroad.Record.Closings
	stay := len(restored.Record.Closings)
	if stay >= len(closings) || len(restored.Record.Entries) == 0 {
		return "", false
	}
	if closedBy(closings[stay]) != restored.Country() || closings[stay].Seal.Epoch >= restored.Seal.Epoch {
		return "", false
	}

	to = abroad.Country()
	for _, closing := range slices.Backward(closings) {
		if closedBy(closing) == restored.Country() {
			break
		}
		to = closedBy(closing)
	}
	return to, true
}

func closedBy(c proof.Closing) registry.Country { return (&proof.Bundle{Log: c.Log}).Country() }

// checkLostMove returns a lostMove if the registry at c has lost a move that the kept proof has.
func (t Proved) checkLostMove(c *client.Client) error {
	to, left := leftBeforeRestore(t.Kept.Proof, t.Bundle)
	if !left {
		return nil
	}

	id := t.Bundle.Record.ID
	err := registry.Errorf(registry.Unverifiable, "the registry of country %s was restored from a backup, and has lost the move "+
		"of %s to %s: new readers find the passport in the old country until the move is repeated", t.Bundle.Country(), id, to)
	return lostMove{fact.TransferLost.Of(err, c.Base(), to, id), to}
}

// checkHome returns nil unless the kept proof has a move, and c is of another country, which fails to prove that the passport
// has come there since.
func (w *Wallet) checkHome(ctx context.Context, c *client.Client, id registry.ID) error {
	kept, _ := w.Dir.Kept(id) // Prove reports a damaged proof
	if kept.Proof == nil || len(kept.Proof.Record.Closings) == 0 {
		return nil
	}

	about, err := c.Registry(ctx)
	if err != nil || about.Country == kept.Proof.Country() {
		return err
	}
	_, err = w.Prove(ctx, c, id)
	return err
}
