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

// This file names the pieces in which a gate's revocation journal is stored, because they share a destination with backups, and
// count towards a timeline. Package gatebackups writes, reads and expires them. The server cannot decrypt a piece, so its name
// carries everything that a later run needs. The format is in apps/gate/DESIGN.md, "Copies of the journal".

// Position identifies a point in a journal. Entries contain random IDs and exact times, so a journal that was rolled back
// and has grown again has a different digest at the same offset.
type Position struct {
	Offset int64
	Digest uint64 // of the last bytes before Offset
}

// JournalOrigin identifies the journal, owner and timeline that a piece belongs to.
type JournalOrigin struct {
	Journal  string `json:"journal"`  // the random ID in the journal's first line
	Owner    string `json:"owner"`    // see SeriesOf
	Timeline string `json:"timeline"` // a lastbackup.Timeline's ID
}

// Piece is a stored part of a journal, as described by its name. An empty piece records that the journal had not grown.
type Piece struct {
	File
	JournalOrigin
	Time     time.Time // the journal had nothing after End at this time
	Whole    bool      // it starts at the journal's first byte instead of at Previous
	Previous Position  // the end of the piece that it continues; zero if there is none
	End      Position
	Damaged  bool // its size differs from the size in its name, or its content failed a check
}

// pieceName matches the name of a piece. These names sort before a gate's backups. They do not match journal-*, the pattern
// that scripts use to find the plain copies.
var pieceName = regexp.MustCompile(`^changes-journal-(\w+)-(whole|piece)-(.+)-(\d{8}T\d{6}Z)-(` + lastbackup.IDPattern +
	`)-([0-9a-f-]+)\.journal(?:\.age)?$`)

const extentLayout = "%d-%x-%d-%x-%d"

// IsPiece reports whether a name looks like that of a piece.
func IsPiece(name string) bool { return pieceName.MatchString(name) }

// ComparePieces orders pieces, the oldest first.
func ComparePieces(a, b Piece) int {
	return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.End.Offset, b.End.Offset))
}

// ParsePieces returns the pieces among some files, the oldest first.
func ParsePieces(files []File) (pieces []Piece) {
	for _, f := range files {
		parts := pieceName.FindStringSubmatch(f.Name)
		if parts == nil {
			continue
		}
		made, err := time.Parse(timeLayout, parts[4])
		if err != nil {
			continue
		}

		p := Piece{File: f, Time: made, Whole: parts[2] == "whole"}
		p.JournalOrigin = JournalOrigin{Journal: parts[1], Owner: parts[3], Timeline: parts[5]}
		var written int64
		_, err = fmt.Sscanf(parts[6], extentLayout, &p.Previous.Offset, &p.Previous.Digest, &p.End.Offset, &p.End.Digest, &written)
		if err != nil || p.Previous.Offset < 0 || p.End.Offset < p.Previous.Offset {
			continue
		}

		p.Damaged = f.Size != written
		pieces = append(pieces, p)
	}

	slices.SortStableFunc(pieces, ComparePieces)
	return pieces
}

// FilterPieces returns the pieces that keep accepts, in a new slice.
func FilterPieces(pieces []Piece, keep func(Piece) bool) []Piece {
	return slices.DeleteFunc(slices.Clone(pieces), func(p Piece) bool { return !keep(p) })
}

// TipsOf returns a journal's newest piece, and the last piece of every other branch. Old branches count too: if the database
// was rolled back with the journal, later backups also lack that branch's entries.
func TipsOf(pieces []Piece) (tips []Piece) {
	covered := map[Position]bool{}
	for _, p := range pieces {
		if p.End != p.Previous {
			covered[p.Previous] = true
		}
	}

	for _, p := range slices.Backward(pieces) {
		if len(tips) == 0 || !covered[p.End] {
			tips = append(tips, p)
			covered[p.End] = true
		}
	}
	return tips
}

// WholePrefix returns the start of the names of a journal's whole copies.
func WholePrefix(journal string) string { return "changes-journal-" + journal + "-whole-" }

// Prefix returns the piece's name before its time.
func (p Piece) Prefix() string {
	if p.Whole {
		return WholePrefix(p.Journal) + p.Owner + "-"
	}
	return "changes-journal-" + p.Journal + "-piece-" + p.Owner + "-"
}

// DatedPrefix returns the piece's name up to the end of its time.
func (p Piece) DatedPrefix() string { return p.Prefix() + p.Time.UTC().Format(timeLayout) }

// NewName returns the name under which to store the piece.
func (p Piece) NewName(encrypted bool) string {
	extent := fmt.Sprintf(extentLayout, p.Previous.Offset, p.Previous.Digest, p.End.Offset, p.End.Digest, p.Size)
	name := p.DatedPrefix() + "-" + p.Timeline + "-" + extent + ".journal"
	if encrypted {
		name += ".age"
	}
	return name
}

// Length returns how many of the journal's bytes the piece has.
func (p Piece) Length() int64 {
	if p.Whole {
		return p.End.Offset
	}
	return p.End.Offset - p.Previous.Offset
}

// LastPieces returns the newest piece of each journal and timeline.
func LastPieces(pieces []Piece) []Piece {
	last := map[JournalOrigin]Piece{}
	for _, p := range pieces {
		last[p.JournalOrigin] = p
	}
	return slices.SortedFunc(maps.Values(last), ComparePieces)
}

// journalName matches the plain copies that releases up to 0.19.0 wrote.
var journalName = regexp.MustCompile(`^journal-\d{8}T\d{6}Z$`)

// PlainJournals returns those copies.
func (c Catalog) PlainJournals() []File {
	return slices.DeleteFunc(slices.Clone(c.files), func(f File) bool { return !journalName.MatchString(f.Name) || f.special })
}

// JournalTimelines returns one provider's timelines, including those that have only journal pieces, sorted by their
// first files.
func (c Catalog) JournalTimelines() []Timeline {
	all := c.Timelines()
	withBackups := len(all)
	for _, p := range c.Pieces {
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
