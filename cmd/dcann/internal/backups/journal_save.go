package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// This file stores the next piece of a gate's journal.

// wholeEvery bounds the pieces that a run lists at a gate that makes no nightly backup, such as the second gate on a store.
const wholeEvery = 26 * time.Hour

// JournalSource is a gate's journal.
type JournalSource struct {
	File *os.File

	// Origin has only the journal's ID if the gate does not answer. The rest is then that of the journal's last copy.
	Origin JournalOrigin

	// Whole asks for a copy that needs no earlier piece.
	Whole bool
}

// ErrUnknownJournal says that neither the gate nor an earlier copy has named a journal's timeline.
var ErrUnknownJournal = errors.New("the first copy of a journal needs its running gate")

// SaveJournal stores what the destination lacks of a journal. It returns the path of the new piece, if one was needed.
func (o *Output) SaveJournal(ctx context.Context, s *cli.Session, from JournalSource) (string, error) {
	j, err := o.newJob(s, Source{})
	if err != nil {
		return "", err
	}
	defer j.store.close()

	stored, err := j.recentPieces(ctx, from.Origin)
	if err != nil {
		return "", err
	}
	next, err := j.nextPiece(from, stored)
	if err != nil {
		return "", err
	}

	// The timer of a stopped gate must not prolong its timeline, which would then overlap with that of its successor.
	if from.Origin.Timeline == "" && next.end == next.previous {
		return "", nil
	}
	return j.putPiece(ctx, next, from.File, stored)
}

// recentPieces lists a journal's last whole copy and the pieces since, so a week of files costs no more requests than a day.
func (j job) recentPieces(ctx context.Context, origin JournalOrigin) ([]piece, error) {
	wholes, err := j.store.list(ctx, wholePrefix(origin.Journal), "")
	if err != nil {
		return nil, err
	}
	now := j.session.Now()
	own := filterPieces(parsePieces(wholes), func(p piece) bool {
		return !p.time.After(now) && (origin.Timeline == "" || p.JournalOrigin == origin)
	})
	if len(own) == 0 {
		return nil, nil
	}

	base := own[len(own)-1]
	after := piece{JournalOrigin: base.JournalOrigin, time: base.time}.datedPrefix()
	files, err := j.store.list(ctx, strings.TrimSuffix(after, base.time.Format(timeLayout)), after)
	later := filterPieces(parsePieces(files), func(p piece) bool { return p.JournalOrigin == base.JournalOrigin })
	return append([]piece{base}, later...), err
}

// nextPiece continues the furthest stored piece that a restore can reach, and whose bytes the journal still has.
func (j job) nextPiece(from JournalSource, stored []piece) (piece, error) {
	next := piece{JournalOrigin: from.Origin, time: j.session.Now()} // the time is taken before the size
	if next.Timeline == "" {
		if len(stored) == 0 {
			return piece{}, ErrUnknownJournal
		}
		next.JournalOrigin = stored[0].JournalOrigin
	}

	info, err := from.File.Stat()
	if err != nil {
		return piece{}, err
	}
	next.end, err = positionAt(from.File, info.Size())
	if err != nil {
		return piece{}, fmt.Errorf("cannot read the journal: %w", err)
	}

	for _, p := range linkPieces(stored).pieces {
		further := next.previous.offset < p.end.offset && p.end.offset <= next.end.offset
		if further && p.end.isIn(from.File) {
			next.previous = p.end
		}
	}
	if len(stored) > 0 {
		j.warnOfBreak(stored[len(stored)-1], next, from.File)
	}

	next.whole = from.Whole || next.previous.offset == 0 || next.time.Sub(stored[0].time) > wholeEvery
	return next, nil
}

func (j job) warnOfBreak(last, next piece, journal *os.File) {
	switch {
	case !last.end.isIn(journal):
		j.session.Say("WARNING: %s lacks entries that %s has, so it was rolled back. A restore replays both versions",
			journal.Name(), last.Path())
	case next.previous.offset < last.end.offset:
		j.session.Say("WARNING: a piece of the journal in %s is missing or truncated. Its entries are copied again", j.dir)
	}
}

func (j job) putPiece(ctx context.Context, p piece, journal io.ReaderAt, stored []piece) (_ string, err error) {
	copyTo := func(w io.Writer) error {
		if _, err := io.CopyN(w, io.NewSectionReader(journal, p.end.offset-p.length(), p.length()), p.length()); err != nil {
			return fmt.Errorf("cannot read the journal: %w", err)
		}
		return nil
	}

	// The name has the encrypted size, and a bucket needs the name before the end.
	p.Size, err = j.write(io.Discard, copyTo)
	if err != nil {
		return "", err
	}
	name := p.newName(j.encrypted())
	if i := slices.IndexFunc(stored, func(other piece) bool { return other.Name == name }); i >= 0 {
		if stored[i].damaged {
			return "", fmt.Errorf("%s was truncated within a second: check its disk, and run the command again", stored[i].Path())
		}
		return "", nil
	}

	_, err = j.put(ctx, newFile{kind: "changes", copy: copyTo, name: func() (string, error) { return name, nil }})
	if anotherRunWasFaster := errors.Is(err, fs.ErrExist); err != nil && !anotherRunWasFaster {
		return "", err
	}
	return j.store.path(name), nil
}
