package registry

import (
	"testing"
	"time"
)

// In these tests, "a b" lists the rotation keys of a passport, strongest first. A stronger key can undo the operations
// of a weaker one for 72 hours.

// Former bug: a thief with a weak key retired the holder's keys. The recover that undid this could not list
// the keys as they had been, because it was compared with the thief's record.
func TestRecoverUndoesKeyRetirement(t *testing.T) {
	t.Parallel()
	c := newScene(t)
	mine := passport(t, "a b")
	c.do("a", c.draft(Create, mine))
	stolen := passport(t, "a b")
	retired := c.now.Unix()
	stolen.Keys[0].Retired = &retired
	theft := c.do("b", c.draft(Update, stolen))
	c.refuse(Invalid, "", "a", c.draft(Update, mine))
	c.do("a", c.undo(theft, mine))

	// The reverse: a key was retired already, and the thief dropped it. In the recover, it must still be
	// retired.
	c.do("a", c.draft(Update, stolen))
	unlisted := passport(t, "a b")
	unlisted.Keys = nil
	theft = c.do("b", c.draft(Update, unlisted))
	c.refuse(Invalid, "", "a", c.undo(theft, mine))
	c.do("a", c.undo(theft, stolen))
}

// An operation by a weak key is final as soon as the strongest key has signed after it, because nobody can
// undo that. Former bug: FinalAt still said that it could be undone for 72 hours.
func TestStrongestKeyMakesEarlierOperationsFinal(t *testing.T) {
	t.Parallel()
	c := newScene(t)
	final := func(want Millis) {
		t.Helper()
		got, _ := c.h.Lineage(c.id).FinalAt(DefaultRecoveryWindow)
		if got != want {
			t.Errorf("final at %d, want %d", got, want)
		}
	}
	c.do("a", c.draft(Create, passport(t, "a b")))
	final(0)
	weak := c.now
	x0 := c.do("b", c.draft(Update, passport(t, "a b")))
	final(weak.Add(72 * time.Hour))
	c.do("a", c.draft(Update, passport(t, "a b")))
	final(0)
	c.refuse(Forbidden, "", "a", c.undo(x0, passport(t, "a b")))

	// b puts a new key c first. Now an update by a can be undone too.
	weak = c.now
	x := c.do("b", c.draft(Update, passport(t, "c a b")))
	final(weak.Add(72 * time.Hour))
	y := c.now
	op := c.do("a", c.draft(Update, passport(t, "a b"))) // second in "c a b": c could undo it
	final(y.Add(72 * time.Hour))
	c.refuse(Forbidden, "", "a", c.undo(x, passport(t, "a b")))

	// Each recover brings back the deadline from before the undone operation.
	c.do("c", c.undo(op, passport(t, "c a b")))
	final(weak.Add(72 * time.Hour)) // a can undo b again
	c.do("a", c.undo(x, passport(t, "a b")))
	final(0)
}
