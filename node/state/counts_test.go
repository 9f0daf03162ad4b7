package state

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// checkCounts runs UpdateRecordCounts to completion, and compares the result with a count of the decoded rows.
func checkCounts(t failer, s *Store) RecordCounts {
	t.Helper()
	for more := true; more; {
		var err error
		more, err = s.UpdateRecordCounts()
		must(t, err)
	}

	passports := map[registry.Status]int64{registry.Active: 0, registry.Deactivated: 0, registry.Erased: 0, registry.Moved: 0}
	organisations := map[string]int64{"pending": 0, "active": 0, "suspended": 0, "revoked": 0, "deactivated": 0}
	must(t, s.ForEachRow(context.Background(), func(key, value []byte) error {
		if key[0] != spaceRecord {
			return nil
		}
		switch rec, err := decodeRecord(ref(key[1:]), value); {
		case err != nil:
			return err
		case rec.lineage.Kind == registry.Passport:
			passports[rec.lineage.Status]++
		case rec.lineage.Status == registry.Active:
			organisations[string(rec.OrgStatus.Effective)]++
		default:
			organisations["deactivated"]++
		}
		return nil
	}))

	got := s.RecordCounts()
	if !maps.Equal(got.Passports, passports) || !maps.Equal(got.Organisations, organisations) {
		t.Fatalf("got counts %+v, but the rows have %v and %v", got, passports, organisations)
	}
	return got
}

// The store keeps a tally of passports by status. If an earlier release has written records without updating the tally, the store
// recounts in steps, and reports no counts until it has finished.
func TestPassportsAreRecountedAfterWritesByOlderRelease(t *testing.T) {
	fs := vfs.NewMem()
	fx := fixtureOn(t, openMem(t, fs))
	defer func() { must(t, fx.store.Close()) }()

	restart := func() {
		must(t, fx.store.Close())
		fx.store = openMem(t, fs)
	}

	// An earlier release adds passports, and leaves the tally as it was.
	before := fx.store.visible.Load()
	var people []*person
	for range 12 {
		people = append(people, fx.createPassport())
	}

	must(t, fx.store.db.Set(keyPassports, before.passports.encode(before.applied.Content), pebble.NoSync))
	slices.SortFunc(people, func(a, b *person) int {
		first, _ := refOf(a.id)
		second, _ := refOf(b.id)
		return bytes.Compare(first[:], second[:])
	})

	// Each scan reads four records. While it runs, the test changes passports before, within and beyond the scanned range.
	for scan := range 3 {
		restart()
		if got := fx.store.RecordCounts().Passports; got != nil {
			t.Fatalf("before scan %d, the counts are %v, want none", scan, got)
		}

		it, err := fx.store.beginPassportScan()
		must(t, err)
		for i := scan; i < len(people); i += 4 {
			fx.mustDeactivate(people[i])
		}
		must(t, fx.store.finishPassportScan(it, 4))
	}

	// The three rounds have deactivated 9 of the 12 passports. Creating one more makes 4 active.
	fx.createPassport()
	restart()
	if got := fx.store.RecordCounts().Passports; got[registry.Active] != 4 || got[registry.Deactivated] != 9 {
		t.Errorf("right after a restart, the counts are %v, want 4 active and 9 deactivated", got)
	}

	// Counting from scratch changes no replicated row.
	rows := dump(t, fx.store)
	must(t, fx.store.db.Delete(keyPassports, pebble.NoSync))
	restart()
	fx.checkIntegrity()
	wantSameDump(t, "after counting", dump(t, fx.store), rows)
}

// classOf reads the kind and status from a stored row. That must also work for a row with a list of moves.
func TestKindAndStatusAreReadFromMovedPassportRow(t *testing.T) {
	lineage := lineageRow{
		Kind:   codeOf(kindCodes, registry.Passport),
		Status: codeOf(statusCodes, registry.Moved),
		Moves:  []lineageMove{{To: "xb"}},
	}

	value, err := encodeRow(&recordRow{Lineage: lineage})
	must(t, err)

	if got := classOf(value); got != (recordClass{lineage.Kind, lineage.Status}) {
		t.Errorf("got %+v, want a moved passport", got)
	}
}

// An application is an organisation that waits for a decision on its accreditation.
func TestOrganisationsAwaitingAccreditationAreCounted(t *testing.T) {
	fx := newFixture(t)

	// expect checks the number of applications and the time of the oldest, and lets a minute pass.
	expect := func(applications int64, oldest registry.Millis) {
		t.Helper()
		if got := checkCounts(t, fx.store); got.Applications != applications || got.OldestApplication != oldest {
			t.Fatalf("got %+v, want %d applications, the oldest of %d", got, applications, oldest)
		}
		fx.now += minuteMillis
	}

	expect(0, 0)

	// A new organisation counts as an application until it is accredited or deactivated.
	first := fx.createOrganisation("First")
	applied := fx.now
	expect(1, applied)
	second := fx.createOrganisation("Second")
	appliedLater := fx.now
	expect(2, applied)

	fx.mustSucceed(fx.submitStatus(first.id, first.head, registry.OrgActive, 1))
	expect(1, appliedLater)
	fx.mustDeactivate(&second.person)
	expect(0, 0)

	// A new role needs the operator's decision, and so does a new use. A new endpoint does not.
	record := first.orgRecord()
	update := func() { fx.mustUpdate(&first.person, firstKey, record) }
	record.Roles = append(record.Roles, registry.RoleRecipient)
	update()
	expect(1, fx.now)

	fx.mustSucceed(fx.submitStatus(first.id, first.head, registry.OrgActive, 2))
	record.Endpoints[0].URL += "new/"
	update()
	expect(0, 0)

	record.Uses = []registry.Purpose{{Purpose: []string{"https://w3id.org/dpv#ServiceProvision"}, Class: []string{purchases}}}
	update()
	oldest := fx.now
	expect(1, oldest)

	// Create more organisations than one counting step reads.
	for range organisationsPerStep + 1 {
		fx.createOrganisation("Another")
	}
	expect(organisationsPerStep+2, oldest) // the new organisations, plus "First"
}
