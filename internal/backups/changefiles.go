package backups

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// This file names and lists a registry's change files. The server cannot decrypt the files, so their names carry everything that
// a later backup job needs. Files are ordered by Raft index, never by the clock.

// Range is the range of Raft entries in a change file.
type Range struct {
	After uint64 // the index just before the range's first entry
	Last  uint64 // the index of the last entry; equal to After if the range is empty
	Term  uint64 // the term of the entry at Last
}

// ChangeFile is a registry's change file (incremental backup), with the metadata parsed from its name.
type ChangeFile struct {
	File
	Range
	Time     time.Time
	Timeline string // a lastbackup.Timeline's ID
	Series   string // identifies the node, as in Backup.Series
}

// changesName matches the name of a change file. These names sort before the names of a registry's backups, so the last file in a
// sorted listing is a full backup, not a change file.
var changesName = regexp.MustCompile(`^changes-(.+)-(\d{8}T\d{6}Z)-(` + lastbackup.TimelineIDPattern + `)-(\d+-\d+-\d+)\.changes(?:\.age)?$`)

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

// readChanges lists the series' change files in one timeline, omitting those dated before the given time.
func (s series) readChanges(ctx context.Context, timeline string, since time.Time) ([]ChangeFile, error) {
	files, err := s.store.list(ctx, s.changesPrefix(), s.changesPrefix()+since.UTC().Format(timeLayout))
	return slices.DeleteFunc(parseChanges(files), func(f ChangeFile) bool { return f.Series != s.name || f.Timeline != timeline }), err
}

// parseChanges recognises a registry's change files by their names, and returns them sorted by range.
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

// PlanChangeFileReplay plans how to replay change files, from a state at the given Raft index up to the first gap. Each step lists the
// alternative files that can extend the state at that point. The next step assumes that the first alternative is used.
// Alternatives are sorted by lowest cost, and then by highest last index. The "changes" argument must be sorted by range.
func PlanChangeFileReplay(raftIndex uint64, changes []ChangeFile, cost func(ChangeFile) int) (steps [][]ChangeFile) {
	var choices []ChangeFile
	for {
		for len(changes) > 0 && changes[0].After <= raftIndex {
			choices = append(choices, changes[0])
			changes = changes[1:]
		}
		choices = slices.DeleteFunc(choices, func(f ChangeFile) bool { return f.Last <= raftIndex })
		if len(choices) == 0 {
			return steps
		}

		slices.SortStableFunc(choices, func(a, b ChangeFile) int {
			return cmp.Or(cmp.Compare(cost(a), cost(b)), cmp.Compare(b.Last, a.Last))
		})
		steps = append(steps, slices.Clone(choices))
		raftIndex = choices[0].Last
	}
}

// follow returns the change files that a restore from the given Raft index replays if none of them fails. It prefers encrypted
// files.
func follow(index uint64, changes []ChangeFile) (following []ChangeFile) {
	plainLast := func(f ChangeFile) int {
		if f.IsEncrypted() {
			return 0
		}
		return 1
	}

	for _, step := range PlanChangeFileReplay(index, changes, plainLast) {
		following = append(following, step[0])
	}
	return following
}
