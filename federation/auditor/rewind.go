package auditor

// This file starts the audit of a restored registry. The registry's new log begins with the leaves in the backup. The auditor has
// already validated those leaves in the former log. To avoid validating them again, the auditor copies the former log's state. It
// then "rewinds" the copy by undoing the leaves that the restore lost.
//
// Until the last step, the copied state is ahead of the audited leaves. If the rewind is interrupted, mirror.load therefore
// discards the copy.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// errNoRewind means that the former log's state cannot be reused. The new log is then audited from its first leaf.
var errNoRewind = errors.New("the former log's state cannot be used")

// errFormerUnreadable means that an OS error prevented reading the former log's files, which may be intact.
var errFormerUnreadable = errors.New("cannot read the former log")

// rewindFormer initialises m, which has no audited leaves yet. It gives m the leaves and the state for the prefix that the new
// log shares with the former log.
func (a *Auditor) rewindFormer(ctx context.Context, s source, m *mirror) error {
	if m.former.size < tileWidth || m.rewindFailed {
		return nil
	}
	m.setActivity(Replaying)
	m.loaded = false

	// Close the former mirror to free memory. If closing fails, reopening its state will fail too and report the error.
	_ = a.closeMirror(m.former.origin)
	err := a.copyFormerState(m)
	if err == nil {
		err = s.rewind(ctx, m)
		// If the rewind found the former log unusable, never retry it. A failure of copyFormerState does not set this flag,
		// because copying is cheap to retry.
		m.rewindFailed = isUnusable(err)
	}

	if isUnusable(err) {
		m.logger.Info("auditing a restored log from its first entry", "origin", m.target.Origin, "cause", err)
		m.stale = true
		err = nil
	}
	err = adviseOnFormer(err, string(m.former.dir))
	loadErr := m.load(ctx)
	if err != nil {
		return err
	}
	return loadErr
}

// adviseOnFormer appends recovery advice to err if err means that the former log in dir is unreadable.
func adviseOnFormer(err error, dir string) error {
	if !errors.Is(err, errFormerUnreadable) || cause.Of(err) == cause.TooManyFiles { // EMFILE is transient
		return err
	}
	return fmt.Errorf("%w. The new log is not cosigned until you repair the access. If you cannot, stop the auditor, "+
		"and move %s away. It then audits the new log from its first entry, which can take days, "+
		"and cannot tell which entries the restore has lost",
		err, dir)
}

// isUnusable reports whether a rewind failed because the former log's files are damaged, missing or not worth reusing.
func isUnusable(err error) bool {
	return errors.Is(err, errNoRewind) || errors.Is(err, auditstore.ErrDamaged) || errors.Is(err, errBadLeaves)
}

// errFormerFile classifies an error from reading a file of the former log. A transient OS error becomes errFormerUnreadable, and
// the next audit retries the rewind, because auditing a large log from its first leaf takes days. Any other error becomes
// errNoRewind.
func errFormerFile(err error) error {
	if isTransientOSError(err) {
		return fmt.Errorf("%w: %w", errFormerUnreadable, err)
	}
	return fmt.Errorf("%w: %v", errNoRewind, err)
}

// isTransientOSError reports whether err is an OS error that may go away on a retry. Only a missing file is taken to be
// permanent.
func isTransientOSError(err error) bool {
	_, ofSystem := errors.AsType[syscall.Errno](err)
	return ofSystem && !errors.Is(err, fs.ErrNotExist)
}

// copyFormerState replaces the empty state of m with a copy of the former log's state.
func (a *Auditor) copyFormerState(m *mirror) error {
	dir := m.former.dir.FilePath(stateDir)
	if _, err := os.Stat(dir); err != nil {
		return errFormerFile(err)
	}
	former := auditstore.New(a.fs, dir, a.config.Budget)
	defer former.Close() // the store is only read, so an error from Close does not matter
	switch err := former.Open(); {
	case errors.Is(err, auditstore.ErrDamaged): // the only error that abandons the rewind
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", errFormerUnreadable, err)
	}

	if err := m.state.DeleteState(); err != nil {
		return err
	}
	if err := former.CopyTo(m.dir.FilePath(stateDir)); err != nil {
		return err
	}
	return m.state.Open()
}

// The method rewind rolls the copied state back to the prefix that both logs share, and records that prefix as audited.
func (s source) rewind(ctx context.Context, m *mirror) error {
	formerLeaves, err := os.Open(m.former.dir.FilePath(leavesFile))
	if err != nil {
		return errFormerFile(err)
	}
	defer formerLeaves.Close()

	shared, err := s.sharedPrefix(ctx, m)
	if err != nil {
		return err
	}
	if shared.Size == 0 || shared.Size < m.state.LogPosition().Size-shared.Size {
		return fmt.Errorf("%w: the logs share only %d entries", errNoRewind, shared.Size)
	}

	log, err := s.copyLeaves(ctx, m, formerLeaves, shared)
	if err != nil {
		return err
	}
	if err := m.state.LoadMerkleMap(ctx); err != nil {
		return err
	}
	if err := m.removeLost(ctx, formerLeaves, log); err != nil {
		return err
	}

	if err := m.state.Flush(); err != nil {
		return err
	}
	return m.setAudited(log)
}

// sharedPrefix uses a binary search to find the longest prefix, in whole tiles, that the former log and the target share. The
// prefix never includes the target's last leaf, which needs additional checks.
func (s source) sharedPrefix(ctx context.Context, m *mirror) (shared proof.Prefix, _ error) {
	theirHashes := s.node.Tiles(ctx, m.target)
	low := int64(0)
	high := min(m.state.LogPosition().Size, m.former.size, m.target.Size-1) / tileWidth

	for low < high {
		tiles := (low + high + 1) / 2
		ours, err := merkle.OpenLog(tiles*tileWidth, m.state)
		if err != nil {
			return shared, err
		}
		theirs, err := m.target.Prefix(ours.Size(), theirHashes)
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

// copyLeaves copies the leaves of the shared prefix from the former log's file, and verifies them against the prefix's root hash.
// Damaged tiles are fetched from the node instead.
func (s source) copyLeaves(ctx context.Context, m *mirror, from *os.File, shared proof.Prefix) (log merkle.Log, _ error) {
	for index := range shared.Size / tileWidth {
		want, err := m.tileHash(index)
		if err != nil {
			return log, err
		}

		leaves, err := readTile(from, index, tileWidth)
		longer, pieces := log.Append(leaves...)
		if err != nil || !hasTileHash(pieces, want) {
			if leaves, err = s.fetchTile(ctx, m, index, want); err != nil {
				return log, err
			}
			longer, _ = log.Append(leaves...)
		}

		if err := writeLeaves(m.file, log.Size(), leaves); err != nil {
			return log, err
		}
		if err := ctx.Err(); err != nil {
			return log, err
		}
		log = longer
		m.publishCopied(log.Size())
	}

	if log.Root() != shared.Root {
		return log, errBadLeaves
	}
	return log, m.file.Sync()
}

// hasTileHash reports whether the given hash is among the level-1 hashes in the tile segments. The segments result from appending
// one full tile of leaves.
func hasTileHash(pieces []merkle.TileSegment, want merkle.Hash) bool {
	return slices.ContainsFunc(pieces, func(p merkle.TileSegment) bool { return p.Level == 1 && merkle.Hash(p.Hashes) == want })
}

// publishCopied reports the number of copied leaves as AuditProgress.Audited.
func (m *mirror) publishCopied(size int64) {
	p := *m.status.progress.Load()
	p.Audited = size
	m.status.progress.Store(&p)
}
