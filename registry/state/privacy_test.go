package state

import (
	"io"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// A granted strand is private: in the public record, its digest must be indistinguishable from a decoy.

// placed makes a passport with one strand at o and with decoys.
func (w *world) placed(o *org, visibility registry.Visibility) (*person, registry.Disclosure) {
	w.t.Helper()
	s := w.strand("purchases", o.id).Strand
	s.Visibility = visibility
	d, err := registry.NewDisclosure(s)
	must(w.t, err)
	p := newPerson(w.t)
	w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands([]registry.Digest{d.Digest})...), d))
	return p, d
}

// What happens to a granted strand, or to its provider, must not show in the record that everybody sees. A
// new position would reveal the strand. So would an answer that has to be made anew, since it is slower than
// one from the cache (DESIGN 7).
func TestPublicViewDoesNotLeakGrantedStrand(t *testing.T) {
	t.Parallel()
	for _, visibility := range []registry.Visibility{registry.Granted, registry.Public} {
		w := newWorld(t)
		o := w.provider("Vault")
		p, d := w.placed(o, visibility)
		shows := visibility == registry.Public
		for _, event := range []struct {
			name  string
			moves bool // whether the record's position changes, if the strand is public
			do    func()
		}{
			{"its provider accepts it", true, func() { w.ok(w.acceptance(o, p.id, d.Digest, true)) }},
			{"its provider moves", false, func() {
				o.url = "https://moved.example/"
				w.mustUpdate(&o.person, firstKey, o.orgRecord())
			}},
			{"its provider is suspended", false, func() { w.ok(w.status(o.id, o.head, registry.OrgSuspended, 1)) }},
		} {
			before := w.record(p.id)
			event.do()
			if current := w.s.Current(before.Stamp); current == shows {
				t.Errorf("%s strand: Current(earlier view) = %t after %s, want %t", visibility, current, event.name, !current)
			}
			if moved := w.record(p.id).Position != before.Position; moved != (shows && event.moves) {
				t.Errorf("%s strand: position changed = %t after %s, want %t", visibility, moved, event.name, !moved)
			}
		}
		w.mustUpdate(p, secondKey, p.record())
		before := w.record(p.id)
		w.now = before.Updated + window + 1
		w.propose(TickProposal().Command())
		if w.rows(spaceDisclosure) != 0 {
			t.Fatal("the disclosure was not dropped")
		}
		if current := w.s.Current(before.Stamp); current == shows {
			t.Errorf("%s strand: Current(earlier view) = %t after its disclosure was dropped, want %t", visibility, current, !current)
		}
		w.verify()
	}
}

// After a provider has moved, the first read of a record looks the provider up for a public strand. It must
// not do so for a granted one: it would take longer than for a passport without such a strand (DESIGN 7). It
// is enough to count the look-ups, because a read takes one row besides them, whatever the strands are
// (Store.Record). Each look-up of a provider that has moved leaves a new entry in the cache.
func TestProviderLookupDoesNotLeakGrantedStrand(t *testing.T) {
	t.Parallel()
	for _, visibility := range []registry.Visibility{registry.Granted, registry.Public} {
		w := newWorld(t)
		o := w.provider("Vault")
		p, d := w.placed(o, visibility)
		w.ok(w.acceptance(o, p.id, d.Digest, true))
		w.record(p.id)
		o.url = "https://moved.example/"
		w.mustUpdate(&o.person, firstKey, o.orgRecord())
		ref, _ := refOf(o.id)
		set := &w.s.orgs[slotOf(ref)%organisationSets]
		cached := func() (all [organisationPlaces]*organisation) {
			for i := range set {
				all[i] = set[i].Load()
			}
			return all
		}
		before := cached()
		w.record(p.id)
		if looked := cached() != before; looked != (visibility == registry.Public) {
			t.Errorf("%s strand: the read looked up the provider = %t, want %t", visibility, looked, !looked)
		}
	}
}

// forged returns a with another signature.
func forged(t failer, a *registry.Acceptance) *registry.Acceptance {
	t.Helper()
	header, payload, signature := a.Message().Parts()
	signature = append([]byte{signature[0] ^ 1}, signature[1:]...)
	f, err := registry.ParseAcceptance([]byte(jws.FromParts(header, payload, signature).Compact()))
	must(t, err)
	return f
}

// Digests are public, so anybody can guess what a provider has signed about one. The registry must not
// confirm a right guess.
func TestGuessedAcceptanceIsNotConfirmed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	p, d := w.placed(o, registry.Granted)
	signed := w.acceptanceOf(o, p.id, d.Digest, true)
	w.ok(w.submit(w.s.Check(signed, w.now)))
	if again := w.ok(w.submit(w.s.Check(signed, w.now))); !again.Known {
		t.Error("the provider's own acceptance is not known")
	}
	_, err := w.submit(w.s.Check(forged(t, signed), w.now))
	w.refused(registry.NotFound, err)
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

// A disclosure that was removed from a record is held as long as it can come back. A history must take as
// many reads after a granted strand was removed as after a decoy was.
func TestHistoryReadCountDoesNotLeakGrantedStrand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	with, granted := w.placed(w.provider("Vault"), registry.Granted)
	without := newPerson(t)
	w.do(without, w.op(without, registry.Create, firstKey, noUndo, without.record(registry.PadStrands(nil)...)))
	for _, p := range []*person{with, without} {
		digests := p.last.Record.Strands
		taken := max(0, slices.Index(digests, granted.Digest))
		for range 5 {
			w.mustUpdate(p, secondKey, p.record(slices.Delete(slices.Clone(digests), taken, taken+1)...))
		}
	}
	if w.rows(spaceDisclosure) != 1 {
		t.Fatal("the disclosure is not held")
	}
	reads := func(p *person) int {
		r := &countingReader{Reader: w.s.db}
		_, _, err := w.s.readHistory(committed{r}, p.id, nil, 100)
		must(t, err)
		return r.n
	}
	if a, b := reads(with), reads(without); a != b || a == 0 {
		t.Errorf("%d reads after removing a granted strand and %d after removing a decoy, want the same, above 0", a, b)
	}
}

// Anybody can copy a public disclosure into a record of their own. This must not write into the log of the
// original strand.
func TestCopiedDisclosureHasOwnLogSubject(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	original, copied := w.create(d), w.create(d)
	first := w.ok(w.acceptance(o, original.id, d.Digest, true))
	second := w.ok(w.acceptance(o, copied.id, d.Digest, false))
	entries, err := w.s.Journal(first.Position, 2)
	must(t, err)
	if len(entries) != 2 || entries[0].Subject == entries[1].Subject || first.Seq != 0 || second.Seq != 0 {
		t.Errorf("two passports share a strand's log: %+v, %+v", first, second)
	}
}

// If a leader's clock ran ahead, it leaves registry time ahead of the clock. What is signed at the right time
// is accepted all the same, since iat is compared with the leader's clock (DESIGN 6, rule 5).
func TestRegistryTimeAheadOfTheClock(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	right := w.now
	w.now += 3600_000
	d := w.strand("purchases", o.id)
	w.create()
	ahead := w.s.LastTime()
	w.now = right
	p := w.create(d)
	w.ok(w.acceptance(o, p.id, d.Digest, true))
	w.ok(w.status(o.id, o.head, registry.OrgSuspended, 1))
	if v := w.record(p.id); v.Created <= ahead {
		t.Errorf("created at %d, want after %d", v.Created, ahead)
	}
}
