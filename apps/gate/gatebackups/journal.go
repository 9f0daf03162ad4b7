package gatebackups

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// This file compares stored change files with a live revocation journal, and links them to reconstruct each version of the
// journal.

type (
	changeFile = backups.JournalChangeFile
	position   = backups.JournalPosition
)

// comparedBytes is how many bytes before an offset go into a position's digest. The digest shows whether a journal was rewritten.
const comparedBytes = 4096

func positionAt(journal io.ReaderAt, offset int64) (position, error) {
	tail := make([]byte, min(offset, comparedBytes))
	if _, err := journal.ReadAt(tail, offset-int64(len(tail))); err != nil {
		return position{}, err
	}

	sum := sha256.Sum256(tail)
	return position{Offset: offset, Digest: binary.BigEndian.Uint64(sum[:])}, nil
}

// isIn reports whether the journal reaches p.Offset, and whether the bytes before that offset match p.Digest.
func isIn(p position, journal io.ReaderAt) bool {
	found, err := positionAt(journal, p.Offset)
	return err == nil && found == p
}

var journalHeader = regexp.MustCompile(`^dcann-revocations \d+ (\w+)\r?\n`)

// ReadJournalIDFrom returns the random ID in the first line of a gate's journal.
func ReadJournalIDFrom(journal io.ReaderAt) (string, error) {
	start, err := io.ReadAll(io.NewSectionReader(journal, 0, 128))
	if err != nil {
		return "", err
	}

	parts := journalHeader.FindSubmatch(start)
	if parts == nil {
		return "", errors.New("this is not a gate's journal")
	}
	return string(parts[1]), nil
}

// hasEntries reports whether the journal contained more than its header line when the change file p was written.
func hasEntries(p changeFile) bool { return p.End.Offset > int64(len(emptyJournal(p.Journal))) }

func emptyJournal(id string) string { return "dcann-revocations 1 " + id + "\n" }

func byJournal(changeFiles []changeFile) map[string][]changeFile {
	groups := map[string][]changeFile{}
	for _, p := range changeFiles {
		groups[p.Journal] = append(groups[p.Journal], p)
	}
	return groups
}

// changeFileTree holds the change files that form gapless chains from the start of one journal. The tree branches wherever the
// journal was rolled back.
type changeFileTree struct {
	changeFiles []changeFile            // oldest first
	ending      map[position]changeFile // the preferred change file that ends at each position
}

func linkChangeFiles(all []changeFile) changeFileTree {
	intact := backups.FilterJournalChangeFiles(all, func(p changeFile) bool { return !p.Damaged })
	t := changeFileTree{ending: map[position]changeFile{}}
	connects := func(p changeFile) bool {
		_, found := t.ending[p.Previous]
		return p.Whole || found
	}

	byOffset := backups.FilterJournalChangeFiles(intact, func(p changeFile) bool { return p.JournalBytes() > 0 })
	slices.SortStableFunc(byOffset, func(a, b changeFile) int { return cmp.Compare(a.End.Offset, b.End.Offset) })
	for _, p := range byOffset {
		if known, found := t.ending[p.End]; connects(p) && (!found || displaces(p, known)) {
			t.ending[p.End] = p
		}
	}

	t.changeFiles = backups.FilterJournalChangeFiles(intact, connects)
	return t
}

// The function displaces chooses between two change files that end at the same position, and reports whether the newer one, p,
// wins. In a bucket, an encrypted file is preferred, because backup jobs write only encrypted files to buckets.
func displaces(p, older changeFile) bool {
	if p.IsInBucket() && p.IsEncrypted() != older.IsEncrypted() {
		return p.IsEncrypted()
	}
	return p.Whole || !older.Whole
}

// The "before" method yields, in reverse order, the change files that make up the journal up to the given position.
func (t changeFileTree) before(end position) iter.Seq[changeFile] {
	return func(yield func(changeFile) bool) {
		p, found := t.ending[end]
		for found && yield(p) && !p.Whole {
			p, found = t.ending[p.Previous]
		}
	}
}

// FindChangeFileNewerThanJournal returns the name of a change file with entries that the live journal lacks, or "" if there is
// none. It checks the files in fileNames, and the one from uptime.RollbackEvidenceFile. It skips files that are from another
// timeline or are dated in the future. It also skips files dated within a recorded run of the gate, or no later than an accepted
// loss (uptime.IsExpectedBackupTime).
func FindChangeFileNewerThanJournal(fileNames []string, journal io.ReaderAt, origin backups.JournalOrigin, uptime *lastbackup.UptimeHistory) string {
	files := append(backups.FilesFromNames(fileNames...), backups.File{Name: uptime.RollbackEvidenceFile()})
	changeFiles := backups.FilterJournalChangeFiles(backups.ParseJournalChangeFiles(files), func(p changeFile) bool {
		return p.JournalOrigin == origin && !uptime.IsExpectedBackupTime(p.Time) && !lastbackup.IsInFuture(p.Time, time.Now())
	})

	slices.Reverse(changeFiles)
	for _, p := range slices.CompactFunc(changeFiles, func(a, b changeFile) bool { return a.End == b.End }) {
		if !isIn(p.End, journal) {
			return p.Name
		}
	}
	return ""
}
