package registry

import (
	"reflect"
	"testing"
	"time"
)

func TestEmptyReplayHasNoState(t *testing.T) {
	t.Parallel()
	h := newBook(policy(t, "fr"))
	id := NewID("fr", provider().Create())
	if h.Lineage(id) != nil || h.InForce(id) != nil || h.Operations(id) != nil || h.Held(id) != nil || h.Acceptance(id, decoys(1)[0]) != nil {
		t.Error("there is something of a record that never was")
	}
	if a, standing := h.Accreditation(id); a != (Accreditation{}) || standing != OrgPending {
		t.Errorf("%+v, %s", a, standing)
	}
}

// A new policy applies to all operations that come after it.
func TestReplayAppliesNewPolicyToLaterOperations(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.do("a", s.draft(Create, passport(t, "a b")))
	weak := s.do("b", s.draft(Update, passport(t, "a b")))
	short := *policy(t, "fr")
	short.RecoveryWindow, short.PerHour = 1, 3
	s.h.SetPolicy(&short)
	s.do("b", s.draft(Update, passport(t, "a b")))
	s.refuse(Quota, "3 operations an hour", "b", s.draft(Update, passport(t, "a b")))
	s.refuse(Forbidden, "at most 1s old", "a", s.undo(weak, passport(t, "a b")))
}

// A clone goes on by itself: neither an operation nor what it undoes changes the original.
func TestReplayClone(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.do("a", s.draft(Create, passport(t, "a b")))
	theft := s.do("b", s.draft(Update, passport(t, "c")))
	original := s.h.records[s.id]
	before := snapshot(s.h)
	undo := must(ParseOperation(s.sign("a", s.undo(theft, passport(t, "a")))))(t)
	clone := original.Clone()
	must(clone.Apply(undo, s.now))(t)
	if !clone.Operations()[1].Undone || !reflect.DeepEqual(before, snapshot(s.h)) {
		t.Errorf("the clone has %+v, and the original %+v", clone.Lineage(), original.Lineage())
	}
}

// Parse refuses what ParseOperation refuses, also if the history has the keys already.
func TestReplayParse(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	create := s.do("a", s.draft(Create, passport(t, "a b")))
	raw := s.sign("a", s.draft(Update, passport(t, "a b")))
	h := ReplayPast("fr", *policy(t, "fr"))
	for _, text := range [][]byte{create.Bytes(), raw} {
		want := must(ParseOperation(text))(t)
		if got := must(h.Parse(text))(t); !reflect.DeepEqual(got, want) {
			t.Errorf("%+v: expected %+v", got, want)
		}
	}
	bad := passport(t, "a b")
	bad.Rotation[1] = "z6Mkbad"
	_, err := h.Parse(s.sign("a", s.draft(Update, bad)))
	wantKind(t, err, Invalid)
	must(h.Apply(create, s.now))(t)
	forged := must(h.Parse(append(append(raw[:len(raw)-3:len(raw)-3], "AA"...), '~')))(t)
	wantKind(t, h.Check(forged, s.now), BadSignature)
}

// What was accepted under other limits is not judged again by those of a policy that came later.
func TestReplayPastIgnoresLimitsOfLaterPolicy(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	h := ReplayPast("fr", *policy(t, "fr"))
	must(h.Apply(s.do("a", s.draft(Create, passport(t, "a b"))), s.now))(t)
	strict := *policy(t, "fr")
	strict.PerHour, strict.MaxClockSkew = 1, 1
	h.SetPolicy(&strict)
	must(h.Apply(s.do("a", s.draft(Update, passport(t, "a b"))), s.now.Add(time.Hour/2)))(t)
	if strict.PerHour != 1 {
		t.Error("the policy was changed")
	}
}
