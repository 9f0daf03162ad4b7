package backups

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// This file names and lists a registry's change files. A name has all that a later run needs, because the server
// cannot decrypt the file. Raft indexes order the files, so no clock decides what follows what.

// Range says which Raft entries a change file has.
type Range struct {
	After uint64 // the index before its first entry
	Last  uint64 // the index of its last entry, or After if it has none
	Term  uint64 // at Last
}

// ChangeFile is a change file, as its name describes it.
type ChangeFile struct {
	File
	Range
	Time     time.Time
	Timeline string // a lastbackup.Timeline's ID
	Series   string // as in its node's backups
}

// changesName sorts before the names of a registry's backups, so the last name in a directory is still that of a backup.
var changesName = regexp.MustCompile(`^changes-(.+)-(\d{8}T\d{6}Z)-(` + lastbackup.IDPattern + `)-(\d+-\d+-\d+)\.changes(?:\.age)?$`)

const rangeLayout = "%d-%d-%d"

func (s series) changesPrefix() string { return "changes-" + s.name + "-" }

// changesName returns the name of a new change file.
func (s series) changesName(now time.Time, timeline string, r Range, encrypted bool) string {
	name := s.changesPrefix() + now.UTC().Format(timeLayout)
	name += fmt.Sprintf("-%s-"+rangeLayout+".changes", timeline, r.After, r.Last, r.Term)
	if encrypted {
		name += ".age"
	}
	return name
}

// readChanges lists the series' change files of one timeline that are dated since some time.
func (s series) readChanges(ctx context.Context, timeline string, since time.Time) ([]ChangeFile, error) {
	files, err := s.store.list(ctx, s.changesPrefix(), s.changesPrefix()+since.UTC().Format(timeLayout))
	return slices.DeleteFunc(parseChanges(files), func(f ChangeFile) bool { return f.Series != s.name || f.Timeline != timeline }), err
}

// parseChanges returns the change files among some files, in the order of their ranges.
func parseChanges(files []File) (changes []ChangeFile) {
	for _, f := range files {
		parts := changesName.FindStringSubmatch(f.Name)
		if parts == nil {
			continue
		}
		made, err := time.Parse(timeLayout, parts[2])
		if err != nil {
			continue
		}

		c := ChangeFile{File: f, Series: parts[1], Time: made, Timeline: parts[3]}
		if _, err := fmt.Sscanf(parts[4], rangeLayout, &c.After, &c.Last, &c.Term); err == nil {
			changes = append(changes, c)
		}
	}

	slices.SortStableFunc(changes, func(a, b ChangeFile) int {
		return cmp.Or(cmp.Compare(a.After, b.After), cmp.Compare(a.Last, b.Last))
	})
	return changes
}

// Steps returns a way from a state with this Raft index to the first gap. Each step has the files that add entries to the state
// before it, and the way takes the first of them. That is the one with the lowest cost, or else the one that reaches furthest.
// changes must be in the order of their ranges.
func Steps(index uint64, changes []ChangeFile, cost func(ChangeFile) int) (steps [][]ChangeFile) {
	var choices []ChangeFile
	for {
		for len(changes) > 0 && changes[0].After <= index {
			choices = append(choices, changes[0])
			changes = changes[1:]
		}
		choices = slices.DeleteFunc(choices, func(f ChangeFile) bool { return f.Last <= index })
		if len(choices) == 0 {
			return steps
		}

		slices.SortStableFunc(choices, func(a, b ChangeFile) int {
			return cmp.Or(cmp.Compare(cost(a), cost(b)), cmp.Compare(b.Last, a.Last))
		})
		steps = append(steps, slices.Clone(choices))
		index = choices[0].Last
	}
}

// follow returns the change files of the way that a restore tries first.
func follow(index uint64, changes []ChangeFile) (following []ChangeFile) {
	plainLast := func(f ChangeFile) int {
		if f.IsEncrypted() {
			return 0
		}
		return 1
	}

	for _, step := range Steps(index, changes, plainLast) {
		following = append(following, step[0])
	}
	return following
}
