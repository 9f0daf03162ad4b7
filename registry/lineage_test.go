package registry

import (
	"testing"
	"time"
)

// In these tests, "a b" lists the rotation keys of a passport, strongest first. For 72 hours, a stronger key can undo the
// operations of a weaker one with a recovery (the act Recover). The single letter passed to mustApply and wantRefused is the key
// that signs. The "" passed to wantRefused accepts any error text.

// A recovery can restore keys that a thief has retired, because the record in the recovery is checked against the record from
// before the theft. A check against the thief's record would force the keys to stay retired.
func TestRecoveryReinstatesRetiredKey(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	original := passport(t, "a b")
	s.mustApply("a", s.draft(Create, original))

	// The thief uses rotation key "b" to retire a key. An ordinary update cannot reverse that, but a recovery can.
	stolen := passport(t, "a b")
	retired := s.now.Unix()
	stolen.Keys[0].Retired = &retired
	theft := s.mustApply("b", s.draft(Update, stolen))
	s.wantRefused(Invalid, "", "a", s.draft(Update, original))

	s.mustApply("a", s.draftRecover(theft, original))

	// Conversely, if the thief removed a key that was already retired, the recovery must still list that key as retired.
	s.mustApply("a", s.draft(Update, stolen))
	unlisted := passport(t, "a b")
	unlisted.Keys = nil
	theft = s.mustApply("b", s.draft(Update, unlisted))
	s.wantRefused(Invalid, "", "a", s.draftRecover(theft, original))
	s.mustApply("a", s.draftRecover(theft, stolen))
}

// An operation by a weak key is final as soon as the strongest key has signed a later operation, because nobody can undo the
// later one. FinalAt must then report no deadline, or clients would wait 72 hours for nothing.
func TestStrongestKeyMakesEarlierOperationsFinal(t *testing.T) {
	t.Parallel()
	s := newScene(t)

	// wantFinalAt checks the record's undo deadline. 0 means that no operation can be undone.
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

	// Key "b" adds a new strongest key, "c", which can undo even an update by key "a".
	weakTime = s.now
	secondByB := s.mustApply("b", s.draft(Update, passport(t, "c a b")))
	wantFinalAt(weakTime.Add(72 * time.Hour))

	strongTime := s.now
	op := s.mustApply("a", s.draft(Update, passport(t, "a b"))) // key "c" outranks key "a", and so can undo this update
	wantFinalAt(strongTime.Add(72 * time.Hour))
	s.wantRefused(Forbidden, "", "a", s.draftRecover(secondByB, passport(t, "a b")))

	// Each recovery restores the deadline that applied before the undone operation.
	s.mustApply("c", s.draftRecover(op, passport(t, "c a b")))
	wantFinalAt(weakTime.Add(72 * time.Hour)) // key "a" can again undo the update by key "b"

	s.mustApply("a", s.draftRecover(secondByB, passport(t, "a b")))
	wantFinalAt(0)
}
