package registry

import (
	"reflect"
	"testing"
	"time"
)

// A Replay holds the state of one record. Before its first operation, every accessor returns an empty value.
func TestEmptyReplayHasNoState(t *testing.T) {
	t.Parallel()
	reg := newMemRegistry(policy(t, "fr"))
	id := NewID("fr", unknownProvider().Create())
	switch {
	case reg.Lineage(id) != nil:
		t.Errorf("unknown record: Lineage(id) = %v, want nil", reg.Lineage(id))
	case reg.InForce(id) != nil:
		t.Errorf("unknown record: InForce(id) = %v, want nil", reg.InForce(id))
	case reg.Operations(id) != nil:
		t.Errorf("unknown record: Operations(id) = %v, want nil", reg.Operations(id))
	case reg.Held(id) != nil:
		t.Errorf("unknown record: Held(id) = %v, want nil", reg.Held(id))
	case reg.Acceptance(id, decoys(1)[0]) != nil:
		t.Errorf("unknown record: Acceptance(id, decoys(1)[0]) = %v, want nil", reg.Acceptance(id, decoys(1)[0]))
	}

	if a, status := reg.Accreditation(id); a != (Accreditation{}) || status != OrgPending {
		t.Errorf("unknown record: got accreditation %+v and status %s, want none and pending", a, status)
	}
}

func TestReplayAppliesNewPolicyToLaterOperations(t *testing.T) {
	t.Parallel()
	s := newScene(t)

	// "a b" lists the passport's rotation keys, strongest first. The single letter is the key that signs.
	s.mustApply("a", s.draft(Create, passport(t, "a b")))
	weak := s.mustApply("b", s.draft(Update, passport(t, "a b")))

	// The new policy has a recovery window of 1 second, and allows 3 operations an hour.
	short := *policy(t, "fr")
	short.RecoveryWindow, short.PerHour = 1, 3
	s.reg.SetPolicy(&short)

	// Each accepted operation advances the clock by a second. After this third operation, the quota is used up, and the earlier
	// update (weak) is too old to undo.
	s.mustApply("b", s.draft(Update, passport(t, "a b")))
	s.wantRefused(Quota, "3 operations an hour", "b", s.draft(Update, passport(t, "a b")))
	s.wantRefused(Forbidden, "at most 1s old", "a", s.draftRecover(weak, passport(t, "a b")))
}

// Applying a recovery to a clone does not change the original.
func TestReplayCloneIsIndependent(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.mustApply("a", s.draft(Create, passport(t, "a b")))
	theft := s.mustApply("b", s.draft(Update, passport(t, "c")))
	original := s.reg.records[s.id]
	before := snapshot(s.reg)

	undo := must(ParseOperation(s.sign("a", s.draftRecover(theft, passport(t, "a")))))(t)
	clone := original.Clone()
	must(clone.Apply(undo, s.now))(t)
	if !clone.Operations()[1].Undone {
		t.Errorf("the clone has %+v, want the theft undone", clone.Lineage())
	}
	if !reflect.DeepEqual(before, snapshot(s.reg)) {
		t.Errorf("the original has changed to %+v", original.Lineage())
	}
}

// Replay.Parse gives the same results as ParseOperation, even for keys that the Replay has cached from earlier operations.
func TestKeyCacheDoesNotChangeParsedOperations(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	create := s.mustApply("a", s.draft(Create, passport(t, "a b")))
	raw := s.sign("a", s.draft(Update, passport(t, "a b")))
	h := ReplayPast("fr", *policy(t, "fr"))

	for _, text := range [][]byte{create.Bytes(), raw} {
		want := must(ParseOperation(text))(t)
		if got := must(h.Parse(text))(t); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}

	bad := passport(t, "a b")
	bad.Rotation[1] = "z6Mkbad"
	_, err := h.Parse(s.sign("a", s.draft(Update, bad)))
	wantKind(t, err, Invalid)

	// Corrupt the end of the signature. Parse accepts the operation, and Check rejects it.
	must(h.Apply(create, s.now))(t)
	tampered := string(raw[:len(raw)-3]) + "AA~"
	forged := must(h.Parse([]byte(tampered)))(t)
	wantKind(t, h.Check(forged, s.now), BadSignature)
}

// ReplayPast does not apply the quota and clock skew of a later policy to operations that were accepted earlier.
func TestNewLimitsDoNotApplyToPastOperations(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	h := ReplayPast("fr", *policy(t, "fr"))
	must(h.Apply(s.mustApply("a", s.draft(Create, passport(t, "a b"))), s.now))(t)

	strict := *policy(t, "fr")
	strict.PerHour, strict.MaxClockSkew = 1, 1
	h.SetPolicy(&strict)

	// This operation violates both limits of the strict policy: it is the second within an hour, and is applied 30 minutes after
	// its iat.
	must(h.Apply(s.mustApply("a", s.draft(Update, passport(t, "a b"))), s.now.Add(time.Hour/2)))(t)
	if strict.PerHour != 1 {
		t.Errorf("SetPolicy changed its argument: PerHour = %d, want 1", strict.PerHour)
	}
}
