package registry

import (
	"testing"
	"time"
)

// In these tests, "a b" lists the rotation keys of a passport, strongest first. A stronger key can undo the operations
// of a weaker one for 72 hours, with an operation called recover. The single letter passed to mustApply and wantRefused
// is the key that signs. The "" passed to wantRefused accepts any error text.

// A recover can bring back keys that a thief has retired, because its record is compared with the one before the theft.
// If it were compared with the thief's record, the keys would stay retired.
func TestRecoverUndoesKeyRetirement(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	original := passport(t, "a b")
	s.mustApply("a", s.draft(Create, original))

	// The thief uses b to retire a key. An ordinary update cannot take that back, but a recover can.
	stolen := passport(t, "a b")
	retired := s.now.Unix()
	stolen.Keys[0].Retired = &retired
	theft := s.mustApply("b", s.draft(Update, stolen))
	s.wantRefused(Invalid, "", "a", s.draft(Update, original))

	s.mustApply("a", s.draftRecover(theft, original))

	// The reverse: a key was retired already, and the thief dropped it. In the recover, it must still be
	// retired.
	s.mustApply("a", s.draft(Update, stolen))
	unlisted := passport(t, "a b")
	unlisted.Keys = nil
	theft = s.mustApply("b", s.draft(Update, unlisted))
	s.wantRefused(Invalid, "", "a", s.draftRecover(theft, original))
	s.mustApply("a", s.draftRecover(theft, stolen))
}

// An operation by a weak key is final as soon as the strongest key has signed after it, because nobody can undo that.
// FinalAt must then report no deadline, or readers would wait 72 hours for nothing.
func TestStrongestKeyMakesEarlierOperationsFinal(t *testing.T) {
	t.Parallel()
	s := newScene(t)

	// wantFinalAt checks until when some operation can still be undone. 0 means that none can.
	wantFinalAt := func(want Millis) {
		t.Helper()
		got, _ := s.reg.Lineage(s.id).FinalAt(DefaultRecoveryWindow)
		if got != want {
			t.Errorf("final at %d, want %d", got, want)
		}
	}

	s.mustApply("a", s.draft(Create, passport(t, "a b")))
	wantFinalAt(0)
	weakTime := s.now
	firstByB := s.mustApply("b", s.draft(Update, passport(t, "a b")))
	wantFinalAt(weakTime.Add(72 * time.Hour))

	s.mustApply("a", s.draft(Update, passport(t, "a b")))
	wantFinalAt(0)
	s.wantRefused(Forbidden, "", "a", s.draftRecover(firstByB, passport(t, "a b")))

	// b puts a new key c first. Now an update by a can be undone too.
	weakTime = s.now
	secondByB := s.mustApply("b", s.draft(Update, passport(t, "c a b")))
	wantFinalAt(weakTime.Add(72 * time.Hour))

	strongTime := s.now
	op := s.mustApply("a", s.draft(Update, passport(t, "a b"))) // second in "c a b": c could undo it
	wantFinalAt(strongTime.Add(72 * time.Hour))
	s.wantRefused(Forbidden, "", "a", s.draftRecover(secondByB, passport(t, "a b")))

	// Each recover brings back the deadline from before the undone operation.
	s.mustApply("c", s.draftRecover(op, passport(t, "c a b")))
	wantFinalAt(weakTime.Add(72 * time.Hour)) // a can undo b again

	s.mustApply("a", s.draftRecover(secondByB, passport(t, "a b")))
	wantFinalAt(0)
}
