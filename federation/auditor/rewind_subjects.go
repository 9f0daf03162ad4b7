package auditor

// This file undoes the leaves that a restore has lost, in a copy of the former log's state.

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

// Recomputing a subject needs about 200 bytes of memory, so removeLost works in passes. Each pass handles 1/passShare of all
// subjects, but at least minPassSubjects.
const passShare = 32

// minPassSubjects is a variable so that a test can make a small log need several passes.
var minPassSubjects int64 = 1 << 18

// removeLost rewinds the state to the shared prefix, which the "log" argument describes. It finds the subjects of the lost
// leaves, and recomputes those subjects from the shared leaves. If the subjects are numerous, removeLost splits them into groups,
// and makes one pass over the leaves for each group.
func (m *mirror) removeLost(ctx context.Context, formerLeaves *os.File, log merkle.Log) error {
	former := m.state.LogPosition()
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

	update, err := m.state.BeginUpdate(nil)
	if err != nil {
		return err
	}
	return m.state.CommitUpdate(update, auditstore.LogPosition{Position: at, LogRoot: log.Root()}, nil)
}

// subjectSet holds the map entries (merkle.Opening) and audit states of some subjects in memory. It implements audit.Subjects.
type subjectSet map[merkle.Key]*subject

type subject struct {
	opening merkle.Opening
	note    audit.SubjectState
}

func (set subjectSet) Edit(k merkle.Key) (*merkle.Opening, *audit.SubjectState) {
	s := set[k]
	return &s.opening, &s.note
}

// lostSubjects returns the subjects of the lost leaves, which are the former log's leaves after the shared prefix. The result
// includes only the subjects that the callback selects, each in its initial, empty state.
func lostSubjects(formerLeaves *os.File, shared merkle.Log, former auditstore.LogPosition, wanted func(merkle.Key) bool) (subjectSet, error) {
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

// recompute replays the given number of leaves from the start of the log, and returns the resulting audit position. It applies
// only the leaves whose subject is in the set.
func (m *mirror) recompute(ctx context.Context, set subjectSet, size int64) (audit.Position, error) {
	country, _ := proof.SplitOrigin(m.target.Origin)
	set[merkle.PolicyKey(string(country))] = new(subject) // always replay the policy's leaves, which audit.Position must list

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

// storeSubjects writes the given subjects to the state, without changing the state's head. A subject that has no leaves left is
// deleted.
func (m *mirror) storeSubjects(set subjectSet, head auditstore.LogPosition) error {
	keys := slices.SortedFunc(maps.Keys(set), func(a, b merkle.Key) int { return slices.Compare(a[:], b[:]) })
	for some := range slices.Chunk(keys, stepLeaves) {
		update, err := m.state.BeginUpdate(some)
		if err != nil {
			return err
		}
		for _, k := range some {
			opening, note := update.Edit(k)
			*opening = set[k].opening
			*note = set[k].note
		}
		if err := m.state.CommitUpdate(update, head, nil); err != nil {
			return err
		}
	}
	return nil
}
