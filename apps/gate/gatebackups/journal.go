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

// This file compares stored change files with a live revocation journal, and links them into the journal's versions.

type (
	piece    = backups.Piece
	position = backups.Position
)

// comparedBytes is how many bytes before an offset are hashed to detect that a journal was rewritten.
const comparedBytes = 4096

func positionAt(journal io.ReaderAt, offset int64) (position, error) {
	tail := make([]byte, min(offset, comparedBytes))
	if _, err := journal.ReadAt(tail, offset-int64(len(tail))); err != nil {
		return position{}, err
	}

	sum := sha256.Sum256(tail)
	return position{Offset: offset, Digest: binary.BigEndian.Uint64(sum[:])}, nil
}

// isIn reports whether the journal contains the position p, that is, has p's digest at p's offset.
func isIn(p position, journal io.ReaderAt) bool {
	found, err := positionAt(journal, p.Offset)
	return err == nil && found == p
}

var journalHeader = regexp.MustCompile(`^dcann-revocations \d+ (\w+)\r?\n`)

// JournalID returns the random ID in the first line of a gate's journal.
func JournalID(journal io.ReaderAt) (string, error) {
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
func hasEntries(p piece) bool { return p.End.Offset > int64(len(emptyJournal(p.Journal))) }

func emptyJournal(id string) string { return "dcann-revocations 1 " + id + "\n" }

func byJournal(changeFiles []piece) map[string][]piece {
	groups := map[string][]piece{}
	for _, p := range changeFiles {
		groups[p.Journal] = append(groups[p.Journal], p)
	}
	return groups
}

// changeFileTree holds the change files of one journal that are linked without a gap to its first byte. It branches where the
// journal was rolled back.
type pieceTree struct {
	pieces []piece            // oldest first
	ending map[position]piece // the preferred change file that ends at each position
}

func linkPieces(all []piece) pieceTree {
	intact := backups.FilterPieces(all, func(p piece) bool { return !p.Damaged })
	t := pieceTree{ending: map[position]piece{}}
	connects := func(p piece) bool {
		_, found := t.ending[p.Previous]
		return p.Whole || found
	}

	byOffset := backups.FilterPieces(intact, func(p piece) bool { return p.Length() > 0 })
	slices.SortStableFunc(byOffset, func(a, b piece) int { return cmp.Compare(a.End.Offset, b.End.Offset) })
	for _, p := range byOffset {
		if known, found := t.ending[p.End]; connects(p) && (!found || displaces(p, known)) {
			t.ending[p.End] = p
		}
	}

	t.pieces = backups.FilterPieces(intact, connects)
	return t
}

// displaces reports whether p is preferred to an older change file that ends at the same position. In a bucket, an encrypted file
// wins, because no backup job writes an unencrypted one there.
func displaces(p, older piece) bool {
	if p.IsInBucket() && p.IsEncrypted() != older.IsEncrypted() {
		return p.IsEncrypted()
	}
	return p.Whole || !older.Whole
}

// before yields the change files that make up the journal up to end, in reverse order.
func (t pieceTree) before(end position) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		p, found := t.ending[end]
		for found && yield(p) && !p.Whole {
			p, found = t.ending[p.Previous]
		}
	}
}

// ChangeFileAheadOf returns the name of a change file that has entries which the live journal lacks, or "". The candidates are
// names and runs.Lacked. It ignores files of other timelines, files dated in the future, and files for which runs.Excuses is
// true.
func LaterPiece(names []string, journal io.ReaderAt, origin backups.JournalOrigin, runs *lastbackup.Runs) string {
	files := append(backups.FilesNamed(names...), backups.File{Name: runs.Lacked()})
	changeFiles := backups.FilterPieces(backups.ParsePieces(files), func(p piece) bool {
		return p.JournalOrigin == origin && !runs.Excuses(p.Time) && !lastbackup.InFuture(p.Time, time.Now())
	})

	slices.Reverse(changeFiles)
	for _, p := range slices.CompactFunc(changeFiles, func(a, b piece) bool { return a.End == b.End }) {
		if !isIn(p.End, journal) {
			return p.Name
		}
	}
	return ""
}
