package state

import (
	"bytes"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// logBadSignature corrupts the signature of a valid object and applies it, as a faulty leader could. It returns the log entry's
// time.
func (fx *fixture) logBadSignature(o registry.Signed) wire.Time {
	fx.t.Helper()
	fx.now += 1000
	p, _, err := fx.store.ValidateAndBuildProposal(o, fx.now)
	must(fx.t, err)

	text := bytes.Clone(o.Bytes())
	spoilSignature(text)
	must(fx.t, fx.propose(Command{Type: p.Command().Type, Bytes: text, Pins: p.Command().Pins})[0].Err)
	return wire.Time(fx.now)
}

// wantHistories checks the result of VerifyHistories twice: with one call for all records, and with one call per record.
func (fx *fixture) wantHistories(t *testing.T, want wire.HistoryCheck) {
	t.Helper()
	for _, inOneCall := range []bool{true, false} {
		var total wire.HistoryCheck
		for more := true; more; more = total.Next != "" {
			part, err := fx.store.Log().VerifyHistories(t.Context(), registry.ID(total.Next), func() bool { return inOneCall })
			must(t, err)
			total.Add(part)
			total.Next = part.Next
			total.Incomplete = part.Incomplete
		}
		if total != want {
			t.Errorf("got %+v, want %+v (in one call: %t)", total, want, inOneCall)
		}
	}
}

func TestVerifyHistoriesFindsBadSignatures(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.wantHistories(t, wire.HistoryCheck{Incomplete: ErrNoPublishedCheckpoint.Error()})

	vault := fx.createProvider("Vault")
	strand := fx.newStrand("purchases", vault.id)
	customer := fx.createPassport(strand)
	fx.mustAccept(vault, customer.id, strand.Digest)
	shop := fx.createOrganisation("Shop")
	victim := fx.createPassport()
	fx.publish()
	fx.wantHistories(t, wire.HistoryCheck{Verified: 2})

	update := fx.signOp(victim, registry.Update, 1, noUndo, victim.record())
	first := fx.logBadSignature(update)
	fx.wantHistories(t, wire.HistoryCheck{Verified: 2, Unchecked: 1}) // the bad update is not published yet, so it has no proof

	// The history stays unverifiable even after the update is undone.
	victim.head = update.Name
	victim.seq = update.Seq
	fx.mustRecover(victim, 0, update.Name, victim.record())
	fx.publish()
	fx.wantHistories(t, wire.HistoryCheck{Verified: 2, Unverifiable: 1, FirstBadEntry: first})

	content := registry.StatusContent{Sub: shop.id, Head: shop.head, Status: registry.OrgActive, Epoch: 1, Iat: fx.now.Unix()}
	signed, err := content.Sign(fx.accreditationKey)
	must(t, err)
	status, err := registry.ParseStatus([]byte(signed.Compact()))
	must(t, err)
	fx.logBadSignature(status)
	fx.logBadSignature(fx.signAcceptance(vault, customer.id, strand.Digest, true))
	fx.publish()
	fx.wantHistories(t, wire.HistoryCheck{Verified: 1, Unverifiable: 3, FirstBadEntry: first})
	fx.checkIntegrity() // bad signatures must not fail the integrity check, or backups would stop

	fx.mustAccept(vault, customer.id, strand.Digest)
	fx.publish()
	fx.wantHistories(t, wire.HistoryCheck{Verified: 2, Unverifiable: 2, FirstBadEntry: first})
}

func TestVerifyHistoriesToleratesConcurrentWrites(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for range 3 {
		fx.mustDeactivate(fx.createPassport())
	}
	fx.publish()

	got, err := fx.store.Log().VerifyHistories(t.Context(), "", func() bool {
		fx.mustSucceed(fx.submitPolicy(fx.nextPolicy(fx.store.Policy().Accreditation), fx.accreditationKey))
		fx.publish()
		return true
	})
	if err != nil || got != (wire.HistoryCheck{Verified: 3}) {
		t.Errorf("got %+v and %v, want 3 verified records", got, err)
	}
}
