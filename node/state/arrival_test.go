package state

import (
	"math"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// These tests cover edge cases of an arrival, the last step of a passport's move between countries. See move_test.go
// for the steps.

// The test uses a copy of registry xa from before the passport was created. That copy must reject the passport's return from xb.
// Otherwise it would stage the history under an identifier that it still considers free. If a record were then created with that
// identifier, purging the staged rows would destroy the record.
func TestPassportCannotReturnToRegistryThatNeverHadIt(t *testing.T) {
	n := newNetwork(t)
	unaware := n.fork(n.xa)
	alice := n.xa.createPassport()
	n.move(alice, n.xa, n.xb)
	n.transferAndClose(alice, n.xb, n.xa)
	unaware.now = n.xb.now
	n.wantRefused(registry.Conflict, "never left", errorOf(unaware.submitOnePage(ArrivalCommand, n.xb.arrivalOf(alice, alice.id))))
}

// An acceptance that was signed before a move is refused in the new country. Otherwise a holder could use it to cancel
// the provider's later withdrawal.
func TestAcceptanceFromBeforeMoveCannotBeReplayed(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.createProvider("Tresor")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)
	n.xa.mustApply(alice, n.xa.signTransfer(alice, "xb"))
	n.advance(registry.DefaultRecoveryWindow - time.Minute)

	// Just before the move is final, the provider signs an acceptance, and then submits a withdrawal.
	old := n.xa.signAcceptance(vault, alice.id, d.Digest, true)
	n.xa.mustSucceed(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, false)) // passing false makes the statement a withdrawal
	n.advance(2 * time.Minute)

	// The holder leaves the withdrawal out of the bundle for the new country.
	b, _ := n.xa.publishBundle(alice.id, proof.Query{})
	b.Strands[0].Last, b.Strands[0].Chain = nil, nil
	n.xb.mustSucceed(n.xb.submitAllPages(ArrivalCommand, proof.Attach(n.xa.signArrival(alice, b), b.JSON())))

	// The old acceptance is refused there. A new one is accepted.
	n.wantRefused(registry.Conflict, "before the passport has moved", errorOf(n.xb.submit(n.xb.store.ValidateAndBuildProposal(old, n.xb.now))))
	n.xb.mustAccept(vault, alice.id, d.Digest)
}

// The proof that closes a passport in its old country includes every version of that country's policy. The test adds 220 policy
// versions, which would make that proof too large, so the move is refused at its first step.
func TestMoveIsRejectedIfProofWouldBeTooLarge(t *testing.T) {
	n := newNetwork(t)
	for range 220 {
		p := *n.xa.store.Policy()
		p.Version++
		n.xa.mustSucceed(n.xa.submitPolicy(p, n.xa.accreditationKey))
	}

	transfer := n.xa.signTransfer(n.xa.createPassport(), "xb")
	_, err := n.xa.submitOp(transfer)
	n.wantRefused(registry.Forbidden, "all versions of this registry's policy", err)
}

// A passport returns to a country whose log has an outdated acceptance of its strand. The strand resolves as not
// accepted.
func TestOldAcceptanceIsIgnoredAfterPassportMovesBack(t *testing.T) {
	n := newNetwork(t)
	vault := n.xa.createProvider("Coffre")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)
	n.xa.mustAccept(vault, alice.id, d.Digest)

	// The strand is removed in xa, and added again in xb without an acceptance.
	n.xa.mustUpdate(alice, firstKey, alice.record())
	n.move(alice, n.xa, n.xb)
	n.xb.mustUpdate(alice, firstKey, alice.record(d.Digest), d)

	// The log of xa still has the old acceptance. It must be ignored, and must not break the proof.
	for _, hop := range []struct{ from, to *fixture }{{n.xb, n.xa}, {n.xa, n.xc}} {
		n.move(alice, hop.from, hop.to)
		found, _ := n.resolve(n.newResolver(), alice, noError)
		if len(found.Strands) != 1 || found.Strands[0].Withheld != registry.NotAccepted {
			t.Errorf("in %s: got strands %+v, want one that is not accepted", hop.to.country, found.Strands)
		}
	}
}

// A provider's statement must not be older than the provider's previous statement. A passport's old country could abuse that rule
// to block a withdrawal, by storing an acceptance that is dated in the future.
func TestPostdatedAcceptanceCannotPreventWithdrawal(t *testing.T) {
	n := newNetwork(t)
	vault := n.xc.createProvider("Dritter")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)
	ahead := &fixture{t: t, now: start.Add(1000 * time.Hour)}

	// A dishonest old country logs an acceptance that is dated 1,000 hours ahead.
	n.xa.store.Policy().MaxClockSkew = math.MaxInt32
	command, err := encodeRow(&foreignAcceptance{Statement: ahead.signAcceptance(vault, alice.id, d.Digest, true).Bytes()})
	must(t, err)
	must(t, n.xa.propose(Command{Type: ForeignAcceptanceCommand, Bytes: command})[0].Err)

	// In the new country, the provider can still withdraw with today's date.
	n.move(alice, n.xa, n.xb)
	n.xb.mustSucceed(n.xb.acceptFrom(n.xc, vault, alice.id, d.Digest, false))
}
