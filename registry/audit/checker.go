package audit

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file checks a registry's log against the rules that can be verified from its leaves alone. The caller stores each
// subject's state: a Replay keeps it in memory, and an auditor on disk. Both use this code, so they report the same violations
// with the same messages. Start reading at Checker.Add.

// Subjects is the storage for each subject's map entry (merkle.Opening) and SubjectState.
type Subjects interface {
	// Edit returns pointers through which the caller can modify a subject's opening and state. The pointers are valid until the
	// next call. For a new subject, the opening and the state are zero.
	Edit(merkle.Key) (*merkle.Opening, *SubjectState)
}

// Position is a Checker's state, apart from the per-subject state. The zero Position describes an empty log.
type Position struct {
	Size     int64
	Last     merkle.Leaf
	Seal     merkle.Leaf // the most recent seal
	Policies [][32]byte  // the commitment of each policy leaf, in log order
}

// Checker checks the leaves of one log in order. It must not be used after an error. A caller can copy a Checker, add leaves to
// the copy, and then continue with either the copy or the original.
type Checker struct {
	origin         string
	country        registry.Country
	timelineNumber uint64 // the timeline number in c.origin, or 0 if it has none
	at             Position

	offered map[[32]byte]proof.Entry // policies passed to Learn, by commitment
	policy  []proof.Entry            // the policy that set c.window, if any
	learned int                      // 1 + the index in at.Policies of the newest policy whose contents are known, or 0
	window  time.Duration            // the recovery window, which no later policy may shorten
}

// ErrUnknownType means that a leaf cannot be checked because its type is unknown. This is not misbehaviour: the registry may run
// a later release.
var ErrUnknownType = errors.New("this release has no rules for this type of log entry: upgrade the auditor")

// NewChecker returns a Checker that resumes at the given position. It knows no policies until Learn is called.
func NewChecker(origin string, resumeAt Position) Checker {
	c := Checker{origin: origin, at: resumeAt, window: registry.DefaultRecoveryWindow}
	c.country, c.timelineNumber = proof.SplitOrigin(origin)
	if c.country.UserAssigned() {
		c.window = time.Second
	}
	return c
}

// Position returns the position after the last leaf.
func (c *Checker) Position() Position { return c.at }

// Learn gives c the contents of the log's policies. The policies may come from an untrusted source, because each takes effect
// only at the leaf that commits to it. Without any policy, c enforces the shortest recovery window that a policy may set.
func (c *Checker) Learn(policyEntries []proof.Entry) {
	c.offered = map[[32]byte]proof.Entry{}
	for _, e := range policyEntries {
		c.offered[sha256.Sum256(append(e.Salt[:], e.JWS...))] = e
	}
	for i := c.learned; i < len(c.at.Policies); i++ {
		c.learn(i)
	}
}

func (c *Checker) learn(i int) {
	e := c.offered[c.at.Policies[i]]
	p, err := registry.ParseSignedPolicy([]byte(e.JWS))
	if err != nil {
		return
	}
	c.learned = i + 1
	if p.Window() > c.window {
		c.window = p.Window()
		c.policy = []proof.Entry{e}
	}
}

func (c *Checker) addPolicy(l merkle.Leaf) {
	c.at.Policies = append(c.at.Policies, l.Commitment())
	c.learn(len(c.at.Policies) - 1)
}

// Policies returns the policies that another Checker needs in order to reach the same results as c. Pass them to that Checker's
// Learn method. The second result is false if c lacks the contents of the log's newest policy.
func (c *Checker) Policies() (_ []proof.Entry, complete bool) {
	return c.policy, c.learned == len(c.at.Policies)
}

// CheckRoot checks that seal, the next leaf, contains the map root that the caller has computed from the subjects.
func (c *Checker) CheckRoot(seal merkle.Leaf, computedMapRoot merkle.Hash) error {
	if sealed, _, _ := seal.AsSeal(); sealed != computedMapRoot {
		return fmt.Errorf("leaf %d of the log %s seals a wrong map (the index of each record's latest change): "+
			"it records the Merkle root %s, but replaying the entries before it gives %s",
			c.at.Size, c.origin, sealed, computedMapRoot)
	}
	return nil
}

// Add checks the next leaf and updates its subject. It applies every rule except the one in CheckRoot. Any error other than
// ErrUnknownType describes the rule that the log has broken.
func (c *Checker) Add(leaf merkle.Leaf, subjects Subjects) (err error) {
	switch {
	case leaf.Time() < c.at.Last.Time():
		err = fmt.Errorf("the log entry's time is %d ms before that of the previous entry", c.at.Last.Time()-leaf.Time())
	case leaf.Type() == merkle.TypeSeal:
		err = c.addSeal(leaf)
	case classOf(leaf.Type()) == unknown:
		err = ErrUnknownType
	default:
		err = c.addEntry(leaf, subjects)
	}
	if err != nil {
		return fmt.Errorf("leaf %d of the log %s, of type %d: %w", c.at.Size, c.origin, leaf.Type(), err)
	}

	c.at.Size++
	c.at.Last = leaf
	return nil
}

// Skip advances past a leaf that was already checked, without updating its subject. The leaf must not be a seal or a policy.
func (c *Checker) Skip(checkedLeaf merkle.Leaf) {
	c.at.Size++
	c.at.Last = checkedLeaf
}

// End checks that a checkpoint may end at the last leaf added. That leaf must be a seal. If the log's origin contains a timeline
// number, the seal must have the same number.
func (c *Checker) End() error {
	switch _, timeline, ok := c.at.Last.AsSeal(); {
	case !ok:
		return fmt.Errorf("the checkpoint of the log %s at size %d does not end in a seal, "+
			"the entry that must close each checkpoint",
			c.origin, c.at.Size)
	case c.timelineNumber != 0 && timeline != c.timelineNumber:
		return fmt.Errorf("the checkpoint of the log %s at size %d is invalid: it ends in a seal of timeline %d, "+
			"which is not this log's timeline (the number in the log's name)", c.origin, c.at.Size, timeline)
	}
	return nil
}

// addSeal checks a seal's timeline number. From one seal to the next, the number may only rise, and only up to the number in the
// log's origin. If the origin has no number, all seals must therefore belong to one timeline.
func (c *Checker) addSeal(l merkle.Leaf) error {
	_, timeline, _ := l.AsSeal()
	_, before, hasSeal := c.at.Seal.AsSeal()
	changed := hasSeal && timeline != before
	if changed && (timeline < before || timeline > c.timelineNumber) {
		return fmt.Errorf("a seal (map-root entry) of timeline %d follows one of timeline %d: "+
			"the log was restarted under its old origin (log name), "+
			"but a restarted log needs a new one", timeline, before)
	}
	c.at.Seal = l
	return nil
}
