package proof

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Answer holds only facts that a bundle has proved. It is immutable and safe for concurrent use.
type Answer struct {
	Checkpoint
	Strands []Strand // the record's strands that the registry disclosed
	Version *Version // set instead of Strands if the bundle names a version of the record

	// Zone is the root zone version that the registry follows. It is set only if the bundle looks up the root zone's subject.
	Zone registry.ZoneVersion

	subjects map[merkle.Key]*Subject
}

// Version is a record as of one operation. The acceptances and endpoints of its strands are current as of the seal.
type Version struct {
	registry.Accepted
	Strands []Strand
}

// Known looks up a Subject that the client verified earlier, or returns nil. Answer.Subject can be used as a Known.
type Known func(merkle.Key) *Subject

// Subject returns the verified subject with key k, or nil if the bundle does not cover it.
func (a *Answer) Subject(k merkle.Key) *Subject { return a.subjects[k] }

// Subjects yields all subjects that the bundle proves, in no particular order.
func (a *Answer) Subjects() iter.Seq[*Subject] { return maps.Values(a.subjects) }

// Record returns the verified record, or nil if the bundle does not cover it. A record that never existed has an empty Status.
func (a *Answer) Record(id registry.ID) *Subject { return a.subjects[merkle.RecordKey(string(id))] }

// Verify checks a whole bundle, and returns the facts that it proves. Those facts were true at most MaxAge before now. Verify
// follows the steps of "What a reader checks" in registry/FORMAT.md, except the last. The caller must do that step, by checking
// that b.Record.ID is the requested identifier. The argument "known" can be nil. Verify does no I/O and has no side effects.
//
// The error's kind is Unverifiable, and its message describes the first problem found.
func Verify(b *Bundle, trust *Trust, known Known, now time.Time) (*Answer, error) {
	return VerifyAt(nil, b, trust, known, now)
}

// VerifyAt is like Verify, for a client that has already verified which country a passport moved to. The "home" function returns
// that country.
//
// VerifyAt also accepts that country's proof that the passport was erased, or that the passport moved again and was purged.
// Verify rejects such proofs, because they contain no history to show that the passport ever lived in that country.
func VerifyAt(home registry.Home, b *Bundle, trust *Trust, known Known, now time.Time) (*Answer, error) {
	return NewVerifier(b.Sealed(), trust).VerifyAt(home, b, known, now)
}

// Verifier verifies many bundles that share one seal, and checks the seal's signatures only once. It is safe for concurrent use.
type Verifier struct {
	sealed Sealed
	trust  *Trust
	open   func() (*opened, error)
	memory registry.Memory // may be nil
}

// NewVerifier returns a Verifier for the seal. The seal is not verified until first use.
func NewVerifier(seal Sealed, trust *Trust) *Verifier {
	return &Verifier{sealed: seal, trust: trust, open: sync.OnceValues(func() (*opened, error) { return seal.open(trust) })}
}

// Remembering returns a copy of the Verifier that uses the given registry.Memory to avoid rechecking operations and acceptances.
func (vr Verifier) Remembering(memory registry.Memory) *Verifier {
	vr.memory = memory
	return &vr
}

// VerifyAt behaves like the function VerifyAt. If the bundle's seal is not the Verifier's, it calls that function instead.
func (vr *Verifier) VerifyAt(home registry.Home, b *Bundle, known Known, now time.Time) (*Answer, error) {
	if b.Sealed() != vr.sealed {
		return VerifyAt(home, b, vr.trust, known, now)
	}

	shared, err := vr.open()
	if err != nil {
		return nil, err
	}
	c := new(*shared)
	trust := vr.trust
	unsigned := c.checkTime(c.Time, trust, now)
	if unsigned != nil && !errors.Is(unsigned, ErrNoQuorum) {
		return nil, unsigned
	}

	v := newVerifier(c, b.Seal, trust, known)
	v.home = home
	v.memory = vr.memory
	switch err := v.all(b); {
	case err != nil && unsigned != nil: // do not wrap ErrNoQuorum: a quorum would not make the bundle valid
		return nil, fmt.Errorf("%v; and %w", unsigned, err)
	case err != nil || unsigned != nil:
		return nil, cmp.Or(err, unsigned)
	}
	return v.answer, nil
}

// verifier checks the contents of one bundle against its verified seal.
type verifier struct {
	answer   *Answer
	log      *origin
	seal     Seal
	trust    *Trust
	home     registry.Home
	memory   registry.Memory // can be nil
	before   Known           // can be nil
	policies policies        // nil if the bundle does not prove the policies
	closings []closed        // the current record's verified closings
}

func newVerifier(c *opened, seal Seal, trust *Trust, known Known) *verifier {
	return &verifier{
		answer: &Answer{Checkpoint: c.Checkpoint, subjects: make(map[merkle.Key]*Subject, 2)},
		log:    c.log, seal: seal, trust: trust, before: known,
	}
}

// The method known returns the subject as the client verified it earlier in this country's log, or nil.
func (v *verifier) known(k merkle.Key) *Subject {
	if v.before == nil {
		return nil
	}
	return v.before(k).in(v.log.country)
}

func (v *verifier) all(b *Bundle) error {
	if b.Policy != nil {
		if err := v.policy(b.Policy); err != nil {
			return err
		}
	}
	if b.Subject != nil {
		if err := v.subject(b.Subject); err != nil {
			return err
		}
	}

	if b.Record != nil {
		s, err := v.record(b.Record)
		if err != nil {
			return err
		}
		if s.history == nil && (s.Status() == registry.Active || s.Status() == registry.Deactivated) {
			return missing(b.Record, s)
		}
		v.setPolicyInForce(s)
	}

	for i := range b.Providers {
		if _, err := v.record(&b.Providers[i]); err != nil {
			return err
		}
	}
	return v.strands(b)
}

// setPolicyInForce makes a record's history use the current policy instead of the policy that applied to its last entry. This is
// needed because, when a new policy lengthens the recovery window, the longer window also applies to earlier changes.
func (v *verifier) setPolicyInForce(s *Subject) {
	if s.history == nil || v.policies == nil {
		return
	}
	present := v.policies[len(v.policies)-1].Policy
	if present.Window() == s.history.Window() {
		return
	}

	s = s.clone() // s may belong to the client
	s.history.SetPolicy(present)
	v.answer.subjects[s.Key] = s
}

func (v *verifier) subject(l *Lookup) error {
	s, err := v.lookUp("the subject", merkle.Key(l.Key), l.Map)
	if err != nil {
		return err
	}

	switch zone := s.Key == merkle.ZoneKey() && s.Opening.Count > 0; {
	case zone != (l.Last != nil) || zone != (l.Chain != nil):
		return wrong("the subject: expected its last entry if it is the root zone, and only then")
	case !zone:
		return nil
	case !s.endsIn(merkle.TypeZone, l.Last, *l.Chain):
		return wrong("the version of the root zone is not the last one in the log")
	}

	if v.answer.Zone, err = registry.ParseZoneVersion(l.Last.JWS); err != nil {
		return wrong("%v", err)
	}
	return nil
}

func missing(h *History, s *Subject) error {
	return wrong("%s has %d entries in the map: the bundle has none of them, and the asker does not know all", h.name(), s.Opening.Count)
}

// lookUp verifies a subject's map proof and adds the subject to the answer. The argument "what" names the subject in errors.
func (v *verifier) lookUp(what string, k merkle.Key, proof []byte) (*Subject, error) {
	opening, err := merkle.VerifyMapProof(proof, merkle.Hash(v.seal.Root), k)
	if err != nil {
		return nil, wrong("%s: %v", what, err)
	}
	if v.answer.subjects[k] != nil {
		return nil, wrong("%s is in the bundle twice", what)
	}

	before := v.known(k)
	if before != nil && opening.Count < before.Opening.Count {
		hidden := wrong("%s has %d entries in the map, and %d were proved before: the registry hides a change",
			what, opening.Count, before.Opening.Count)
		return nil, reasonError{hidden, ErrFewer}
	}
	if before != nil && before.origin == v.answer.Origin && before.contradicts(opening) {
		return nil, rewritten(what, opening.Count)
	}

	s := before
	if before == nil || before.Opening != opening {
		s = &Subject{Key: k, Opening: opening, origin: v.answer.Origin, country: v.log.country}
		if s.Status() != registry.Erased {
			s.older = before.full()
		}
	}
	v.answer.subjects[k] = s
	return s, nil
}

// The method contradicts reports whether o has the same leaf count as s, but different leaves.
func (s *Subject) contradicts(o merkle.Opening) bool {
	return o.Count == s.Opening.Count && o != s.Opening
}

// The method history replays the entries of h and compares the result with the map. The function "apply" must validate one entry
// and add the entry's leaves to the subject. h may have no entries, for example if the client already knows them.
func (v *verifier) history(h *History, k merkle.Key, apply func(*Subject, *Entry) error) (*Subject, error) {
	proved, err := v.lookUp(h.name(), k, h.Map)
	if err != nil {
		return nil, err
	}
	if len(h.Entries) == 0 {
		if h.From > 0 || h.More {
			return nil, wrong("%s: the bundle has a place in its history, and no entries", h.name())
		}
		return proved, nil
	}

	before := v.known(k)
	s := &Subject{Key: k, country: v.log.country}
	if h.From > 0 {
		if before.From() != h.From {
			return nil, wrong("%s: the entries begin after %d others, and the asker knows %d", h.name(), h.From, before.From())
		}
		s = before.full().clone()
	}
	s.origin = v.answer.Origin

	for i := range h.Entries {
		e := &h.Entries[i]
		if e.Time < s.last || e.Time > v.seal.Time {
			return nil, wrong("%s, entry %d: its time %d is not between those of the entry before and of the seal",
				h.name(), s.From(), e.Time)
		}
		if err := apply(s, e); err != nil {
			return nil, reasonError{wrong("%s, entry %d: %v", h.name(), s.From(), err), EntryError{e.Time}}
		}
		s.last = e.Time
		s.lastLeaves = e.leaves()

		sameLog := before != nil && before.origin == s.origin && s.country == v.log.country
		if sameLog && before.contradicts(s.Opening) {
			return nil, rewritten(h.name(), s.Opening.Count)
		}
	}

	if err := compare(h, s.Opening, proved.Opening); err != nil {
		return nil, err
	}
	v.answer.subjects[k] = s
	return s, nil
}

func rewritten(what string, count uint64) error {
	return wrong("%s: the first %d entries are not those that were proved before: the registry has rewritten them", what, count)
}

// The function compare checks that the opening computed from the entries (got) equals the opening in the map (want).
func compare(h *History, got, want merkle.Opening) error {
	switch {
	case got.Count < want.Count && h.More:
		return wrong("%s: this page ends after %d of %d entries: join it with the next", h.name(), got.Count, want.Count)
	case got.Count != want.Count:
		return wrong("%s has %d entries in the map, and %d in the bundle", h.name(), want.Count, got.Count)
	case h.More:
		return wrong("%s: the page says that more entries follow, and the map has no more", h.name())
	case got != want:
		return wrong("%s: a time, a salt or a text of its entries is not the one in the log, or what comes before them is not", h.name())
	}
	return nil
}

func (s *Subject) clone() *Subject {
	c := *s
	c.chains = slices.Clip(s.chains)
	c.statuses = slices.Clip(s.statuses)
	if c.history != nil {
		c.history = c.history.Clone()
	}
	return &c
}
