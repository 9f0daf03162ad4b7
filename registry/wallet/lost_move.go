package wallet

import (
	"context"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// A country that is restored from a backup may lose a finished move, and show the passport as it was before. For
// example, a passport moves from xa to xb, and xa is then restored from an older backup. Both countries now prove that they
// have the passport. But xb's proof has a closing that xa's proof lacks, and xa has signed it before the restore.
//
// The holder then signs the transfer in xa again. That second branch of her history only points readers to xb. The wallet keeps
// the proof from xb, and ignores the branch.

// lostMove is the error for a passport in a country that has lost its move.
type lostMove struct {
	error
	to registry.Country
}

func (e lostMove) Unwrap() error { return e.error }

// leftBeforeRestore reports whether the country of the proof restored has lost a move, and returns the destination of the move
// to repeat. abroad is a proof of the same passport from another country. Both proofs are verified, and either may be nil.
func leftBeforeRestore(abroad, restored *proof.Bundle) (to registry.Country, left bool) {
	if abroad == nil || restored == nil || abroad.Country() == restored.Country() {
		return "", false
	}
	if len(restored.Record.Entries) == 0 { // the country does not show the passport any more
		return "", false
	}

	// A proof has one closing for each move of the passport, the oldest first.
	knownMoves := len(restored.Record.Closings)
	if knownMoves >= len(abroad.Record.Closings) {
		return "", false
	}

	// The first unknown move is lost if it was out of this country, and before a restore. A restore raises the log's epoch.
	closing := abroad.Record.Closings[knownMoves]
	if closedBy(closing) != restored.Country() || closing.Seal.Epoch >= restored.Seal.Epoch {
		return "", false
	}

	return lastDestination(abroad, restored.Country()), true
}

// lastDestination returns where a passport went when it last left the country from. The proof must have such a move.
func lastDestination(b *proof.Bundle, from registry.Country) registry.Country {
	// Follow the moves backwards from the country that has the passport now.
	to := b.Country()
	for _, closing := range slices.Backward(b.Record.Closings) {
		if closedBy(closing) == from {
			break
		}
		to = closedBy(closing)
	}
	return to
}

// closedBy returns the country that the passport has left in a move.
func closedBy(c proof.Closing) registry.Country { return (&proof.Bundle{Log: c.Log}).Country() }

// checkLostMove returns a lostMove if the kept proof has a move that the registry at c has lost.
func (t Proved) checkLostMove(c *client.Client) error {
	to, left := leftBeforeRestore(t.Kept.Proof, t.Bundle)
	if !left {
		return nil
	}

	id := t.Bundle.Record.ID
	err := registry.Errorf(registry.Unverifiable, "the registry of country %s was restored from a backup, and has lost the move "+
		"of %s to %s: new readers find the passport in the old country until the move is repeated", t.Bundle.Country(), id, to)
	return lostMove{errtag.TransferLost.Of(err, c.Base(), to, id), to}
}

// checkHome checks that c is not the registry of a country that the passport has left. If the kept proof has a move, and c
// is of another country than that proof, c must prove that the passport has moved there since.
func (w *Wallet) checkHome(ctx context.Context, c *client.Client, id registry.ID) error {
	kept, _ := w.Dir.Kept(id) // Prove reports a damaged proof
	if kept.Proof == nil || len(kept.Proof.Record.Closings) == 0 {
		return nil
	}

	about, err := c.Registry(ctx)
	if err != nil {
		return err
	}
	if about.Country == kept.Proof.Country() {
		return nil
	}

	_, err = w.Prove(ctx, c, id)
	return err
}
