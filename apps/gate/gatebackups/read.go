package gatebackups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// This file reassembles revocation journals from their change files.

// retiredAfter is the margin for treating a gate as retired. If a gate stopped this long before a backup, restoring that backup
// does not need the gate's journal.
const retiredAfter = time.Hour

// JournalCopy describes the stored copy of one journal.
type JournalCopy struct {
	ID string `json:"id"`
	// The copy has all entries from before Time. Time is zero if the copy has no usable file.
	Time time.Time `json:"time,omitzero"`

	branches []branch
	cutOff   []changeFile // the last change file of each branch that has a gap
}

// branch is one version of a journal. Each rollback of the journal starts another.
type branch struct {
	changeFiles []changeFile // in order, starting at the journal's first byte
	tip         changeFile   // the newest change file, which may be empty
}

// CopiesToReplay returns the stored journals that have entries missing from js.Live. It looks only at the names of the change
// files.
func (js *journals) CopiesToReplay(now time.Time) (copies []JournalCopy) {
	groups := byJournal(js.changeFiles)
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		c := JournalCopy{ID: id}
		tree := linkChangeFiles(groups[id])
		for _, p := range tree.changeFiles {
			if !lastbackup.IsInFuture(p.Time, now) {
				c.Time = p.Time
			}
		}
		for _, tip := range backups.NewestFilePerJournalBranch(tree.changeFiles) {
			if slices.Contains(js.skipped, tip.Path()) || js.isLive(tip) {
				continue
			}
			changeFiles := slices.Collect(tree.before(tip.End))
			slices.Reverse(changeFiles)
			c.branches = append(c.branches, branch{changeFiles, tip})
		}

		c.cutOff = backups.FilterJournalChangeFiles(backups.NewestFilePerJournalBranch(groups[id]), func(p changeFile) bool {
			_, reached := tree.ending[p.End]
			return !reached && !js.isLive(p)
		})
		if len(c.branches)+len(c.cutOff) > 0 {
			copies = append(copies, c)
		}
	}
	return copies
}

// sayWarnings warns about gaps and rollbacks in the copy, and about change files that the bucket has only as old object versions.
func (c JournalCopy) sayWarnings(env backups.Env) {
	for _, p := range c.cutOff {
		env.Say("WARNING: a change file of the journal %s is missing or damaged, so its copy may lack entries from before %s: "+
			"look for another copy of the backups", c.ID, p.Time.Format(time.RFC3339))
	}

	for _, b := range c.branches {
		if b.tip.Time.Before(c.Time) {
			env.Say("WARNING: an earlier version of the journal %s is replayed too. If the journal was rolled back, "+
				"the entries between %s and that rollback are lost", c.ID, b.tip.Time.Format(time.RFC3339))
		}
		env.WarnOfOldObjectVersions(backups.FilesOf(b.changeFiles))
	}
}

// Verify reads the change files that js.CopiesToReplay selects. It marks damaged files, so that later calls to js.CopiesToReplay
// skip them.
//
// An unreadable file is an error, with two exceptions:
//   - The file's bytes are also in other change files.
//   - The given key cannot decrypt the file, and its branch ended long before the backup. Such a branch never expires, so it can
//     outlive its key.
func (js *journals) Verify(ctx context.Context, in *backups.Input) error {
	checked := map[string]bool{}
	var bypassed []unreadableChangeFile
	for {
		b, found := js.uncheckedBranch(checked, in.Now())
		if !found {
			break
		}

		failed, err := js.verifyChangeFiles(ctx, in, b.changeFiles, checked)
		switch {
		case err == nil:
		case ctx.Err() != nil || !backups.IsAccessError(err):
			return err
		case len(js.detour(failed)) > 0:
			in.Say("WARNING: trying other change files instead of %v", err)
			bypassed = append(bypassed, unreadableChangeFile{failed, err})
			js.replace(withoutContent(failed))
		case errors.Is(err, backups.ErrWrongKey) && b.tip.Time.Before(js.backupTime.Add(-retiredAfter)):
			in.Say("WARNING: the old copy of the journal %s as of %s is left out, with any revocations that the backup lacks: %v",
				b.tip.Journal, b.tip.Time.Format(time.RFC3339), err)
			js.skipped = append(js.skipped, b.tip.Path())
		case errors.Is(err, backups.ErrWrongKey) || errors.Is(err, backups.ErrNoKey):
			return err
		default:
			return fmt.Errorf("%w. If this change file stays unreadable, copy all other files to a directory, and restore from there: "+
				"the revocations in it and after it are then lost", err)
		}
	}

	// The loop above skipped some unreadable change files, because other files had the same bytes. Fail if those other files have
	// turned out to be damaged. The unreadable file may be intact, so its entries must not be dropped.
	for _, p := range bypassed {
		if len(js.detour(p.changeFile)) == 0 {
			return p.err
		}
	}
	return nil
}

type unreadableChangeFile struct {
	changeFile
	err error
}

// withoutContent turns p into an empty change file, which records only how far the journal had grown at p.Time.
func withoutContent(p changeFile) changeFile {
	p.Whole = false
	p.Previous = p.End
	return p
}

// detour returns the change files that a restore would read if p were missing, or nil if the restore would then lose entries.
func (js *journals) detour(p changeFile) (files []backups.File) {
	isSibling := func(other changeFile) bool { return other.Journal == p.Journal && other.Path() != p.Path() }
	others := backups.FilterJournalChangeFiles(js.changeFiles, isSibling)
	without := linkChangeFiles(others)
	all := append(others, p)
	slices.SortStableFunc(all, backups.CompareJournalChangeFiles)
	with := linkChangeFiles(all)

	for _, tip := range backups.NewestFilePerJournalBranch(with.changeFiles) {
		if _, reached := without.ending[tip.End]; !reached {
			return nil
		}
		for other := range without.before(tip.End) {
			files = append(files, other.File)
		}
	}
	return files
}

// uncheckedBranch finds the first branch in js.CopiesToReplay that has unchecked change files, and returns the branch with only
// those files. The map "checked" is keyed by path.
func (js *journals) uncheckedBranch(checked map[string]bool, now time.Time) (_ branch, found bool) {
	for _, c := range js.CopiesToReplay(now) {
		for _, b := range c.branches {
			b.changeFiles = backups.FilterJournalChangeFiles(b.changeFiles, func(p changeFile) bool { return !checked[p.Path()] })
			if len(b.changeFiles) > 0 {
				return b, true
			}
		}
	}
	return branch{}, false
}

// verifyChangeFiles reads the given change files, and marks the damaged ones. It stops at the first unreadable file, and returns
// it.
func (js *journals) verifyChangeFiles(ctx context.Context, in *backups.Input, changeFiles []changeFile, checked map[string]bool) (changeFile, error) {
	if err := in.LoadDecryptionKeys(); err != nil {
		return changeFile{}, err
	}

	for i, f := range backups.PrefetchFiles(ctx, backups.FilesOf(changeFiles)) {
		p := changeFiles[i]
		// The file was not prefetched, which may mean that the stored object is corrupt. Name the files that could replace it, so
		// that a failing download can be abandoned early.
		if f.NeedsDownload() {
			f = f.WithSubstitutes(js.detour(p))
		}

		err := copyChangeFile(ctx, in, io.Discard, f, p.JournalBytes())
		if backups.IsAccessError(err) {
			return p, err
		}
		if err != nil {
			in.Say("WARNING: %v", err)
			p.Damaged = true
			js.replace(p)
		}
		checked[f.Path()] = true
	}
	return changeFile{}, nil
}

// The method replace puts the given change file into js, in place of the one with the same path.
func (js *journals) replace(changed changeFile) {
	for i, p := range js.changeFiles {
		if p.Path() == changed.Path() {
			js.changeFiles[i] = changed
		}
	}
}

func copyChangeFile(ctx context.Context, in *backups.Input, w io.Writer, f backups.File, length int64) error {
	err := in.Read(ctx, f, func(content io.Reader) error {
		n, err := io.Copy(w, content)
		if err == nil && n != length {
			return errors.New("it is damaged: its length is not that in its name")
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("the journal's change file %s: %w", f.Path(), err)
	}
	return nil
}

// openCopy returns a reader for each version of a journal: more than one if the journal was rolled back. The caller closes them.
func openCopy(ctx context.Context, in *backups.Input, c JournalCopy) (versions []io.ReadCloser) {
	// If no branch is usable, return an empty journal. The restore then notices that entries may be missing, even if the backup
	// does not mention this journal.
	if len(c.branches) == 0 {
		return []io.ReadCloser{io.NopCloser(strings.NewReader(emptyJournal(c.ID)))}
	}

	for _, b := range c.branches {
		r, w := io.Pipe()
		versions = append(versions, r)
		go func() { w.CloseWithError(copyBranch(ctx, in, w, b.changeFiles)) }()
	}
	return versions
}

func copyBranch(ctx context.Context, in *backups.Input, w io.Writer, changeFiles []changeFile) error {
	for i, f := range backups.PrefetchFiles(ctx, backups.FilesOf(changeFiles)) {
		if err := copyChangeFile(ctx, in, w, f, changeFiles[i].JournalBytes()); err != nil {
			return err
		}
	}
	return nil
}
