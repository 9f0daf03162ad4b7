package state

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// A provider in country xb can accept and withdraw a strand of a passport in xa, if it attaches a bundle that proves the
// provider's record. acceptFrom attaches that bundle. The last argument of acceptFrom is true to accept and false to withdraw.
func TestForeignProviderAcceptsAndWithdrawsStrand(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.createProvider("Tresor")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)

	// wantWithheld checks why registry xa withholds the strand's endpoint. The passport's view and its proof must both give the
	// expected reason.
	wantWithheld := func(want registry.Withheld) {
		t.Helper()
		node := n.xa.record(alice.id).Strands[0]
		proved := n.prove(n.xa, alice.id).Strands[0]
		if node.Withheld != want || proved.Withheld != want || len(node.Endpoints)+len(proved.Endpoints) > 0 {
			t.Errorf("the node shows %+v, and proves %+v, want %s", node, proved, want)
		}
	}

	wantWithheld(registry.NotAccepted)
	n.wantRefused(registry.NotFound, "must attach its bundle", errorOf(n.xa.submitAcceptance(vault, alice.id, d.Digest, true)))
	n.xa.mustSucceed(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	wantWithheld(registry.ProviderForeign) // the strand is accepted, but only xb knows the endpoint
	if !n.xa.mustSucceed(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true)).Duplicate {
		t.Error("the same acceptance again: Duplicate = false, want true")
	}

	n.xa.mustSucceed(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, false))
	wantWithheld(registry.Withdrawn)
	n.fork(n.xa) // checks that replaying the Raft log gives the same state
}

// A foreign acceptance needs the signature of the strand's provider, and a fresh proof that this provider is active.
func TestForeignAcceptanceNeedsValidProof(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.createProvider("Tresor")
	other := n.xb.createProvider("Anderer")
	third := n.xc.createProvider("Dritter")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)

	pagesOf := func(fx *fixture, id registry.ID) []byte {
		_, text := fx.publishBundle(id, proof.Query{})
		return text
	}

	send := func(by *org, pages []byte) (Result, error) {
		return n.xa.submitAllPages(ForeignAcceptanceCommand,
			proof.Attach(string(n.xa.signAcceptance(by, alice.id, d.Digest, true).Bytes()), pages))
	}

	// The statement is signed with the wrong key, or by another provider.
	good := pagesOf(n.xb, vault.id)
	thief := *vault
	thief.signKey = other.signKey
	n.wantRefused(registry.BadSignature, "", errorOf(send(&thief, good)))
	n.wantRefused(registry.Forbidden, "placed with", errorOf(send(other, pagesOf(n.xb, other.id))))

	// The bundle proves another record, comes from another country, or is missing or too large.
	n.wantRefused(registry.Invalid, "another record", errorOf(send(vault, pagesOf(n.xb, other.id))))
	n.wantRefused(registry.Invalid, "the proof from country xb", errorOf(send(vault, pagesOf(n.xc, third.id))))
	n.wantRefused(registry.Invalid, "page 1", errorOf(send(vault, nil)))
	n.wantRefused(registry.Invalid, "at most 1024 pages", errorOf(send(vault, bytes.Repeat([]byte("1\n"), 5000))))
	n.wantRefused(registry.TooLarge, "", errorOf(send(vault, bytes.Repeat([]byte("1"), proof.MaxAttached))))

	// The provider's country is not in the zone, the proof has expired, or the provider is deactivated.
	thief.id = registry.NewID("xd", vault.id.Create())
	n.wantRefused(registry.Forbidden, "cannot verify proofs from country xd", errorOf(send(&thief, good)))

	n.advance(proof.MaxAge + time.Second)
	n.wantRefused(registry.Invalid, "old", errorOf(send(vault, good)))
	n.xb.mustDeactivate(&vault.person)
	n.wantRefused(registry.Forbidden, "not an active record", errorOf(send(vault, pagesOf(n.xb, vault.id))))
}

// The board can hand a registry to a new operator: the root zone then names a successor key for the registry's log. That key may
// sign one policy without the old operator's consent.
func TestSuccessorOperatorCanTakeOverOnlyOnce(t *testing.T) {
	n := newNetwork(t)
	fx := n.xa
	successor := testkit.Key()
	alice := fx.createPassport()
	timeline := fx.store.Timelines().Current().Number

	// submitNextPolicy submits a new policy version. The first key signs it, and the second becomes the accreditation key.
	submitNextPolicy := func(by, to jws.PrivateKey) (Result, error) {
		p := *fx.store.Policy()
		p.Version++
		p.Accreditation = []jws.Multikey{to.Public().Multikey()}
		return fx.submitPolicy(p, by)
	}

	nameSuccessor := func(country registry.Country, timeline uint64) {
		n.setZone(proof.SuccessorLine(proof.Origin("heir.example", country, timeline), successor.Public().Multikey()))
	}

	// The successor is refused until the zone names it for exactly this log.
	trustBefore := n.trust
	n.wantRefused(registry.Forbidden, "", errorOf(submitNextPolicy(successor, successor)))
	nameSuccessor("xa", timeline+1) // for another timeline
	n.wantRefused(registry.Forbidden, "", errorOf(submitNextPolicy(successor, successor)))

	nameSuccessor("xb", timeline) // for another country
	n.wantRefused(registry.Forbidden, "", errorOf(submitNextPolicy(successor, successor)))

	// The successor takes over, and the old operator's key stops working.
	nameSuccessor("xa", timeline)
	fx.mustSucceed(submitNextPolicy(successor, successor))
	n.wantRefused(registry.Forbidden, "", errorOf(submitNextPolicy(fx.accreditationKey, fx.accreditationKey)))

	fx.mustSucceed(submitNextPolicy(successor, testkit.Key()))
	n.wantRefused(registry.Forbidden, "", errorOf(submitNextPolicy(successor, successor))) // a second takeover fails

	// A verifier accepts the takeover only if its trust file names the successor.
	n.prove(n.fork(fx), alice.id)
	b, _ := fx.publishBundle(alice.id, proof.Query{})
	if _, err := proof.Verify(b, trustBefore, nil, fx.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("Verify without the board's decision: got %v, want unverifiable", err)
	}
}
