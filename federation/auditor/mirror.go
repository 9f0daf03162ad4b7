package auditor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// stepLeaves is how many leaves are replayed and committed at a time. One step needs about 10 MB of memory for the state buckets
// that it touches.
const stepLeaves = 4096

// A mirror is the auditor's local copy of one transparency log. It holds the leaves that have been validated by replaying them
// against the registry's rules. It grows toward a target, which is the largest signed checkpoint (size and root hash) seen so
// far.
type mirror struct {
	fs     vfs.FS
	dir    witness.LogDir
	logger *slog.Logger
	status *status // shared with the Auditor

	file      vfs.File         // the leaves file; it may extend beyond the audited leaves
	audited   proof.Prefix     // size and root of the audited leaves, as stored in auditedFile
	target    proof.Checkpoint // the largest checkpoint seen; it extends m.audited
	former    storedLog        // the log from before a restore; zero if there is no such log
	suspicion *suspicion       // nil if no rule violation is suspected
	failed    error            // once set, no more leaves are validated

	// The field "unverified" is set if the target was read from disk, and the trust file lacks the key that would verify the
	// target's signature. Such a target may be corrupt, so it is never used as evidence against the registry.
	unverified bool

	// After a call to mirror.load, the fields "state", "log" and "rules" cover exactly the audited leaves.
	state  *auditstore.Store
	log    merkle.Log // the right edge of the Merkle tree
	rules  audit.Checker
	loaded bool
	stale  bool // if true, mirror.load must discard the state

	rewindFailed bool // rewinding the former log's state has failed; do not retry

	activity  MaintenanceTask
	rechecked int64
}

// A violation is the error that mirror.replay returns for a leaf that breaks a rule. It is a false alarm if the local state is
// damaged.
type violation struct{ error }

// A step is the result of replaying up to stepLeaves leaves. It stays in memory until mirror.commit stores it.
type step struct {
	update *auditstore.Update
	rules  audit.Checker
	log    merkle.Log
	pieces []merkle.TileSegment
}

// The method extend stores and validates the next leaves. After they are appended, the log must have the size and root in p. The
// caller must have proved that p is a prefix of the target. The "policies" argument holds the registry's policy entries, on which
// some rules depend. If the leaves seem to break a rule, the error is errSuspected.
func (m *mirror) extend(ctx context.Context, leaves []merkle.Leaf, p proof.Prefix, policies []proof.Entry) error {
	log, _ := m.log.Append(leaves...)
	if log.Root() != p.Root {
		return errNotServed(fmt.Errorf("the log entries from %d to %d do not fit the log's signed checkpoint", m.log.Size(), p.Size))
	}

	// Store the leaves before validating them: the evidence of a broken rule includes them.
	if err := writeLeaves(m.file, m.log.Size(), leaves); err != nil {
		return err
	}
	if err := m.file.Sync(); err != nil {
		return err
	}

	m.rules.Learn(policies)
	for some := range slices.Chunk(leaves, stepLeaves) {
		if err := m.validate(some, p); err != nil {
			return err
		}
		if ctx.Err() != nil && m.log.Size() < p.Size {
			return errBusy(*m.status.progress.Load())
		}
	}
	return nil
}

// The method validate checks the next stored leaves against all rules, and records them as audited. The leaves lie within p, a
// prefix of the target. The first violation raises a suspicion (errSuspected). If a suspicion is already pending, a violation
// confirms it, and the error is an *audit.MisbehaviourError.
func (m *mirror) validate(leaves []merkle.Leaf, p proof.Prefix) error {
	s, err := m.replay(leaves, true)
	if err == nil && s.log.Size() == m.target.Size {
		if endErr := s.rules.End(); endErr != nil {
			err = violation{endErr}
		}
	}

	// This release is too old to know the leaf's type. The log has done nothing wrong.
	if errors.Is(err, audit.ErrUnknownType) {
		m.failed = err
		return err
	}
	if broken, ok := errors.AsType[violation](err); ok {
		return m.accuse(broken, s.rules, p)
	}
	if err != nil {
		return err
	}

	if err := m.setAudited(s.log); err != nil {
		return err
	}
	if err := m.commit(s); err != nil {
		m.loaded = false // the state is behind the audited leaves
		return err
	}
	return nil
}

// The method replay applies leaves to an uncommitted update of the state. If checkRoots is false, it skips the most expensive
// step, which is to verify the map roots in seals.
func (m *mirror) replay(leaves []merkle.Leaf, checkRoots bool) (s step, err error) {
	var subjects []merkle.Key
	for _, leaf := range leaves {
		if leaf.Type() != merkle.TypeSeal {
			subjects = append(subjects, leaf.Subject())
		}
	}
	s.rules = m.rules
	s.update, err = m.state.BeginUpdate(subjects)
	if err != nil {
		return s, err
	}

	for _, leaf := range leaves {
		if checkRoots && leaf.Type() == merkle.TypeSeal {
			root, err := s.update.ComputeMapRoot()
			if err != nil {
				return s, err
			}
			if err := s.rules.CheckRoot(leaf, root); err != nil {
				return s, violation{err}
			}
		}

		err := s.rules.Add(leaf, s.update)
		if errors.Is(err, audit.ErrUnknownType) {
			return s, err
		}
		if err != nil {
			return s, violation{err}
		}
	}

	s.log, s.pieces = m.log.Append(leaves...)
	_, err = s.update.ComputeMapRoot() // verifies the rows that were read since the last seal
	return s, err
}

// setAudited durably records that the leaves of the given log are valid.
func (m *mirror) setAudited(log merkle.Log) error {
	text := fmt.Appendf(nil, auditedFormat+"%s", log.Size(), log.Root(), m.target.Note)
	if err := vfsutil.ReplaceFileOnFS(m.fs, m.dir.FilePath(auditedFile), text); err != nil {
		return err
	}
	m.audited = proof.Prefix{Size: log.Size(), Root: log.Root()}
	return nil
}

// The method commit writes the result of a replay to the state, and advances the mirror.
func (m *mirror) commit(s step) error {
	head := auditstore.LogPosition{Position: s.rules.Position(), LogRoot: s.log.Root()}
	if m.suspicion != nil {
		head.Purpose = m.suspicion.id()
	}
	if err := m.state.CommitUpdate(s.update, head, s.pieces); err != nil {
		return err
	}

	m.log = s.log
	m.rules = s.rules
	m.publishProgress()
	return nil
}

func (m *mirror) setActivity(a MaintenanceTask) {
	m.activity = a
	m.publishProgress()
}

// publishProgress updates the result of Auditor.Progress.
func (m *mirror) publishProgress() {
	head := m.state.LogPosition()
	m.status.progress.Store(&AuditProgress{
		Origin:    m.target.Origin,
		Audited:   min(head.Size, m.audited.Size),
		Size:      m.target.Size,
		Subjects:  int(head.Subjects),
		Time:      wire.Time(head.Last.Time()),
		Activity:  m.activity,
		Rechecked: m.rechecked,
	})
}
