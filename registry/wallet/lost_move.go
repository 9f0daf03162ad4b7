package wallet

import (
	"context"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// A registry that is restored from a backup may lose a finished move, and show the passport as it was before. For example, a
// passport moves from xa to xb, and xa is then restored from an older backup. Both countries now prove that they have the
// passport. But xb's proof includes a proof.Closing, which shows that xa closed the passport before the restore. That Closing is
// missing from xa's own proof.
//
// The holder then signs the transfer in xa again. This creates a second branch of the history. The branch serves only to point
// clients to xb. The wallet keeps the proof from xb, and ignores the branch.

// lostMove is the error for a registry that has lost a passport's move in a restore.
type lostMove struct {
	error
	to registry.Country
}

func (e lostMove) Unwrap() error { return e.error }

// leftBeforeRestore reports whether a country has lost a passport's move in a restore, and returns that move's destination. The
// argument "restored" is the restored country's proof of the passport. The argument "abroad" is a proof from another country, and
// contains the move. Both proofs must be verified, and either may be nil.
func leftBeforeRestore(abroad, restored *proof.Bundle) (to registry.Country, left bool) {
	if abroad == nil || restored == nil || abroad.Country() == restored.Country() {
		return "", false
	}
	if len(restored.Record.Entries) == 0 { // the country no longer serves the passport's history
		return "", false
	}

	// A proof has one Closing for each move of the passport, the oldest first.
	knownMoves := len(restored.Record.Closings)
	if knownMoves >= len(abroad.Record.Closings) {
		return "", false
	}

	// Take the first move that the restored country's proof lacks. That move was lost if the restored country closed the passport
	// on an earlier timeline, before a restore.
	closing := abroad.Record.Closings[knownMoves]
	if closedBy(closing) != restored.Country() || closing.Seal.Epoch >= restored.Seal.Epoch {
		return "", false
	}

	return lastDestination(abroad, restored.Country()), true
}

// lastDestination returns the destination of a passport's last move out of the given country. b must contain such a move.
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

// closedBy returns the source country of the move that c proves.
func closedBy(c proof.Closing) registry.Country { return (&proof.Bundle{Log: c.Log}).Country() }

// checkLostMove returns a lostMove error if the saved proof contains a move that c's registry has lost.
func (t Proved) checkLostMove(c *client.Client) error {
	to, left := leftBeforeRestore(t.Kept.Proof, t.Bundle)
	if !left {
		return nil
	}

	id := t.Bundle.Record.ID
	err := registry.Errorf(registry.Unverifiable, "the registry of country %s was restored from a backup, and has lost the move "+
		"of %s to %s: new readers find the passport in the old country until the move is repeated", t.Bundle.Country(), id, to)
	return lostMove{errtag.TransferLost.Wrap(err, c.Base(), to, id), to}
}

// checkHome checks that the passport has not left c's country. If the saved proof contains a move and comes from another country,
// c must prove that the passport has since moved to c's country.
func (w *Wallet) checkHome(ctx context.Context, c *client.Client, id registry.ID) error {
	kept, _ := w.Dir.Kept(id) // ignore a damaged proof here, because Prove reports it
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
