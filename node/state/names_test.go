package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The constant deceptive is a name that contains a zero-width space.
const deceptive = "Pay\u200bPal"

// orgWithUncheckedName signs a create operation for an organisation with an arbitrary name. Like a hostile client, it bypasses
// the name checks in Content.Sign.
func orgWithUncheckedName(t failer, name string) *org {
	t.Helper()
	o := &org{person: *newPerson(t), signKey: testkit.Key(), name: "Placeholder", url: "https://vault.example/"}
	fx := &fixture{t: t, now: start}
	payload := strings.Replace(string(fx.signOp(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()).Message().Payload()),
		o.name, name, 1)
	msg, err := jws.Sign(o.keys[0], string(o.keys[0].Public().Multikey()), registry.TypOperation, []byte(payload))
	must(t, err)

	o.last, err = registry.ParseOperation(registry.AppendOperation(nil, msg, nil))
	must(t, err)
	o.name = name
	return o
}

// searchByName returns the names of the organisations that a search for name finds.
func (fx *fixture) searchByName(name string) []string {
	fx.t.Helper()
	return fx.search(OrganisationQuery{Name: name})
}

// From cluster version 3 on, names with invisible or look-alike characters are refused. An organisation that already has such a
// name stays readable.
func TestDeceptiveNamesAreRefusedFromClusterVersion3(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	t.Cleanup(func() { _ = s.Close() })
	fx := fixtureAtVersion1(t, s, testkit.Key())

	// At cluster version 2, the name is still accepted.
	p, err := s.ClusterVersionProposal(2)
	fx.mustSucceed(fx.submit(p, nil, err))
	old := orgWithUncheckedName(t, deceptive)
	fx.mustApply(&old.person, old.last)
	create := old.last
	fx.raiseToMaxClusterVersion()

	// After the upgrade, a new organisation cannot use the name, but the old organisation stays readable.
	_, err = fx.submitOp(orgWithUncheckedName(t, deceptive).last)
	fx.wantRefused(registry.Invalid, err)
	if !strings.Contains(err.Error(), `record.name "Pay\u200bPal": character 4, U+200B`) {
		t.Errorf("got %v, want it to name the character", err)
	}
	if again := fx.mustSucceed(fx.submitOp(create)); !again.Duplicate {
		t.Error("the operation of cluster version 2 is not known any more")
	}
	if v := fx.record(old.id); v.Organisation.Record.Name != deceptive ||
		!slices.Equal(fx.searchByName(deceptive), []string{deceptive}) {
		t.Error("the record of cluster version 2 is not shown, or not found")
	}

	// The old organisation can be suspended, but not accredited.
	_, err = fx.submitStatus(old.id, old.head, registry.OrgActive, 1)
	fx.wantRefused(registry.Invalid, err)

	fx.mustSucceed(fx.submitStatus(old.id, old.head, registry.OrgSuspended, 1))

	// The old organisation may keep its name, but cannot change to another deceptive name.
	old.url = "https://moved.example/"
	fx.mustUpdate(&old.person, firstKey, old.orgRecord()) // the name is unchanged
	old.name = "Pаypal"                                   // with a Cyrillic letter
	_, err = fx.submitOp(fx.signOp(&old.person, registry.Update, firstKey, noUndo, old.orgRecord()))
	fx.wantRefused(registry.Invalid, err)

	// After a thief has renamed the organisation, an ordinary update cannot restore the deceptive name.
	old.name = "Thief"
	fx.mustUpdate(&old.person, secondKey, old.orgRecord())
	old.name = deceptive
	_, err = fx.submitOp(fx.signOp(&old.person, registry.Update, firstKey, noUndo, old.orgRecord()))
	fx.wantRefused(registry.Invalid, err)

	// A recovery may bring the old name back.
	fx.mustRecover(&old.person, firstKey, old.head, old.orgRecord())
	fx.checkIntegrity()
}

// The reason in a status statement may not contain invisible characters, such as this zero-width space.
func TestStatusReasonWithInvisibleCharacterIsRefused(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")

	msg, err := registry.StatusContent{
		Sub:    o.id,
		Head:   o.head,
		Status: registry.OrgSuspended,
		Epoch:  1,
		Iat:    fx.now.Unix(),
		Reason: "lost\u200bdata",
	}.Sign(fx.accreditationKey)
	must(t, err)

	st, err := registry.ParseStatus([]byte(msg.Compact()))
	must(t, err)
	_, err = fx.submit(fx.store.ValidateAndBuildProposal(st, fx.now))
	fx.wantRefused(registry.Invalid, err)
}

// Raising the cluster version migrates the name index to its new format, even if each Raft entry may process only a few rows. No
// row in the old format remains.
func TestUpgradeMigratesNameIndex(t *testing.T) {
	t.Parallel()
	for _, sweeps := range []int{1, 2, maxSweep} {
		s := openMem(t, vfs.NewMem())
		t.Cleanup(func() { _ = s.Close() })
		s.writer.sweeps = sweeps
		fx := fixtureAtVersion1(t, s, testkit.Key())
		bank := fx.createOrganisation("Łódź Bank")
		fx.createOrganisation("Société Générale")
		decomposed := orgWithUncheckedName(t, "Socie\u0301te\u0301 Anonyme") // decomposed accents, which new names may not use
		fx.mustApply(&decomposed.person, decomposed.last)

		for range 3 {
			fx.createOrganisation("Société")
		}

		// The old index ignores case, but not accents.
		if got := fx.searchByName("SOCIÉTÉ G"); !slices.Equal(got, []string{"Société Générale"}) || fx.searchByName("lodz") != nil {
			t.Errorf("at cluster version 1: found %q, want only Société Générale, and no match without accents", got)
		}

		// Upgrade, and rename the bank during the migration. Each tick migrates some more rows.
		before := fx.countRows(spaceIndex)
		fx.raiseToMaxClusterVersion()
		bank.name = "Bank Łódzki" // the migration may not have reached the old name yet
		fx.mustUpdate(&bank.person, firstKey, bank.orgRecord())

		for s.IsTickDue(fx.now) {
			fx.propose(TickProposal().Command())
		}

		// The new index ignores accents too.
		want := []string{"Société", "Société", "Société", decomposed.name, "Société Générale"}
		if got := fx.searchByName("societe"); !slices.Equal(got, want) {
			t.Errorf("%d rows an entry: %q are found by their new form, want %q", sweeps, got, want)
		}
		if fx.searchByName("lodz") != nil || !slices.Equal(fx.searchByName("bank lodzki"), []string{bank.name}) {
			t.Errorf("%d rows an entry: the old name finds %q and the new one %q, want only the new one to match",
				sweeps, fx.searchByName("lodz"), fx.searchByName("bank lodzki"))
		}
		if got := fx.countRows(spaceIndex); got != before {
			t.Errorf("%d rows an entry: the index has %d rows, want %d, and none of the old form", sweeps, got, before)
		}
		fx.checkIntegrity()
	}
}
