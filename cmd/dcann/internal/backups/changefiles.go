package backups

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// This file names, lists and expires a registry's change files. A name has all that a later run needs, because the server
// cannot decrypt the file. Raft indexes order the files, so no clock decides what follows what.

// Range says which Raft entries a change file has.
type Range struct {
	After uint64 // the index before its first entry
	Last  uint64 // the index of its last entry, or After if it has none
	Term  uint64 // at Last
}

// ChangeFile is a change file, as its name describes it.
type ChangeFile struct {
	Range
	Path    string
	Time    time.Time
	History string // a lastbackup.History's ID

	series string
}

// changesName sorts before the names of a registry's backups, so the last name in a directory is still that of a backup.
var changesName = regexp.MustCompile(`^changes-(.+)-(\d{8}T\d{6}Z)-(` + lastbackup.IDPattern + `)-(\d+-\d+-\d+)\.changes(?:\.age)?$`)

const rangeLayout = "%d-%d-%d"

// changesPath returns the path of a new change file.
func (s series) changesPath(now time.Time, history string, r Range, encrypted bool) string {
	name := fmt.Sprintf("changes-%s-%s-%s-"+rangeLayout+".changes", s.name, now.UTC().Format(timeLayout), history, r.After, r.Last, r.Term)
	if encrypted {
		name += ".age"
	}
	return filepath.Join(s.dir, name)
}

// ListChanges returns the change files in some directories, in the order of their ranges.
func ListChanges(dirs ...string) (files []ChangeFile, _ error) {
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, fmt.Errorf("cannot list the change files: %w", err)
		}

		for _, entry := range entries {
			if f, ok := parseChangesName(dir, entry.Name()); ok && !entry.IsDir() {
				files = append(files, f)
			}
		}
	}

	slices.SortFunc(files, func(a, b ChangeFile) int {
		return cmp.Or(cmp.Compare(a.After, b.After), cmp.Compare(a.Last, b.Last), cmp.Compare(a.Path, b.Path))
	})
	return files, nil
}

func parseChangesName(dir, name string) (ChangeFile, bool) {
	parts := changesName.FindStringSubmatch(name)
	if parts == nil {
		return ChangeFile{}, false
	}
	made, err := time.Parse(timeLayout, parts[2])
	if err != nil {
		return ChangeFile{}, false
	}

	f := ChangeFile{Path: filepath.Join(dir, name), series: parts[1], Time: made, History: parts[3]}
	_, err = fmt.Sscanf(parts[4], rangeLayout, &f.After, &f.Last, &f.Term)
	return f, err == nil
}

// chain is the backups and the change files that one node has made of one history.
type chain struct {
	series  series
	bases   []base // in the order of their indexes
	changes []ChangeFile
}

// base is a backup that change files can follow.
type base struct {
	index uint64
	extra bool
}

func readChain(dir, name, history string) (c chain, err error) {
	// The change files are listed first. A backup is stored before them, so none is seen without its backup.
	all, err := ListChanges(dir)
	if err != nil {
		return c, err
	}
	c.series, err = readSeries(dir, name)
	if err != nil {
		return c, err
	}

	c.changes = slices.DeleteFunc(all, func(f ChangeFile) bool { return f.series != c.series.name || f.History != history })
	for _, f := range c.series.files {
		index, err := strconv.ParseUint(f.point, 10, 64)
		if err == nil && f.history == history {
			c.bases = append(c.bases, base{index, f.condition == Extra})
		}
	}
	slices.SortStableFunc(c.bases, func(a, b base) int { return cmp.Compare(a.index, b.index) })
	return c, nil
}

// end returns the range of the change file that reaches furthest, or the zero Range.
func (c chain) end() (end Range) {
	for _, f := range c.changes {
		if f.Last >= end.Last {
			end = f.Range
		}
	}
	return end
}

// starts returns the ranges that the next file can follow, the best first. The last change file comes before a later backup,
// so that the older backups lead to the present too. Without any backup, change files are of no use.
func (c chain) starts() (starts []Range) {
	if len(c.bases) == 0 {
		return nil
	}

	// Files beyond a gap do not count: no restore gets to them.
	reach := Range{Last: c.bases[len(c.bases)-1].index}
	for _, f := range c.changes {
		if f.After <= reach.Last && reach.Last <= f.Last {
			reach = f.Range
		}
	}

	if end := c.end(); 0 < end.Last && end.Last < reach.Last {
		starts = append(starts, end)
	}
	return append(starts, reach)
}

// extras counts the extra backups since the last regular one.
func (c chain) extras() (count int) {
	for _, b := range slices.Backward(c.bases) {
		if !b.extra {
			break
		}
		count++
	}
	return count
}

// expired returns the paths of the change files that end before the oldest backup.
func (c chain) expired() (paths []string) {
	for _, f := range c.changes {
		if len(c.bases) > 0 && f.Last < c.bases[0].index {
			paths = append(paths, f.Path)
		}
	}
	return paths
}
