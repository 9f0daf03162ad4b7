package auditor

// This file takes the leaves that a restore has lost out of a copy of the former state.

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// A subject that is computed anew takes about 200 bytes of memory. One pass takes a 32nd of all subjects, or minPassSubjects.
const passShare = 32

var minPassSubjects int64 = 1 << 18 // a variable, so that a small log can need several passes in a test

// removeLost rewinds the state to the leaves of log. The subjects of the lost leaves are computed anew from the shared ones.
// If they are many, that takes several passes over the leaves, each for a part of the subjects.
func (m *mirror) removeLost(ctx context.Context, formerLeaves *os.File, log merkle.Log) error {
	former := m.state.Head()
	passes := 1 + (former.Size-log.Size())/max(former.Subjects/passShare, minPassSubjects)

	var at audit.Position
	for pass := range passes {
		inPass := func(k merkle.Key) bool { return int64(binary.BigEndian.Uint32(k[:]))%passes == pass }
		subjects, err := lostSubjects(formerLeaves, log, former, inPass)
		if err != nil {
			return err
		}
		if at, err = m.recompute(ctx, subjects, log.Size()); err != nil {
			return err
		}
		if err := m.storeSubjects(subjects, former); err != nil {
			return err
		}
	}

	update, err := m.state.Begin(nil)
	if err != nil {
		return err
	}
	return m.state.Commit(update, auditstore.Head{Position: at, LogRoot: log.Root()}, nil)
}

// subjectSet has the openings and notes of some subjects. It implements audit.Subjects for them.
type subjectSet map[merkle.Key]*subject

type subject struct {
	opening merkle.Opening
	note    audit.SubjectState
}

func (set subjectSet) Edit(k merkle.Key) (*merkle.Opening, *audit.SubjectState) {
	s := set[k]
	return &s.opening, &s.note
}

// lostSubjects returns the wanted subjects of the former leaves after shared, as they are before their first leaf.
func lostSubjects(formerLeaves *os.File, shared merkle.Log, former auditstore.Head, wanted func(merkle.Key) bool) (subjectSet, error) {
	set := subjectSet{}
	log := shared
	err := readLeaves(formerLeaves, shared.Size(), former.Size, func(leaves []merkle.Leaf) error {
		log, _ = log.Append(leaves...)
		for _, leaf := range leaves {
			if leaf.Type() != merkle.TypeSeal && wanted(leaf.Subject()) {
				set[leaf.Subject()] = new(subject)
			}
		}
		return nil
	})
	if err != nil {
		return nil, errFormerFile(err)
	}
	if log.Root() != former.LogRoot {
		return nil, errBadLeaves
	}
	return set, nil
}

// recompute replays the first leaves for the subjects in set, and returns the position after them.
func (m *mirror) recompute(ctx context.Context, set subjectSet, size int64) (audit.Position, error) {
	country, _ := proof.SplitOrigin(m.target.Origin)
	set[merkle.PolicyKey(string(country))] = new(subject) // the position lists its leaves

	rules := audit.NewChecker(m.target.Origin, audit.Position{})
	err := readLeaves(m.file, 0, size, func(leaves []merkle.Leaf) error {
		for _, leaf := range leaves {
			if leaf.Type() != merkle.TypeSeal && set[leaf.Subject()] == nil {
				rules.Skip(leaf)
				continue
			}
			if err := rules.Add(leaf, set); err != nil {
				return fmt.Errorf("%w: %v", errNoRewind, err)
			}
		}
		return ctx.Err()
	})
	return rules.Position(), err
}

// storeSubjects writes the subjects of set into the state, and leaves its head as it is. One without leaves is removed.
func (m *mirror) storeSubjects(set subjectSet, head auditstore.Head) error {
	keys := slices.SortedFunc(maps.Keys(set), func(a, b merkle.Key) int { return slices.Compare(a[:], b[:]) })
	for some := range slices.Chunk(keys, stepLeaves) {
		update, err := m.state.Begin(some)
		if err != nil {
			return err
		}
		for _, k := range some {
			opening, note := update.Edit(k)
			*opening = set[k].opening
			*note = set[k].note
		}
		if err := m.state.Commit(update, head, nil); err != nil {
			return err
		}
	}
	return nil
}
