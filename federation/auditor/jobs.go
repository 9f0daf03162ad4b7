package auditor

// This file runs an Auditor's jobs one at a time, and manages its open mirrors.

import (
	"context"
	"errors"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
)

// The method exclusively runs the job under the Auditor's lock, and waits until the job returns or ctx ends. The job runs in its
// own goroutine, and only Close cancels the job's context. The job must outlive ctx, because rebuilding the local state can take
// much longer than a cosignature request.
func (a *Auditor) exclusively(ctx context.Context, job func(long context.Context) error) error {
	select {
	case a.lock <- struct{}{}:
	case <-ctx.Done():
		return a.errBusy()
	}

	long, cancel := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		select {
		case <-a.closing:
			cancel()
		case <-long.Done():
		}
	}()

	result := make(chan error, 1)
	go func() {
		defer func() { <-a.lock }()
		defer cancel()
		result <- job(long)
	}()

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return a.errBusy()
	}
}

func (a *Auditor) errBusy() error { return errBusy(a.Progress()) }

func errBusy(p AuditProgress) error {
	return registry.Errorf(registry.Unavailable, "the auditor has checked only %d of the log's %d entries: try again",
		p.Audited, p.Size)
}

// withState loads the state of m and runs the callback. If the callback suspects a rule violation or finds the state damaged,
// withState rebuilds the state and retries. If the newest stored leaves are damaged, withState repairs them and retries. If the
// log has misbehaved, withState stores the evidence and returns a MisbehaviourError.
func (a *Auditor) withState(long context.Context, m *mirror, work func() error) error {
	rebuilt := false
	repaired := false
	for {
		err := m.load(long)
		if errors.Is(err, registry.Invalid) {
			// Close the mirror, so that the next audit rereads the files. The operator may have fixed them by then.
			_ = a.closeMirror(m.target.Origin)
			return err
		}
		if err == nil {
			err = work()
		}

		if errors.Is(err, errBadTail) && !repaired {
			repaired = true
			err = a.fromAnyNode(long, func(s source) error { return s.repairTail(long, m) })
			if err == nil {
				continue
			}
		}

		if misbehaviour, ok := errors.AsType[*audit.MisbehaviourError](err); ok {
			m.setActivity(0)
			return m.keepEvidence(misbehaviour)
		}
		if errors.Is(err, errSuspected) {
			continue
		}
		if !errors.Is(err, auditstore.ErrDamaged) || rebuilt {
			return err
		}
		m.markDamaged(err)
		rebuilt = true
	}
}

// The method mirror returns the local copy of a log, and opens the copy on first use. It returns an error if the log is known to
// have misbehaved.
func (a *Auditor) mirror(origin string) (*mirror, error) {
	m := a.mirrors[origin]
	if m == nil {
		var err error
		if m, err = a.openMirror(origin); err != nil {
			return nil, err
		}
		a.mirrors[origin] = m
	}
	return m, m.checkEvidence()
}

// closeMirror releases the memory and the files of a log, if it is open.
func (a *Auditor) closeMirror(origin string) error {
	m := a.mirrors[origin]
	if m == nil {
		return nil
	}
	delete(a.mirrors, origin)

	stateErr := m.state.Close()
	fileErr := m.file.Close()
	return errors.Join(stateErr, fileErr)
}

// closeEndedLogs closes the mirrors of logs that a newer timeline has replaced. AuditCheckpoint rejects their checkpoints.
func (a *Auditor) closeEndedLogs() {
	for origin, m := range a.mirrors {
		if m.hasEnded() {
			_ = a.closeMirror(origin) // ignore errors, because the mirror's state is only a cache
		}
	}
}

// hasEnded reports whether a published log with a higher timeline number has replaced m's log, and m has no pending suspicion.
func (m *mirror) hasEnded() bool {
	_, timeline := proof.SplitOrigin(m.target.Origin)
	return timeline < m.status.timelineNumber.Load() && m.suspicion == nil
}
