package backups

import (
	"maps"
	"os"
	"path"
	"slices"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// This file chooses the stored journals that a gate's restore replays.

// StoredJournals are the pieces that a restore may use. The zero value has none.
type StoredJournals struct {
	pieces []piece
	since  time.Time // the backup has all entries from before this time
}

// IsPiece reports whether a path or URL names a piece of a journal.
func IsPiece(location string) bool { return pieceName.MatchString(path.Base(location)) }

// AddNamed adds the piece at a location in c, and all others of its journal and timeline.
func (js *StoredJournals) AddNamed(c Catalog, location string) error {
	i := slices.IndexFunc(c.pieces, func(p piece) bool { return p.Name == path.Base(location) })
	if i < 0 {
		return cli.Usagef("--replay: %s has no file %s: dcann backup list shows what it has", c, path.Base(location))
	}

	origin := c.pieces[i].JournalOrigin
	js.pieces = append(js.pieces, filterPieces(c.pieces, func(p piece) bool { return p.JournalOrigin == origin })...)
	slices.SortStableFunc(js.pieces, comparePieces)
	return nil
}

// Journals returns the journals for a backup of the plan: those of its timeline, and those of the timelines that followed it. A
// gate that was restored or rolled back has revocations in a new timeline long before it has a backup there.
func (ch *Choice) Journals(s *cli.Session, c Catalog, plan Plan, b Backup) (StoredJournals, error) {
	c.warnOfPlainCopies(s)
	c = c.Of(plan.Timeline.Owner)
	all := c.withJournalTimelines()

	taken := map[string]bool{plan.Timeline.ID: true}
	end := plan.Timeline.Last
	for _, t := range all {
		pieces := filterPieces(c.pieces, func(p piece) bool { return p.Timeline == t.ID })
		hasBackup := slices.ContainsFunc(c.Backups, func(b Backup) bool { return b.Timeline == t.ID })
		follows := !t.First.Before(end)

		switch {
		case taken[t.ID], len(pieces) == 0, t.Last.Before(b.Time):
		case ch.Timeline != "":
			for _, p := range lastPieces(pieces) {
				s.Say("WARNING: a journal of the timeline %s is left out. If that gate served your customers, add --replay %s",
					t, p.Path())
			}
		case follows:
			s.Say("WARNING: the journals of the later timeline %s are replayed too. If that was a drill, give --timeline %s",
				t, plan.Timeline.ID)
			taken[t.ID] = true
			end = t.Last
		case t.hasData || !hasBackup:
			return StoredJournals{}, Ambiguous(SideBySide, all)
		}
	}

	return StoredJournals{since: b.Time, pieces: filterPieces(c.pieces, func(p piece) bool { return taken[p.Timeline] })}, nil
}

// withJournalTimelines returns the timelines of one provider in the order of their first files, also those without a backup.
func (c Catalog) withJournalTimelines() []Timeline {
	all := c.Timelines()
	withBackups := len(all)
	for _, p := range c.pieces {
		i := slices.IndexFunc(all, func(t Timeline) bool { return t.ID == p.Timeline })
		if i < 0 {
			all = append(all, Timeline{ID: p.Timeline, Owner: p.Owner + ", no backup", First: p.time, Last: p.time, Files: 1})
		} else if i >= withBackups {
			all[i].Last = p.time
			all[i].Files++
		}
	}

	slices.SortStableFunc(all, func(a, b Timeline) int { return a.First.Compare(b.First) })
	return all
}

// lastPieces returns the newest piece of each journal and timeline.
func lastPieces(pieces []piece) []piece {
	last := map[JournalOrigin]piece{}
	for _, p := range pieces {
		last[p.JournalOrigin] = p
	}
	return slices.SortedFunc(maps.Values(last), comparePieces)
}

// warnOfPlainCopies names the plain copies of journals that have no pieces, as those of 0.14.0. A restore does not pick them,
// because they do not say whose they are.
func (c Catalog) warnOfPlainCopies(s *cli.Session) {
	stored := byJournal(c.pieces)
	for _, f := range c.files {
		if !journalName.MatchString(f.Name) || f.special {
			continue
		}

		if id, err := ReadJournalID(f.Path()); err != nil || stored[id] == nil {
			s.Say("WARNING: the restore does not pick the plain copy %s, which last grew at %s. If it is your gate's journal, "+
				"and you accept the loss of later revocations, name it with --replay", f.Path(), f.Modified.Format(time.RFC3339))
		}
	}
}

// ReadJournalID is JournalID for the file at a path.
func ReadJournalID(path string) (string, error) {
	journal, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer journal.Close()
	return JournalID(journal)
}
