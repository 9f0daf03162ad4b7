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

// deceptive contains a zero-width space.
const deceptive = "Pay\u200bPal"

// newcomer signs a new organisation with any name, as a hostile client can. Content.Sign would refuse some
// names.
func newcomer(t failer, name string) *org {
	t.Helper()
	o := &org{person: *newPerson(t), sign: testkit.Key(), name: "Placeholder", url: "https://vault.example/"}
	w := &world{t: t, now: start}
	payload := strings.Replace(string(w.op(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()).Message().Payload()), o.name, name, 1)
	msg, err := jws.Sign(o.keys[0], string(o.keys[0].Public().Multikey()), registry.TypOperation, []byte(payload))
	must(t, err)
	o.last, err = registry.ParseOperation(registry.AppendOperation(nil, msg, nil))
	must(t, err)
	o.name = name
	return o
}

// named returns the names of the organisations that a search for name finds.
func (w *world) named(name string) []string {
	w.t.Helper()
	return w.found(OrganisationQuery{Name: name})
}

func TestDeceptiveNamesAreRefusedFromLevel3(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	t.Cleanup(func() { _ = s.Close() })
	w := foundedAtLevel1(t, s, testkit.Key())

	// At level 2, the name is still accepted.
	p, err := s.LevelProposal(2)
	w.ok(w.submit(p, nil, err))
	old := newcomer(t, deceptive)
	w.do(&old.person, old.last)
	create := old.last
	w.raise()

	// Now a new organisation cannot have it, but the old one stays readable.
	_, err = w.operation(newcomer(t, deceptive).last)
	w.refused(registry.Invalid, err)
	if !strings.Contains(err.Error(), `record.name "Pay\u200bPal": character 4, U+200B`) {
		t.Errorf("got %v, want it to name the character", err)
	}
	if again := w.ok(w.operation(create)); !again.Known {
		t.Error("the operation of level 2 is not known any more")
	}
	if v := w.record(old.id); v.Organisation.Record.Name != deceptive || !slices.Equal(w.named(deceptive), []string{deceptive}) {
		t.Error("the record of level 2 is not shown, or not found")
	}

	// The old one can be suspended, but not accredited.
	_, err = w.status(old.id, old.head, registry.OrgActive, 1)
	w.refused(registry.Invalid, err)
	w.ok(w.status(old.id, old.head, registry.OrgSuspended, 1))

	// It may keep its name, but cannot change to a deceptive one.
	old.url = "https://moved.example/"
	w.mustUpdate(&old.person, firstKey, old.orgRecord()) // it keeps its name
	old.name = "Pаypal"                                  // with a Cyrillic letter
	_, err = w.operation(w.op(&old.person, registry.Update, firstKey, noUndo, old.orgRecord()))
	w.refused(registry.Invalid, err)
	old.name = "Thief"
	w.mustUpdate(&old.person, secondKey, old.orgRecord())
	old.name = deceptive
	_, err = w.operation(w.op(&old.person, registry.Update, firstKey, noUndo, old.orgRecord()))
	w.refused(registry.Invalid, err)
	// A recover may bring the old name back.
	w.do(&old.person, w.op(&old.person, registry.Recover, firstKey, old.head, old.orgRecord()))
	w.verify()
}

func TestStatusReasonWithInvisibleCharacterIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	msg, err := registry.StatusContent{Sub: o.id, Head: o.head, Status: registry.OrgSuspended, Epoch: 1, Iat: w.now.Unix(), Reason: "lost\u200bdata"}.Sign(w.acc)
	must(t, err)
	st, err := registry.ParseStatus([]byte(msg.Compact()))
	must(t, err)
	_, err = w.submit(w.s.Check(st, w.now))
	w.refused(registry.Invalid, err)
}

// Raising the level brings the index of names into its new form, however few rows an entry sweeps. No row of
// the old form remains.
func TestUpgradeMigratesNameIndex(t *testing.T) {
	t.Parallel()
	for _, sweeps := range []int{1, 2, maxSweep} {
		s := openMem(t, vfs.NewMem())
		t.Cleanup(func() { _ = s.Close() })
		s.writer.sweeps = sweeps
		w := foundedAtLevel1(t, s, testkit.Key())
		bank := w.organisation("Łódź Bank")
		w.organisation("Société Générale")
		apart := newcomer(t, "Socie\u0301te\u0301 Anonyme") // a form that new names may not have
		w.do(&apart.person, apart.last)
		for range 3 {
			w.organisation("Société")
		}
		if got := w.named("SOCIÉTÉ G"); !slices.Equal(got, []string{"Société Générale"}) || w.named("lodz") != nil {
			t.Errorf("at level 1: found %q, want only Société Générale, and no match without accents", got)
		}
		before := w.rows(spaceIndex)
		w.raise()
		bank.name = "Bank Łódzki" // perhaps before the sweep reaches its old name
		w.mustUpdate(&bank.person, firstKey, bank.orgRecord())
		for s.DueTick(w.now) {
			w.propose(TickProposal().Command())
		}
		want := []string{"Société", "Société", "Société", apart.name, "Société Générale"}
		if got := w.named("societe"); !slices.Equal(got, want) {
			t.Errorf("%d rows an entry: %q are found by their new form, want %q", sweeps, got, want)
		}
		if w.named("lodz") != nil || !slices.Equal(w.named("bank lodzki"), []string{bank.name}) {
			t.Errorf("%d rows an entry: the old name finds %q and the new one %q, want only the new one to match", sweeps, w.named("lodz"), w.named("bank lodzki"))
		}
		if got := w.rows(spaceIndex); got != before {
			t.Errorf("%d rows an entry: the index has %d rows, want %d, and none of the old form", sweeps, got, before)
		}
		w.verify()
	}
}
