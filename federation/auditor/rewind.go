package auditor

// This file starts the audit of a restored registry. Its new log begins with the leaves of its backup, which the auditor has
// validated in the former log. So the auditor copies the former state, and takes the lost leaves out of it.
//
// The copy is ahead of the audited leaves until the last step. If the work stops earlier, load discards it.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// errNoRewind says that the former log's files are of no use. The new log is then audited from its first leaf.
var errNoRewind = errors.New("the former log's state cannot be used")

// errFormerUnreadable says that the system has refused to read the former log's files, which may be intact.
var errFormerUnreadable = errors.New("cannot read the former log")

const formerTimeout = 10 * time.Minute

// rewindFormer gives l, which has no audited leaves yet, the prefix that it shares with the former log.
func (a *Auditor) rewindFormer(ctx context.Context, s source, l *mirror) error {
	if l.former.size < tileWidth || l.rewindFailed {
		return nil
	}
	l.setActivity(Replaying)
	l.loaded = false

	_ = a.closeMirror(l.former.origin) // releases its memory; after an error, opening it again fails
	err := a.copyFormerState(l)
	if err == nil {
		err = s.rewind(ctx, l)
		l.rewindFailed = isUnusable(err) // unlike the copy, it is too costly to try again
	}

	if isUnusable(err) {
		l.logger.Info("auditing a restored log from its first entry", "origin", l.target.Origin, "cause", err)
		l.stale = true
		err = nil
	}
	err = l.adviseOnFormer(err, a.config.Now())
	loadErr := l.load(ctx)
	if err != nil {
		return err
	}
	return loadErr
}

// adviseOnFormer adds the way out to the error of a rewind, once the former log has been unreadable for formerTimeout.
func (l *mirror) adviseOnFormer(err error, now time.Time) error {
	if !errors.Is(err, errFormerUnreadable) {
		l.formerUnreadableSince = time.Time{}
		return err
	}

	if l.formerUnreadableSince.IsZero() {
		l.formerUnreadableSince = now
	}
	if now.Sub(l.formerUnreadableSince) < formerTimeout {
		return err
	}
	return fmt.Errorf("%w. If you cannot correct that, stop the auditor and move %s away: it then audits the new log from its first entry",
		err, l.former.dir)
}

// isUnusable reports whether a rewind has failed because of the former log's files.
func isUnusable(err error) bool {
	return errors.Is(err, errNoRewind) || errors.Is(err, auditstore.ErrDamaged) || errors.Is(err, errBadLeaves)
}

// errFormerFile wraps the error of reading a file of the former log. If the system has caused it, the next audit tries again,
// because the alternative takes days for a large log.
func errFormerFile(err error) error {
	if isOfSystem(err) {
		return fmt.Errorf("%w: %w", errFormerUnreadable, err)
	}
	return fmt.Errorf("%w: %v", errNoRewind, err)
}

// isOfSystem reports whether err is an error of the operating system that may end. A missing file does not return.
func isOfSystem(err error) bool {
	_, ofSystem := errors.AsType[syscall.Errno](err)
	return ofSystem && !errors.Is(err, fs.ErrNotExist)
}

// copyFormerState replaces the empty state of l by a copy of the former log's.
func (a *Auditor) copyFormerState(l *mirror) error {
	dir := l.former.dir.File(stateDir)
	if _, err := os.Stat(dir); err != nil {
		return errFormerFile(err)
	}
	former := auditstore.New(a.fs, dir, a.config.Budget)
	defer former.Close() // nothing is written to it
	switch err := former.Open(); {
	case errors.Is(err, auditstore.ErrDamaged): // only this is final
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", errFormerUnreadable, err)
	}

	if err := l.state.Discard(); err != nil {
		return err
	}
	if err := former.CopyTo(l.dir.File(stateDir)); err != nil {
		return err
	}
	return l.state.Open()
}

// rewind turns the copy of the former state into that of the shared prefix, and records the prefix as audited.
func (s source) rewind(ctx context.Context, l *mirror) error {
	formerLeaves, err := os.Open(l.former.dir.File(leavesFile))
	if err != nil {
		return errFormerFile(err)
	}
	defer formerLeaves.Close()

	shared, err := s.sharedPrefix(ctx, l)
	if err != nil {
		return err
	}
	if shared.Size == 0 || shared.Size < l.state.Head().Size-shared.Size {
		return fmt.Errorf("%w: the logs share only %d entries", errNoRewind, shared.Size)
	}

	log, err := s.copyLeaves(ctx, l, formerLeaves, shared)
	if err != nil {
		return err
	}
	if err := l.state.LoadMap(ctx); err != nil {
		return err
	}
	if err := l.removeLost(ctx, formerLeaves, log); err != nil {
		return err
	}

	if err := l.state.Flush(); err != nil {
		return err
	}
	return l.setAudited(log)
}

// sharedPrefix finds by binary search how many full tiles of the state's log the target begins with. It leaves out the target's
// last leaf, which has checks of its own.
func (s source) sharedPrefix(ctx context.Context, l *mirror) (shared proof.Prefix, _ error) {
	theirHashes := s.node.Tiles(ctx, l.target)
	low := int64(0)
	high := min(l.state.Head().Size, l.former.size, l.target.Size-1) / tileWidth

	for low < high {
		tiles := (low + high + 1) / 2
		ours, err := merkle.OpenLog(tiles*tileWidth, l.state)
		if err != nil {
			return shared, err
		}
		theirs, err := l.target.Prefix(ours.Size(), theirHashes)
		if err != nil {
			return shared, errNotServed(err)
		}

		if theirs.Root == ours.Root() {
			low = tiles
			shared = theirs
		} else {
			high = tiles - 1
		}
	}
	return shared, nil
}

// copyLeaves copies the leaves of the shared prefix, and hashes them against its signed root. It fetches those that are damaged.
func (s source) copyLeaves(ctx context.Context, l *mirror, from *os.File, shared proof.Prefix) (log merkle.Log, _ error) {
	for index := range shared.Size / tileWidth {
		want, err := l.tileHash(index)
		if err != nil {
			return log, err
		}

		leaves, err := readTile(from, index, tileWidth)
		longer, pieces := log.Append(leaves...)
		if err != nil || !hasTileHash(pieces, want) {
			if leaves, err = s.fetchTile(ctx, l, index, want); err != nil {
				return log, err
			}
			longer, _ = log.Append(leaves...)
		}

		if err := writeLeaves(l.file, log.Size(), leaves); err != nil {
			return log, err
		}
		if err := ctx.Err(); err != nil {
			return log, err
		}
		log = longer
		l.publishCopied(log.Size())
	}

	if log.Root() != shared.Root {
		return log, errBadLeaves
	}
	return log, l.file.Sync()
}

// hasTileHash reports whether appending one full tile of leaves has added this hash to level 1.
func hasTileHash(pieces []merkle.Piece, want merkle.Hash) bool {
	return slices.ContainsFunc(pieces, func(p merkle.Piece) bool { return p.Level == 1 && merkle.Hash(p.Hashes) == want })
}

// publishCopied shows the copied leaves as the progress of the audit.
func (l *mirror) publishCopied(size int64) {
	p := *l.status.progress.Load()
	p.Audited = size
	l.status.progress.Store(&p)
}
