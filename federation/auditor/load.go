package auditor

// This file opens a mirror, and updates the mirror's state to cover all audited leaves. After a restart, only the last few leaves
// need to be replayed. If the state is missing or damaged, all leaves are replayed. The state records its position, so an
// interrupted replay resumes after a restart.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// openMirror reads a log's files "audited" and "suspicion", and opens its file "leaves". It does not open the state database yet.
func (a *Auditor) openMirror(origin string) (*mirror, error) {
	dir, err := witness.MakeLogDir(a.config.Data, origin)
	if err != nil {
		return nil, err
	}
	m := &mirror{fs: a.fs, dir: dir, logger: a.config.Log, status: &a.status, target: proof.Checkpoint{Origin: origin}}
	if err := m.checkEvidence(); err != nil {
		return nil, err
	}
	if err := vfsutil.RemoveTemporaryFiles(string(dir)); err != nil {
		return nil, err
	}

	trust := a.registry.Load().trust
	if err := m.readAudited(trust); err != nil {
		return nil, err
	}
	if err := m.readSuspicion(trust); err != nil {
		return nil, err
	}

	// Find the former log, from before a restore. Without a usable one, all leaves are downloaded, so most errors can be left for
	// FindLostEntries to report. Fail only if a transient OS error may have hidden the former log.
	m.former, err = formerLog(a.config.Data, origin)
	_, timeline := proof.SplitOrigin(origin)
	needsRewind := timeline > 1 && m.audited.Size == 0
	if needsRewind && m.former.size == 0 && isTransientOSError(err) {
		return nil, adviseOnFormer(errFormerFile(err), "that log's directory")
	}

	m.file, err = a.fs.OpenReadWrite(dir.FilePath(leavesFile), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	m.state = auditstore.New(a.fs, dir.FilePath(stateDir), a.config.Budget)
	return m, nil
}

// openStored parses a stored checkpoint of the log, and verifies its signature if the trust file still lists the key. The key may
// be missing, because a key rotation removes it from the trust file, and a restore removes the whole log from that file. Either
// can happen while a suspicion about that log is pending.
func (m *mirror) openStored(trust *proof.Trust, signed string) (proof.Checkpoint, error) {
	if !lacksKeyOf(trust, signed) {
		return trust.Open(signed)
	}

	c, err := proof.ParseCheckpoint(signed)
	if err == nil && c.Origin != m.target.Origin {
		return c, fmt.Errorf("the stored checkpoint is of the log %.80q", c.Origin)
	}
	_, c.Epoch = proof.SplitOrigin(c.Origin)
	m.unverified = true
	return c, err
}

// lacksKeyOf reports whether a signed note is well-formed, but is signed by none of the trust file's log keys.
func lacksKeyOf(trust *proof.Trust, signed string) bool {
	var verifiers []note.Verifier
	for _, log := range trust.Logs() {
		for _, key := range log.Keys {
			verifier, _ := note.NewVerifier(key) // the trust file's parser has already validated the key
			verifiers = append(verifiers, verifier)
		}
	}

	_, err := note.Open([]byte(signed), note.VerifierList(verifiers...))
	_, unknown := errors.AsType[*note.UnverifiedNoteError](err)
	return unknown
}

// readAudited sets m.audited and m.target from auditedFile, if that file exists.
func (m *mirror) readAudited(trust *proof.Trust) error {
	m.audited.Root = merkle.Log{}.Root()
	text, err := os.ReadFile(m.dir.FilePath(auditedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	audited, signed, err := parseAudited(string(text))
	if err != nil {
		return m.errOwnFiles(err)
	}
	target, err := m.openStored(trust, signed)
	if err != nil {
		return m.errOwnFiles(err)
	}

	fits := 0 < audited.Size && audited.Size < target.Size || audited.Size == target.Size && audited.Root == target.Root
	if !fits {
		return m.errOwnFiles(errors.New("the audited entries are not those of the signed checkpoint"))
	}
	m.audited = audited
	m.target = target
	return nil
}

// errOwnFiles returns the error for damage to the auditor's own files that rebuilding the state cannot fix. Its kind is Invalid.
func (m *mirror) errOwnFiles(why error) error {
	remedy := "delete " + m.dir.FilePath(auditedFile)
	if _, err := os.Stat(m.dir.FilePath(suspicionFile)); err == nil {
		remedy += ", and move " + m.dir.FilePath(suspicionFile) + " away"
	}
	return registry.Errorf(registry.Invalid, "the auditor's files are damaged, or from a newer release: "+
		"%v: if a newer release wrote them, run that release. Otherwise, to audit from the first log entry again, %s", why, remedy)
}

// markDamaged makes the next call to m.load rebuild the state.
func (m *mirror) markDamaged(why error) {
	m.logger.Warn("rebuilding the auditor's state from its log entries", "origin", m.target.Origin, "cause", why)
	m.stale = true
	m.loaded = false
}

// The method load updates the state to cover all audited leaves, and then confirms or dismisses any pending suspicion. If the
// suspicion is confirmed, the error is an *audit.MisbehaviourError.
func (m *mirror) load(ctx context.Context) error {
	if m.loaded {
		return nil
	}
	m.setActivity(Replaying)
	if m.suspicion != nil {
		m.setActivity(Confirming)
		if err := m.saveSuspicion(); err != nil {
			return err
		}
	}

	err := m.loadState(ctx)
	if err == nil && m.suspicion != nil {
		err = m.confirm(ctx)
	}

	if errors.Is(err, errBadLeaves) {
		// Delete the state, because it may have been built from the bad leaves. If the deletion fails, the next load detects the
		// problem.
		_ = m.state.DeleteState()
		m.setActivity(0)
		return m.errOwnFiles(cause.FileDamaged.Errorf("the auditor's file %s is damaged or was replaced: %v",
			m.dir.FilePath(leavesFile), err))
	}
	if err != nil {
		return err
	}

	m.loaded = true
	m.setActivity(0)
	return nil
}

// loadState opens the state, and replays the audited leaves that it lacks.
func (m *mirror) loadState(ctx context.Context) error {
	if err := m.openState(); err != nil {
		return err
	}
	if err := m.checkTail(); err != nil {
		m.setActivity(0)
		return err
	}
	if err := m.state.LoadMerkleMap(ctx); err != nil {
		return err
	}

	from := m.state.LogPosition().Size
	err := m.replayTail(ctx)
	if errors.Is(err, errBadLeaves) && from > 0 {
		// Either the leaves or the state could be wrong. Only a replay from the first leaf can show which.
		return fmt.Errorf("%w: it does not match the file of log entries", auditstore.ErrDamaged)
	}
	return err
}

// openState opens the stored state. It starts with an empty state instead if the stored one is damaged, or is ahead of the
// audited leaves. While a suspicion is pending, it keeps the stored state only if that state was built to confirm the suspicion.
func (m *mirror) openState() error {
	if !m.stale {
		if err := m.state.Open(); err != nil {
			return err
		}
		head := m.state.LogPosition()
		ahead := head.Size > m.audited.Size
		underSuspicion := m.suspicion != nil && head.Size > 0 && head.Purpose != m.suspicion.id()
		if !ahead && !underSuspicion {
			return nil
		}
	}

	if err := m.state.DeleteState(); err != nil {
		return err
	}
	m.stale = false
	return m.state.Open()
}

// replayTail replays the audited leaves that the state lacks, and checks that the resulting root hash equals the audited root.
func (m *mirror) replayTail(ctx context.Context) (err error) {
	head := m.state.LogPosition()
	m.rules = audit.NewChecker(m.target.Origin, head.Position)
	if m.log, err = m.openLog(head.Size); err != nil {
		return err
	}
	if head.Size > 0 && m.log.Root() != head.LogRoot {
		return errBadLeaves
	}

	err = readLeaves(m.file, head.Size, m.audited.Size, func(leaves []merkle.Leaf) error {
		// Stop if a newer log has replaced this one. Otherwise anyone could resend an old checkpoint to start this replay, and so
		// delay the audit of the new log.
		if m.hasEnded() {
			return errEnded(m.target.Origin)
		}
		s, err := m.replay(leaves, false)
		if _, broken := errors.AsType[violation](err); broken || errors.Is(err, audit.ErrUnknownType) {
			return fmt.Errorf("%w: %v", errBadLeaves, err) // the leaves were valid when audited, so the file is damaged
		}
		if err != nil {
			return err
		}
		if err := m.commit(s); err != nil {
			return err
		}
		return ctx.Err()
	})
	if err == nil && m.log.Root() != m.audited.Root {
		return errBadLeaves
	}
	return err
}

// openLog returns the right edge of the Merkle tree with the given number of leaves. The state must cover those leaves. The
// caller verifies the root hash.
func (m *mirror) openLog(size int64) (merkle.Log, error) {
	fullTiles := size / tileWidth
	log, err := merkle.OpenLog(fullTiles*tileWidth, m.state)
	if err != nil {
		return log, err
	}

	rest, err := readTile(m.file, fullTiles, int(size%tileWidth))
	log, _ = log.Append(rest...)
	return log, err
}
