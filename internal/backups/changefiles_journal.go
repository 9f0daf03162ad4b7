package backups

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// This file names and parses the change files of a gate's revocation journal. The code is in this package because those files
// share a destination with backups, and belong to a timeline. Package gatebackups writes, reads and expires them. The server
// cannot decrypt a change file, so the file's name carries everything that a later run needs. The format is in
// apps/gate/DESIGN.md, "Copies of the journal".

// JournalPosition identifies a point in a gate's revocation journal. If a journal is rolled back and then grows again, the same
// offset gets a different digest, because entries contain random IDs and exact times.
type JournalPosition struct {
	Offset int64
	Digest uint64 // hash of the last bytes before Offset
}

// JournalOrigin identifies the revocation journal, owner and timeline that a JournalChangeFile belongs to.
type JournalOrigin struct {
	Journal  string `json:"journal"`  // the random ID in the journal's first line
	Owner    string `json:"owner"`    // the gate's series name; see OrganisationSeriesName
	Timeline string `json:"timeline"` // a lastbackup.Timeline's ID
}

// JournalChangeFile is a stored byte range of a gate's revocation journal, with the metadata parsed from its name. An empty range
// records that the journal had not grown.
type JournalChangeFile struct {
	File
	JournalOrigin
	Time     time.Time       // the journal is backed up to this time
	Whole    bool            // true if the file starts at the journal's first byte, and not at Previous
	Previous JournalPosition // the end of the previous change file; zero if there is none
	End      JournalPosition
	// Damaged is true if the file's size differs from the size in its name, or if its content failed a check.
	Damaged bool
}

// journalChangeName matches the name of a JournalChangeFile. These names sort before a gate's backups. They do not match
// journal-*, the pattern that scripts use to find unencrypted copies of the journal.
var journalChangeName = regexp.MustCompile(`^changes-journal-(\w+)-(whole|piece)-(.+)-(\d{8}T\d{6}Z)-(` + lastbackup.TimelineIDPattern +
	`)-([0-9a-f-]+)\.journal(?:\.age)?$`)

const extentLayout = "%d-%x-%d-%x-%d"

// IsJournalChangeFile reports whether fileName has the form of a journal change file's name.
func IsJournalChangeFile(fileName string) bool { return journalChangeName.MatchString(fileName) }

// CompareJournalChangeFiles orders journal change files by time, and then by end offset.
func CompareJournalChangeFiles(a, b JournalChangeFile) int {
	return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.End.Offset, b.End.Offset))
}

// ParseJournalChangeFiles recognises journal change files by their names, and returns them oldest first.
func ParseJournalChangeFiles(files []File) (changes []JournalChangeFile) {
	for _, f := range files {
		parts := journalChangeName.FindStringSubmatch(f.Name)
		if parts == nil {
			continue
		}
		made, err := time.Parse(timeLayout, parts[4])
		if err != nil {
			continue
		}

		p := JournalChangeFile{File: f, Time: made, Whole: parts[2] == "whole"}
		p.JournalOrigin = JournalOrigin{Journal: parts[1], Owner: parts[3], Timeline: parts[5]}
		var written int64
		_, err = fmt.Sscanf(parts[6], extentLayout, &p.Previous.Offset, &p.Previous.Digest, &p.End.Offset, &p.End.Digest, &written)
		if err != nil || p.Previous.Offset < 0 || p.End.Offset < p.Previous.Offset {
			continue
		}

		p.Damaged = f.Size != written
		changes = append(changes, p)
	}

	slices.SortStableFunc(changes, CompareJournalChangeFiles)
	return changes
}

// FilterJournalChangeFiles returns a new slice with the files for which the "keep" function returns true.
func FilterJournalChangeFiles(changes []JournalChangeFile, keep func(JournalChangeFile) bool) []JournalChangeFile {
	return slices.DeleteFunc(slices.Clone(changes), func(p JournalChangeFile) bool { return !keep(p) })
}

// NewestFilePerJournalBranch returns the last change file on each branch of a journal. A new branch begins when the journal is
// rolled back. An old branch still matters, because if the database was rolled back too, later backups lack that branch's
// entries.
func NewestFilePerJournalBranch(changes []JournalChangeFile) (newest []JournalChangeFile) {
	covered := map[JournalPosition]bool{}
	for _, p := range changes {
		if p.End != p.Previous {
			covered[p.Previous] = true
		}
	}

	for _, p := range slices.Backward(changes) {
		if len(newest) == 0 || !covered[p.End] {
			newest = append(newest, p)
			covered[p.End] = true
		}
	}
	return newest
}

// FullJournalCopyPrefix returns the name prefix of the change files that hold a whole copy of the given journal.
func FullJournalCopyPrefix(journalID string) string {
	return "changes-journal-" + journalID + "-whole-"
}

// NamePrefixWithoutTime returns the part of the file's name that precedes the time.
func (p JournalChangeFile) NamePrefixWithoutTime() string {
	if p.Whole {
		return FullJournalCopyPrefix(p.Journal) + p.Owner + "-"
	}
	return "changes-journal-" + p.Journal + "-piece-" + p.Owner + "-"
}

// NamePrefixWithTime returns the file's name up to and including the time.
func (p JournalChangeFile) NamePrefixWithTime() string {
	return p.NamePrefixWithoutTime() + p.Time.UTC().Format(timeLayout)
}

// StorageName returns the name under which to store the file.
func (p JournalChangeFile) StorageName(encrypted bool) string {
	extent := fmt.Sprintf(extentLayout, p.Previous.Offset, p.Previous.Digest, p.End.Offset, p.End.Digest, p.Size)
	name := p.NamePrefixWithTime() + "-" + p.Timeline + "-" + extent + ".journal"
	if encrypted {
		name += ".age"
	}
	return name
}

// JournalBytes returns the number of journal bytes in the file.
func (p JournalChangeFile) JournalBytes() int64 {
	if p.Whole {
		return p.End.Offset
	}
	return p.End.Offset - p.Previous.Offset
}

// NewestFilePerJournalAndTimeline returns the newest change file of each journal and timeline.
func NewestFilePerJournalAndTimeline(changes []JournalChangeFile) []JournalChangeFile {
	last := map[JournalOrigin]JournalChangeFile{}
	for _, p := range changes {
		last[p.JournalOrigin] = p
	}
	return slices.SortedFunc(maps.Values(last), CompareJournalChangeFiles)
}

// journalName matches the names of the plain journal copies that releases up to 0.19.0 wrote.
var journalName = regexp.MustCompile(`^journal-\d{8}T\d{6}Z$`)

// UnencryptedJournalCopies returns the unencrypted journal copies (journal-TIME) that releases up to 0.19.0 wrote.
func (c Catalog) UnencryptedJournalCopies() []File {
	return slices.DeleteFunc(slices.Clone(c.files), func(f File) bool { return !journalName.MatchString(f.Name) || f.special })
}

// JournalTimelines returns the timelines in one provider's catalog, sorted by the time of their first file. Unlike Timelines, it
// includes timelines whose only files are journal change files.
func (c Catalog) JournalTimelines() []Timeline {
	all := c.Timelines()
	withBackups := len(all)
	for _, p := range c.JournalChanges {
		i := slices.IndexFunc(all, func(t Timeline) bool { return t.ID == p.Timeline })
		if i < 0 {
			i = len(all)
			all = append(all, Timeline{ID: p.Timeline, Owner: p.Owner + ", no backup", First: p.Time})
		}
		if i >= withBackups {
			all[i].addFile(p.File, p.Time)
		}
	}

	slices.SortStableFunc(all, func(a, b Timeline) int { return a.First.Compare(b.First) })
	return all
}
