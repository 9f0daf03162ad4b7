package resolver

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// A registry that is restored from a backup loses its latest changes. A resolver that has seen such a change rejects the record
// until the change's author has signed it again. These tests call that a repair.

// repairFixture has a record with three rotation keys. The recovery sheet's key ranks highest, and the phone's lowest.
type repairFixture struct {
	*fixture
	id                   registry.ID
	sheet, laptop, phone jws.PrivateKey
	record               *registry.Record // the content that the record's owner intends
	theft                registry.OpID
	epoch                uint64 // the organisation's accreditation epoch
}

func newRepairFixture(f *fixture, id registry.ID) *repairFixture {
	d := &repairFixture{fixture: f, id: id, sheet: testkit.Key(), laptop: testkit.Key(), phone: testkit.Key(), epoch: 1}
	d.record = f.HeadOperation(id).Record.Clone()
	d.record.Rotation = rotationOf(d.sheet, d.laptop, d.phone)
	f.UpdateOrDeactivate(id, d.record)
	return d
}

func rotationOf(keys ...jws.PrivateKey) (rotation []jws.Multikey) {
	for _, key := range keys {
		rotation = append(rotation, key.Public().Multikey())
	}
	return rotation
}

// sign submits an operation on the record, two seconds after the previous step.
func (d *repairFixture) sign(key jws.PrivateKey, c registry.Content) {
	d.advance(2 * time.Second)
	c.ID = d.id
	d.SignAndAppendOperation(key, c)
}

// update submits the owner's intended content, d.record.
func (d *repairFixture) update(key jws.PrivateKey) {
	d.sign(key, registry.Content{Act: registry.Update, Record: d.record})
}

// signUnchanged submits an update that repeats the registry's current content of the record.
func (d *repairFixture) signUnchanged(key jws.PrivateKey) {
	d.sign(key, registry.Content{Act: registry.Update, Record: d.HeadOperation(d.id).Record})
}

// setStatus changes the organisation's accreditation, as the registry's operator.
func (d *repairFixture) setStatus(s registry.OrgStatus) {
	d.advance(2 * time.Second)
	d.SetOrgStatus(d.id, s, d.epoch)
}

// steal simulates a thief who uses the phone's key to remove the other two keys.
func (d *repairFixture) steal() {
	stolen := d.record.Clone()
	stolen.Rotation = rotationOf(d.phone)
	d.sign(d.phone, registry.Content{Act: registry.Update, Record: stolen})
	d.theft = d.HeadOperation(d.id).Name
}

func (d *repairFixture) removePhone(key jws.PrivateKey) {
	d.record.Rotation = rotationOf(d.sheet, d.laptop)
	d.update(key)
}

// Named values for the argument of the method "expect".
const (
	wantAccepted = false
	wantRefused  = true
)

// The method expect publishes the log, and checks whether the resolver rejects the record. If the record is the provider's,
// Alice's strand must be withheld exactly when the record is rejected.
func (d *repairFixture) expect(refused bool) {
	d.Helper()
	d.advance(DefaultRefresh)
	d.publish()
	if d.id == d.Vault {
		if got := d.mustResolve(d.Alice).Strands[0].Withheld; (got == registry.CountryUnverifiable) != refused {
			d.Errorf("the customer's strand is withheld as %q: want refused = %v", got, refused)
		}
	}

	_, err := d.resolver.Resolve(d.Context(), string(d.id))
	if errors.Is(err, Gone) {
		err = nil
	}
	if (err != nil) != refused {
		d.Fatalf("Resolve: got %v, want refused: %t", err, refused)
	}
	if refused && !classify(err).Refusal().Lost {
		d.Fatalf("Resolve: got %v, want a refusal for a lost change", err)
	}
}

// lostChanges lists the kinds of change that a restore can lose. Each case's "change" function logs n entries. It signs them with
// the given key, unless byOperator is set.
var lostChanges = []struct {
	name       string
	ofProvider bool
	before     func(*repairFixture) // setup that is included in the backup
	change     func(d *repairFixture, key jws.PrivateKey, n int)
	byOperator bool
}{
	{name: "key", change: func(d *repairFixture, key jws.PrivateKey, n int) { times(n, func() { d.removePhone(key) }) }},
	{
		name: "strand",
		change: func(d *repairFixture, key jws.PrivateKey, n int) {
			d.record.Strands = registry.PadStrands([]registry.Digest{d.Strand.Digest, registry.DigestOf([32]byte{1})})
			times(n, func() { d.removePhone(key) })
		},
	},
	{
		name:   "recovery",
		before: (*repairFixture).steal,
		change: func(d *repairFixture, key jws.PrivateKey, n int) {
			d.record.Rotation = rotationOf(d.sheet, d.laptop)
			d.sign(key, registry.Content{Act: registry.Recover, Undo: d.theft, Record: d.record})
			times(n-1, func() { d.update(key) })
		},
	},
	{
		name: "deactivation",
		change: func(d *repairFixture, key jws.PrivateKey, n int) {
			times(n-1, func() { d.removePhone(key) })
			d.sign(key, registry.Content{Act: registry.Deactivate})
		},
	},
	{
		name:       "endpoint",
		ofProvider: true,
		change: func(d *repairFixture, key jws.PrivateKey, n int) {
			d.record.Endpoints[0].URL = "https://new.example/"
			times(n, func() { d.removePhone(key) })
		},
	},
	{
		name:       "suspension",
		ofProvider: true,
		byOperator: true,
		change: func(d *repairFixture, _ jws.PrivateKey, n int) {
			times(n, func() { d.setStatus(registry.OrgSuspended) })
		},
	},
	{
		name:       "sale",
		ofProvider: true,
		byOperator: true,
		change: func(d *repairFixture, _ jws.PrivateKey, n int) {
			d.epoch = 2
			times(n, func() { d.setStatus(registry.OrgActive) })
		},
	},
}

func times(n int, do func()) {
	for range n {
		do()
	}
}

// TestOnlyOriginalAuthorCanRepairLostChange tries every combination of lost change, next signer, and number of new entries. The
// owner of a provider's record is the company. An operator cannot sign anything in a passport.
func TestOnlyOriginalAuthorCanRepairLostChange(t *testing.T) {
	t.Parallel()
	const lostEntries = 3
	for _, lost := range lostChanges {
		signers := []string{"owner's first key", "owner's other key", "removed key"}
		if lost.ofProvider {
			signers = []string{"company's first key", "company's other key", "removed key", "operator"}
		}

		for who, signer := range signers {
			for n, amount := range map[int]string{lostEntries - 1: "fewer", lostEntries: "as many", lostEntries + 1: "more"} {
				t.Run(fmt.Sprintf("%s/%s/%s", lost.name, signer, amount), func(t *testing.T) {
					f := newFixture(t, NewMemory(100))
					id := f.Alice
					if lost.ofProvider {
						id = f.Vault
					}

					d := newRepairFixture(f, id)
					if lost.before != nil {
						lost.before(d)
					}

					// The resolver sees a change, which the registry then loses.
					backup := d.Fork()
					lost.change(d, d.laptop, lostEntries)
					d.expect(wantAccepted)
					d.restore(backup)

					// The signer adds n entries. The keys are in the same order as the list of signers. The operator needs no
					// key.
					key := []jws.PrivateKey{d.sheet, d.laptop, d.phone, {}}[who]
					isAuthor := signer != "removed key" && (signer == "operator") == lost.byOperator
					switch {
					case isAuthor:
						lost.change(d, key, n)
					case signer == "operator":
						times(n, func() { d.setStatus(registry.OrgActive) })
					default:
						times(n, func() { d.signUnchanged(key) })
					}
					d.expect(!isAuthor)

					// The author can still repair the record afterwards.
					if !isAuthor {
						lost.change(d, d.laptop, 2)
					}
					d.restart()
					d.expect(wantAccepted)
				})
			}
		}
	}
}

// Each case receives a function named "lose". Calling it returns the registry to the state in which the case started. The case's
// last step must repair the record.
func TestChangeLostInRestoreCanBeRepaired(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(d *repairFixture, lose func()){
		"a replaced first key needs the new one's signature": func(d *repairFixture, lose func()) {
			next := testkit.Key()
			d.record.Rotation = rotationOf(next)
			d.update(d.sheet)
			lose()
			d.update(d.sheet)
			d.expect(wantRefused)
			d.wantError(d.id, Unverifiable, "must sign once more, with a key that it has now")
			d.update(next)
		},
		"the resolver last saw the thief's record": func(d *repairFixture, lose func()) {
			d.steal()
			lose()
			d.signUnchanged(d.phone)
			d.expect(wantRefused)
			d.removePhone(d.sheet)
		},
		"a remaining key leaves the stolen one in": func(d *repairFixture, lose func()) {
			d.removePhone(d.sheet)
			lose()
			d.signUnchanged(d.laptop)
			d.expect(wantRefused)
			d.removePhone(d.laptop)
		},
		"a weak key does not end a lost deactivation": func(d *repairFixture, lose func()) {
			d.sign(d.sheet, registry.Content{Act: registry.Deactivate})
			lose()
			d.signUnchanged(d.phone)
			d.expect(wantRefused)
			d.signUnchanged(d.sheet)
		},
		"an earlier lost operation is logged again": func(d *repairFixture, lose func()) {
			d.signUnchanged(d.sheet)
			earlier := d.HeadOperation(d.id)
			d.removePhone(d.sheet)
			lose()
			d.SignAndAppendOperation(d.sheet, earlier.Content)
			d.expect(wantRefused)
			d.removePhone(d.laptop)
		},
		"a second restore loses the repair": func(d *repairFixture, lose func()) {
			for range 2 {
				d.removePhone(d.laptop)
				lose()
			}

			d.signUnchanged(d.phone)
			d.expect(wantRefused)
			d.removePhone(d.laptop)
		},
		"an erasure is final": func(d *repairFixture, lose func()) {
			d.sign(d.sheet, registry.Content{Act: registry.Deactivate})
			d.EraseAlice()
			lose()
			times(3, func() { d.signUnchanged(d.sheet) })
			d.expect(wantRefused)
			d.EraseAlice()
		},
		"a lookup gives an earlier release's count its mark": func(d *repairFixture, lose func()) {
			d.removePhone(d.sheet)
			d.expect(wantAccepted)
			d.dropMark()
			lose()
			d.signUnchanged(d.phone)
			d.expect(wantRefused)
			d.removePhone(d.laptop)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				d := newRepairFixture(f, f.Alice)
				backup := d.Fork()
				story(d, func() {
					d.expect(wantAccepted)
					d.restore(backup)
					d.expect(wantRefused)
				})
				d.expect(wantAccepted)
			})
		})
	}
}

// dropMark deletes the record's cached repair.Mark, which says who may repair the record. The cache then looks like one from an
// earlier release, which stored no marks.
func (d *repairFixture) dropMark() {
	s := d.resolver.store.forCountry(rogue.DefaultCountry, nil)
	rogue.Must(0, s.Update(Counts, s.markKey(merkle.RecordKey(string(d.id))), func([]byte) []byte { return nil }))
}

// A cache from an earlier release has no repair marks. Even then, a company's own updates cannot lift a suspension that a restore
// has lost. The operator must sign too.
func TestCompanyCannotLiftLostSuspensionWithOldCache(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		d := newRepairFixture(f, f.Vault)
		backup := d.Fork()
		d.setStatus(registry.OrgSuspended)
		d.expect(wantAccepted)
		d.dropMark()
		d.restore(backup)

		times(2, func() { d.signUnchanged(d.sheet) })
		d.expect(wantRefused)
		d.setStatus(registry.OrgActive)
		d.signUnchanged(d.sheet)
		d.expect(wantAccepted)
	})
}

// A sale raises a company's epoch, here to 2. If a restore loses the sale, an accreditation with the old epoch does not repair
// the record.
func TestAccreditationWithOldEpochDoesNotRepairLostSale(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		d := newRepairFixture(f, f.Vault)
		backup := d.Fork()
		d.SetOrgStatus(d.id, registry.OrgActive, 2)
		d.expect(wantAccepted)
		d.restore(backup)

		d.setStatus(registry.OrgActive)
		d.expect(wantRefused)
		d.wantError(d.id, Unverifiable, "with epoch 2 or higher")
	})
}

// If a restore has lost nothing, no repair is needed, and even the weakest key's update is accepted.
func TestUpdateIsAcceptedAfterLosslessRestore(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		d := newRepairFixture(f, f.Vault)
		d.expect(wantAccepted)
		d.restore(d.Fork())
		d.steal()
		d.expect(wantAccepted)
	})
}

func TestCacheCorruptionIsReportedAfterRegistryRestore(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		backup := f.Fork()
		newRepairFixture(f, f.Alice).expect(wantAccepted)
		f.restore(backup)

		s := f.resolver.store.forCountry(rogue.DefaultCountry, nil)
		rogue.Must(0, s.Update(Counts, s.markKey(merkle.RecordKey(string(f.Alice))), func(old []byte) []byte {
			damaged := slices.Clone(old)
			damaged[60] ^= 1
			return damaged
		}))
		f.wantError(f.Alice, CacheFailed, "damaged")
	})
}
