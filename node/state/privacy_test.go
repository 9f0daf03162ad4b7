package state

import (
	"io"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// These tests check that nothing public distinguishes a private strand's digest from a decoy.

// createPassportWithDecoys creates a passport that has decoys and one strand at provider o.
func (fx *fixture) createPassportWithDecoys(o *org, visibility registry.Visibility) (*person, registry.Disclosure) {
	fx.t.Helper()
	s := fx.newStrand("purchases", o.id).Strand
	s.Visibility = visibility
	d, err := registry.NewDisclosure(s)
	must(fx.t, err)
	p := newPerson(fx.t)
	fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands([]registry.Digest{d.Digest})...), d))
	return p, d
}

// A change to a private strand or to its provider must not affect the public record. If the record's log position changed, that
// would reveal the strand. So would the eviction of a cached response, because rebuilding it takes longer.
func TestPublicViewDoesNotLeakPrivateStrand(t *testing.T) {
	t.Parallel()
	for _, visibility := range []registry.Visibility{registry.Granted, registry.Public} {
		fx := newFixture(t)
		o := fx.createProvider("Vault")
		p, d := fx.createPassportWithDecoys(o, visibility)
		isPublic := visibility == registry.Public

		for _, event := range []struct {
			name  string
			moves bool // the change gives the record a new log position if the strand is public
			do    func()
		}{
			{
				name:  "its provider accepts it",
				moves: true,
				do:    func() { fx.mustSucceed(fx.submitAcceptance(o, p.id, d.Digest, true)) },
			},
			{
				name:  "its provider moves",
				moves: false,
				do: func() {
					o.url = "https://moved.example/"
					fx.mustUpdate(&o.person, firstKey, o.orgRecord())
				},
			},
			{
				name:  "its provider is suspended",
				moves: false,
				do:    func() { fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1)) },
			},
		} {
			before := fx.record(p.id)
			event.do()

			// A cached view must stay current if the strand is private, and become stale if it is public.
			if current := fx.store.IsStampCurrent(before.Stamp); current == isPublic {
				t.Errorf("%s strand: Current(earlier view) = %t after %s, want %t", visibility, current, event.name, !current)
			}
			if moved := fx.record(p.id).Position != before.Position; moved != (isPublic && event.moves) {
				t.Errorf("%s strand: position changed = %t after %s, want %t", visibility, moved, event.name, !moved)
			}
		}

		// Remove the strand, and let its disclosure expire. The expiry must not reveal a private strand either.
		fx.mustUpdate(p, secondKey, p.record())
		before := fx.record(p.id)
		fx.now = before.Updated + window + 1
		fx.propose(TickProposal().Command())
		if fx.countRows(spaceDisclosure) != 0 {
			t.Fatal("the disclosure was not dropped")
		}
		if current := fx.store.IsStampCurrent(before.Stamp); current == isPublic {
			t.Errorf("%s strand: Current(earlier view) = %t after its disclosure was dropped, want %t",
				visibility, current, !current)
		}
		fx.checkIntegrity()
	}
}

// After a provider has changed its URL, the first read of a record with a public strand looks that provider up. A private strand
// must not cause that lookup, because the extra time would reveal the strand.
//
// It is enough to watch for provider lookups, because apart from them Store.Record always reads exactly one row. The test detects
// a lookup by the entry that it adds to the organisation cache.
func TestProviderLookupDoesNotLeakPrivateStrand(t *testing.T) {
	t.Parallel()
	for _, visibility := range []registry.Visibility{registry.Granted, registry.Public} {
		fx := newFixture(t)
		o := fx.createProvider("Vault")
		p, d := fx.createPassportWithDecoys(o, visibility)
		fx.mustAccept(o, p.id, d.Digest)
		fx.record(p.id)
		o.url = "https://moved.example/"
		fx.mustUpdate(&o.person, firstKey, o.orgRecord())

		// The function cached returns the contents of the organisation cache slots that can hold the provider.
		ref, _ := refOf(o.id)
		set := &fx.store.orgs[slotOf(ref)%organisationSets]

		cached := func() (all [organisationWays]*organisation) {
			for i := range set {
				all[i] = set[i].Load()
			}
			return all
		}

		before := cached()
		fx.record(p.id)
		if looked := cached() != before; looked != (visibility == registry.Public) {
			t.Errorf("%s strand: the read looked up the provider = %t, want %t", visibility, looked, !looked)
		}
	}
}

// withBadSignature returns a copy of the acceptance with one bit of its signature flipped.
func withBadSignature(t failer, a *registry.Acceptance) *registry.Acceptance {
	t.Helper()
	header, payload, signature := a.Message().Parts()
	signature = append([]byte{signature[0] ^ 1}, signature[1:]...)
	f, err := registry.ParseAcceptance([]byte(jws.FromParts(header, payload, signature).Compact()))
	must(t, err)
	return f
}

// Digests are public, so anybody can guess the content of a provider's acceptance. The registry must not confirm a correct guess.
func TestForgedAcceptanceCannotRevealPrivateStrand(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	p, d := fx.createPassportWithDecoys(o, registry.Granted)
	signed := fx.signAcceptance(o, p.id, d.Digest, true)
	fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(signed, fx.now)))
	if again := fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(signed, fx.now))); !again.Duplicate {
		t.Error("the provider's own acceptance is not known")
	}

	// A forged acceptance with the right content gets the same error as a forged acceptance of a decoy.
	_, err := fx.submit(fx.store.ValidateAndBuildProposal(withBadSignature(t, signed), fx.now))
	fx.wantRefused(registry.NotFound, err)
}

// countingReader counts the reads from Pebble.
type countingReader struct {
	pebble.Reader
	n int
}

func (r *countingReader) Get(key []byte) ([]byte, io.Closer, error) {
	r.n++
	return r.Reader.Get(key)
}

func (r *countingReader) NewIter(o *pebble.IterOptions) (*pebble.Iterator, error) {
	r.n++
	return r.Reader.NewIter(o)
}

// The registry retains a removed disclosure as long as a recovery can restore it. Reading a record's history must take the same
// number of database reads whether a private strand or a decoy was removed.
func TestNumberOfDatabaseReadsDoesNotLeakPrivateStrand(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	with, granted := fx.createPassportWithDecoys(fx.createProvider("Vault"), registry.Granted)
	without := newPerson(t)
	fx.mustApply(without, fx.signOp(without, registry.Create, firstKey, noUndo, without.record(registry.PadStrands(nil)...)))

	// Remove the private strand from one passport, and the first decoy from the other.
	for _, p := range []*person{with, without} {
		digests := p.last.Record.Strands
		taken := max(0, slices.Index(digests, granted.Digest))
		for range 5 {
			fx.mustUpdate(p, secondKey, p.record(slices.Delete(slices.Clone(digests), taken, taken+1)...))
		}
	}

	if fx.countRows(spaceDisclosure) != 1 {
		t.Fatal("the disclosure is not held")
	}
	reads := func(p *person) int {
		r := &countingReader{Reader: fx.store.db}
		_, _, err := fx.store.readHistory(committed{r}, p.id, nil, 100)
		must(t, err)
		return r.n
	}

	if a, b := reads(with), reads(without); a != b || a == 0 {
		t.Errorf("%d reads after removing a granted strand and %d after removing a decoy, want the same, above 0", a, b)
	}
}

// Anybody can copy a public disclosure into their own record. The copy and the original strand must have different subjects in
// the log.
func TestPassportsWithSameDisclosureHaveSeparateLogSubjects(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	original, copied := fx.createPassport(d), fx.createPassport(d)
	first := fx.mustSucceed(fx.submitAcceptance(o, original.id, d.Digest, true))
	second := fx.mustSucceed(fx.submitAcceptance(o, copied.id, d.Digest, false))
	entries, err := fx.store.LogEntries(first.Position, 2)
	must(t, err)
	if len(entries) != 2 || entries[0].Subject == entries[1].Subject || first.Seq != 0 || second.Seq != 0 {
		t.Errorf("two passports share a strand's log: %+v, %+v", first, second)
	}
}

// A leader with a fast clock leaves registry time ahead of the real time. Statements with a correct iat are still accepted,
// because iat is compared with the leader's clock and not with registry time.
func TestWritesSucceedAfterFastClockIsCorrected(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	right := fx.now

	// One write is made with a clock that is an hour ahead. Then the clock is corrected.
	fx.now += hourMillis
	d := fx.newStrand("purchases", o.id)
	fx.createPassport()
	ahead := fx.store.LastLogEntryTime()
	fx.now = right
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)

	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1))
	if v := fx.record(p.id); v.Created <= ahead {
		t.Errorf("created at %d, want after %d", v.Created, ahead)
	}
}
