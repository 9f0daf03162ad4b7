package auditor

// This file prevents a damaged local state from causing a false accusation. When a leaf seems to break a rule, the auditor first
// stores a suspicion. It then rebuilds its state from the leaves, and reports a MisbehaviourError only if the violation recurs.

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// errSuspected means that the mirror has a new suspicion, which the next mirror.load confirms or dismisses.
var errSuspected = errors.New("the log seems to break a rule")

// A suspicion is the evidence of a rule violation that is not confirmed yet. It is stored in suspicionFile, in the format of an
// evidence file but without the leaves.
type suspicion struct {
	evidence   audit.Evidence
	checkpoint proof.Checkpoint // parsed from evidence.Checkpoints[0]
	saved      bool
}

// id returns a tag that identifies s. A state that is rebuilt to confirm s stores the tag in auditstore.LogPosition.Purpose.
func (s *suspicion) id() [32]byte { return sha256.Sum256(s.evidence.Line()) }

// The method accuse handles a violation that the given checker has found within p, a prefix of the target. The first time, it
// raises a suspicion, and returns errSuspected. If a suspicion is already pending, the violation confirms it, and the error is an
// *audit.MisbehaviourError.
func (m *mirror) accuse(broken violation, rules audit.Checker, p proof.Prefix) error {
	if m.suspicion != nil {
		return &audit.MisbehaviourError{Origin: m.target.Origin, Detail: broken.Error(), Evidence: m.suspicion.evidence}
	}

	m.logger.Warn("a log seems to break a rule: replaying it to confirm that", "origin", m.target.Origin, "rule", broken.Error())
	policies, _ := rules.Policies()
	e := audit.Evidence{Claim: audit.Rule, Checkpoints: []string{m.target.Note}, Prefix: p, Policies: policies}
	m.suspicion = &suspicion{evidence: e, checkpoint: m.target}
	m.status.settled.Store(false)
	m.loaded = false
	return errSuspected
}

// saveSuspicion writes suspicionFile. Without that file, a restart would lose the suspect checkpoint, which the registry may
// never serve again.
func (m *mirror) saveSuspicion() error {
	if m.suspicion.saved {
		return nil
	}
	err := vfsutil.ReplaceFileOnFS(m.fs, m.dir.FilePath(suspicionFile), m.suspicion.evidence.Line())
	m.suspicion.saved = err == nil
	return err
}

// readSuspicion loads m.suspicion from suspicionFile, if that file exists.
func (m *mirror) readSuspicion(trust *proof.Trust) error {
	e, err := readSuspicionFile(m.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if _, ofSystem := errors.AsType[*fs.PathError](err); ofSystem {
		return err
	}
	if err != nil {
		return m.errOwnFiles(err)
	}

	c, err := m.openStored(trust, e.Checkpoints[0])
	if err != nil {
		return m.errOwnFiles(err)
	}
	if !c.BeginsWith(e.Prefix) {
		return m.errOwnFiles(errors.New("the suspected entries are not those of the signed checkpoint"))
	}
	m.suspicion = &suspicion{evidence: e, checkpoint: c, saved: true}
	return nil
}

func readSuspicionFile(dir witness.LogDir) (e audit.Evidence, _ error) {
	line, err := os.ReadFile(dir.FilePath(suspicionFile))
	if err != nil {
		return e, err
	}
	if jws.DecodeJSON(bytes.TrimSpace(line), &e) != nil || len(e.Checkpoints) != 1 {
		return e, fmt.Errorf("%s is malformed", dir.FilePath(suspicionFile))
	}
	return e, nil
}

// confirm validates the suspect leaves again, on a freshly rebuilt state. If they pass, it dismisses the suspicion.
func (m *mirror) confirm(ctx context.Context) error {
	p := m.suspicion.evidence.Prefix
	from := min(m.audited.Size, p.Size)
	if err := m.checkLeaves(from, p); err != nil {
		return err
	}
	if from < p.Size {
		m.target = m.suspicion.checkpoint
	}

	m.rules.Learn(m.suspicion.evidence.Policies)
	err := readLeaves(m.file, from, p.Size, func(leaves []merkle.Leaf) error {
		if err := m.validate(leaves, p); err != nil {
			return err
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}

	if err := m.fs.Remove(m.dir.FilePath(suspicionFile)); err != nil {
		return err
	}
	m.suspicion = nil
	m.logger.Warn("the log keeps the rules, and the auditor's state was damaged: check this machine's memory and disk",
		"origin", m.target.Origin)
	return nil
}

// checkLeaves returns errBadLeaves unless the stored leaves in [from, p.Size), appended to the earlier ones, produce p.Root.
func (m *mirror) checkLeaves(from int64, p proof.Prefix) error {
	log, err := m.openLog(from)
	if err != nil {
		return err
	}

	err = readLeaves(m.file, from, p.Size, func(leaves []merkle.Leaf) error {
		log, _ = log.Append(leaves...)
		return nil
	})
	if err == nil && log.Root() != p.Root {
		return errBadLeaves
	}
	return err
}

// settleSuspicions confirms or dismisses all pending suspicions about the registry's logs, including logs that have ended. A
// registry must not be able to hide a violation by going offline, or by starting a new log.
func (a *Auditor) settleSuspicions(long context.Context) error {
	origins, err := a.suspectedLogs()
	if err != nil {
		return err
	}

	for _, origin := range origins {
		m, err := a.mirror(origin)
		if err == nil {
			err = a.withState(long, m, func() error { return nil })
		}
		if err != nil {
			return err
		}
	}
	a.status.settled.Store(true)
	return nil
}

// suspectedLogs returns the origins of the registry's logs that have a pending suspicion, and no evidence file yet.
func (a *Auditor) suspectedLogs() (origins []string, _ error) {
	for origin, m := range a.mirrors {
		if m.suspicion != nil && m.failed == nil {
			origins = append(origins, origin)
		}
	}

	dirs, err := logDirs(a.config.Data)
	for _, dir := range dirs {
		e, err := readSuspicionFile(dir)
		if err != nil {
			continue // a damaged file is reported when that log is audited
		}
		_, confirmed := dir.FindEvidence(audit.Rule)
		_, forked := dir.FindEvidence(audit.Fork)
		origin := originOf(e.Checkpoints[0])
		if !confirmed && !forked && a.mirrors[origin] == nil && a.auditsCountryOf(origin) {
			origins = append(origins, origin)
		}
	}
	return origins, err
}

// auditsCountryOf reports whether the log with the given origin belongs to this Auditor's country. Auditors of other countries
// may share the data directory.
func (a *Auditor) auditsCountryOf(origin string) bool {
	country, _ := proof.SplitOrigin(origin)
	return slices.ContainsFunc(a.registry.Load().trust.Logs(), func(log proof.Log) bool { return log.Country == country })
}
