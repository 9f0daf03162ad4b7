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

// This file checks the leaves of a registry's log against the rules that leaves show. The caller keeps
// what the rules know of each subject: a Replay in memory, and an auditor on disk. So both find the same violations,
// in the same words. Start reading at Checker.Add.

// Subjects holds the opening and the state of each subject.
type Subjects interface {
	// Edit returns both for changing, until the next call. They are zero for a new subject.
	Edit(merkle.Key) (*merkle.Opening, *SubjectState)
}

// Position is what the rules know of a log apart from its subjects. The zero Position is that of an empty log.
type Position struct {
	Size     int64
	Last     merkle.Leaf
	Seal     merkle.Leaf // the last one
	Policies [][32]byte  // commitments of the policy's leaves
}

// Checker checks the leaves of one log in order. It is of no use after an error. A caller can try leaves on a copy, and then
// continue with either the copy or the original.
type Checker struct {
	origin  string
	country registry.Country
	epoch   uint64 // of the origin; 0 if it names none
	at      Position

	offered map[[32]byte]proof.Entry // by Learn
	policy  []proof.Entry            // the one that window is from, if any
	learned int                      // how many policies there are up to the newest that is known
	window  time.Duration            // of recovery; no policy may shorten it
}

// ErrUnknownType says that a leaf cannot be judged. That is no misbehaviour: the registry may run a later release.
var ErrUnknownType = errors.New("this release has no rules for this type of log entry: upgrade the auditor")

// NewChecker returns a Checker that continues at a position. It has learned no policy yet.
func NewChecker(origin string, at Position) Checker {
	c := Checker{origin: origin, at: at, window: registry.DefaultRecoveryWindow}
	c.country, c.epoch = proof.SplitOrigin(origin)
	if c.country.UserAssigned() {
		c.window = time.Second
	}
	return c
}

// Position returns the position after the last leaf.
func (c *Checker) Position() Position { return c.at }

// Learn tells c what policies say. They need not be trusted: a policy counts only from the leaf on that commits to it.
// Without any, c requires the shortest recovery window that a policy may have.
func (c *Checker) Learn(policies []proof.Entry) {
	c.offered = map[[32]byte]proof.Entry{}
	for _, e := range policies {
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

// addPolicy notes the commitment of a policy's leaf.
func (c *Checker) addPolicy(l merkle.Leaf) {
	c.at.Policies = append(c.at.Policies, l.Commitment())
	c.learn(len(c.at.Policies) - 1)
}

// Policies returns what another Checker must learn to get the same results. complete is false if c has not learned the
// newest policy.
func (c *Checker) Policies() (_ []proof.Entry, complete bool) {
	return c.policy, c.learned == len(c.at.Policies)
}

// CheckRoot checks that the next leaf, a seal, records root, which the caller has computed from the subjects.
func (c *Checker) CheckRoot(seal merkle.Leaf, root merkle.Hash) error {
	if sealed, _, _ := seal.Seal(); sealed != root {
		return fmt.Errorf("leaf %d of the log %s seals a wrong map (the index of each record's latest change): "+
			"it records the Merkle root %s, but replaying the entries before it gives %s",
			c.at.Size, c.origin, sealed, root)
	}
	return nil
}

// Add checks the next leaf against all rules but that of CheckRoot, and updates its subject. Any error but ErrUnknownType
// says which rule the log has broken.
func (c *Checker) Add(l merkle.Leaf, subjects Subjects) (err error) {
	switch {
	case l.Time() < c.at.Last.Time():
		err = fmt.Errorf("the log entry's time is %d ms before that of the previous entry", c.at.Last.Time()-l.Time())
	case l.Type() == merkle.TypeSeal:
		err = c.addSeal(l)
	case classOf(l.Type()) == unknown:
		err = ErrUnknownType
	default:
		err = c.addEntry(l, subjects)
	}
	if err != nil {
		return fmt.Errorf("leaf %d of the log %s, of type %d: %w", c.at.Size, c.origin, l.Type(), err)
	}

	c.at.Size++
	c.at.Last = l
	return nil
}

// Skip passes over a leaf that was checked before, and leaves its subject alone. It must not be a seal or a policy.
func (c *Checker) Skip(l merkle.Leaf) {
	c.at.Size++
	c.at.Last = l
}

// End checks that a checkpoint may end after the last leaf: that is a seal, of the epoch that the origin
// names.
func (c *Checker) End() error {
	switch _, epoch, ok := c.at.Last.Seal(); {
	case !ok:
		return fmt.Errorf("the checkpoint of the log %s at size %d does not end in a seal, "+
			"the entry that must close each checkpoint",
			c.origin, c.at.Size)
	case c.epoch != 0 && epoch != c.epoch:
		return fmt.Errorf("the checkpoint of the log %s at size %d is invalid: it ends in a seal of timeline %d, "+
			"which is not this log's timeline (the number in the log's name)", c.origin, c.at.Size, epoch)
	}
	return nil
}

// addSeal checks the epoch. Only a log whose origin names an epoch begins with the seals of earlier ones.
func (c *Checker) addSeal(l merkle.Leaf) error {
	_, epoch, _ := l.Seal()
	_, before, hasSeal := c.at.Seal.Seal()
	changed := hasSeal && epoch != before
	if changed && (epoch < before || epoch > c.epoch) {
		return fmt.Errorf("a seal (map-root entry) of timeline %d follows one of timeline %d: "+
			"the log was restarted under its old origin (log name), "+
			"but a restarted log needs a new one", epoch, before)
	}
	c.at.Seal = l
	return nil
}
