package state

import (
	"cmp"
	"math"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Former bug: pages were staged, the identifier was then created here, and their purge destroyed its record.
func TestArrivalIsRefusedIfPassportNeverLeft(t *testing.T) {
	n := newNetwork(t)
	honest := n.fork(n.xa)
	alice := n.xa.create()
	n.move(alice, n.xa, n.xb)
	n.close(alice, n.xb, n.xa)
	honest.now = n.xb.now
	n.refuses(registry.Conflict, "never left")(honest.once(ArrivalCommand, n.xb.arrivalOf(alice, alice.id)))
}

func TestAcceptanceFromBeforeMoveCannotBeReplayed(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.provider("Tresor")
	d := n.xa.strand("purchases", vault.id)
	alice := n.xa.create(d)
	n.xa.do(alice, n.xa.transferOf(alice, "xb"))
	n.pass(registry.DefaultRecoveryWindow - time.Minute)
	old := n.xa.acceptanceOf(vault, alice.id, d.Digest, true)
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, false))
	n.pass(2 * time.Minute)
	b, _ := n.xa.pages(alice.id, proof.Query{})
	b.Strands[0].Last, b.Strands[0].Chain = nil, nil
	n.xb.ok(n.xb.with(ArrivalCommand, proof.Attach(n.xa.signArrival(alice, b), b.JSON())))
	n.refuses(registry.Conflict, "before the passport has moved")(n.xb.submit(n.xb.s.Check(old, n.xb.now)))
	n.xb.ok(n.xb.acceptance(vault, alice.id, d.Digest, true))
}

func TestTransferIsRefusedIfClosingProofIsTooLarge(t *testing.T) {
	n := newNetwork(t)
	for range 220 {
		p := *n.xa.s.Policy()
		p.Version++
		n.xa.ok(n.xa.policy(p, n.xa.acc))
	}
	n.refuses(registry.Forbidden, "all versions of this registry's policy")(n.xa.operation(n.xa.transferOf(n.xa.create(), "xb")))
}

func TestStrandResolvesAfterMoveBackWithoutOldAcceptance(t *testing.T) {
	n := newNetwork(t)
	vault := n.xa.provider("Coffre")
	d := n.xa.strand("purchases", vault.id)
	alice := n.xa.create(d)
	n.xa.ok(n.xa.acceptance(vault, alice.id, d.Digest, true))
	n.xa.do(alice, n.xa.op(alice, registry.Update, 0, "", alice.record()))
	n.move(alice, n.xa, n.xb)
	n.xb.do(alice, n.xb.op(alice, registry.Update, 0, "", alice.record(d.Digest), d))
	for _, way := range [][2]*world{{n.xb, n.xa}, {n.xa, n.xc}} {
		n.move(alice, way[0], way[1])
		if found, _ := n.resolves(n.resolver(), alice, ""); len(found.Strands) != 1 ||
			found.Strands[0].Withheld != registry.NotAccepted {
			t.Errorf("in %s: %+v", way[1].country, found.Strands)
		}
	}
}

func TestFutureDatedAcceptanceDoesNotBlockWithdrawalAfterMove(t *testing.T) {
	n := newNetwork(t)
	vault := n.xc.provider("Dritter")
	d := n.xa.strand("purchases", vault.id)
	alice, ahead := n.xa.create(d), &world{t: t, now: start.Add(1000 * time.Hour)}
	n.xa.s.Policy().MaxClockSkew = math.MaxInt32
	command, err := encodeRow(&foreignAcceptance{Statement: ahead.acceptanceOf(vault, alice.id, d.Digest, true).Bytes()})
	must(t, cmp.Or(err, n.xa.propose(Command{Type: ForeignAcceptanceCommand, Bytes: command})[0].Err))
	n.move(alice, n.xa, n.xb)
	n.xb.ok(n.xb.acceptFrom(n.xc, vault, alice.id, d.Digest, false))
}
