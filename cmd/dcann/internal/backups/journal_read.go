package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// This file puts journals together from their pieces.

// JournalCopy is what the destination has of one journal.
type JournalCopy struct {
	ID   string    `json:"id"`
	Time time.Time `json:"time,omitzero"` // it has all entries from before this time; zero if no piece is usable

	branches [][]piece // each from the journal's first byte
	cutOff   *piece    // the newest piece, if it lies beyond a gap
}

// Copies returns the journals that have entries which the live files lack. It goes by the names of the pieces.
func (js StoredJournals) Copies(live []*os.File, now time.Time) (copies []JournalCopy) {
	groups := byJournal(js.pieces)
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		isLive := func(p piece) bool {
			return slices.ContainsFunc(live, func(f *os.File) bool {
				liveID, err := JournalID(f)
				return err == nil && liveID == id && p.end.isIn(f)
			})
		}

		c := JournalCopy{ID: id}
		tree := linkPieces(groups[id])
		for _, p := range tree.pieces {
			if !lastbackup.InFuture(p.time, now) {
				c.Time = p.time
			}
		}
		for _, tip := range slices.DeleteFunc(tree.tips(js.since), isLive) {
			branch := slices.Collect(tree.before(tip.end))
			slices.Reverse(branch)
			c.branches = append(c.branches, branch)
		}

		newest := groups[id][len(groups[id])-1]
		if _, reached := tree.ending[newest.end]; !reached && !isLive(newest) {
			c.cutOff = &newest
		}
		if len(c.branches) > 0 || c.cutOff != nil {
			copies = append(copies, c)
		}
	}
	return copies
}

// SayWarnings warns of a gap, and of pieces that the bucket has only as old versions.
func (c JournalCopy) SayWarnings(s *cli.Session) {
	if c.cutOff != nil {
		s.Say("WARNING: a piece of the journal %s is missing or damaged, so its copy lacks entries from before %s: "+
			"look for another copy of the backups", c.ID, c.cutOff.time.Format(time.RFC3339))
	}
	warnOfOldVersions(s, filesOf(slices.Concat(c.branches...)))
}

func filesOf(pieces []piece) (files []File) {
	for _, p := range pieces {
		files = append(files, p.File)
	}
	return files
}

// Verify reads the pieces that Copies needs, and sets damaged ones aside, so that Copies then does without them. A piece that
// cannot be read, as for lack of a key, is an error.
func (js StoredJournals) Verify(ctx context.Context, s *cli.Session, in *Input, live []*os.File) error {
	checked := map[string]bool{}
	for {
		var pieces []piece
		for _, c := range js.Copies(live, s.Now()) {
			pieces = append(pieces, filterPieces(slices.Concat(c.branches...), func(p piece) bool { return !checked[p.Path()] })...)
		}
		if len(pieces) == 0 {
			return nil
		}
		if err := in.ReadKeys(s); err != nil {
			return err
		}

		for i, f := range Prefetch(ctx, filesOf(pieces)) {
			checked[f.Path()] = true
			err := in.copyPiece(ctx, io.Discard, f, pieces[i].length())
			if IsUnreadable(err) {
				return err
			}
			if err != nil {
				s.Say("WARNING: %v", err)
				js.markDamaged(f)
			}
		}
	}
}

func (js StoredJournals) markDamaged(f File) {
	for i, p := range js.pieces {
		if p.Path() == f.Path() {
			js.pieces[i].damaged = true
		}
	}
}

func (in *Input) copyPiece(ctx context.Context, w io.Writer, f File, length int64) error {
	err := in.Read(ctx, f, func(content io.Reader) error {
		n, err := io.Copy(w, content)
		if err == nil && n != length {
			return errors.New("it is damaged: its length is not that in its name")
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("the journal's piece %s: %w", f.Path(), err)
	}
	return nil
}

// OpenCopy returns a reader for each version of a journal: more than one if the journal was rolled back. The caller closes them.
func (in *Input) OpenCopy(ctx context.Context, c JournalCopy) (versions []io.ReadCloser) {
	if len(c.branches) == 0 { // the backup may not know this journal, but the restore must miss it
		return []io.ReadCloser{io.NopCloser(strings.NewReader("dcann-revocations 1 " + c.ID + "\n"))}
	}

	for _, branch := range c.branches {
		r, w := io.Pipe()
		versions = append(versions, r)
		go func() { w.CloseWithError(in.copyBranch(ctx, w, branch)) }()
	}
	return versions
}

func (in *Input) copyBranch(ctx context.Context, w io.Writer, branch []piece) error {
	for i, f := range Prefetch(ctx, filesOf(branch)) {
		if err := in.copyPiece(ctx, w, f, branch[i].length()); err != nil {
			return err
		}
	}
	return nil
}
