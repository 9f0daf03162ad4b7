package maintenance

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Sweeper does the gate's periodic clean-up.
//
// Most of the work is in jobs (rows/jobs.go): rows that a transaction leaves behind for later work, such as deleting a blob or
// purging a deleted file from the trash. A job has a due time, a kind, and a subject that names what to work on. Work that must
// scan the whole store is a storewalk.Pass, and runs separately from the jobs.
type Sweeper struct {
	Store     rows.Store
	Deleter   *files.Deleter
	Journal   *journal.File
	Provider  *lookups.Provider
	Grants    *grants.Service
	Trash     *trash.Bin
	Folders   *folders.Service
	Eraser    *erase.Eraser
	Meter     *accounts.UsageMeter
	Cleanup   *erase.LeftoverDataCleaner
	Retention *grants.OldGrantPruner
	Now       func() time.Time

	// failedAt maps a job's key to the time.Time of the job's last failure. The map is kept only in memory, so that a wrong clock
	// cannot postpone a job forever.
	failedAt sync.Map
}

// retryJobAfter is the delay before a failed job is retried. The jobs in sweepRun.postponed are retried sooner, by the next
// sweep.
const retryJobAfter = 10 * time.Minute

// RunAllDueMaintenance runs all maintenance that is due, at full speed. It continues after a failure.
func (m *Sweeper) RunAllDueMaintenance(ctx context.Context) error {
	// Refresh the provider's record, because expiry is judged by the time of its last proof (lookups.Provider.NowLowerBound). If
	// the refresh fails, the jobs that depend on that time wait.
	_, _ = m.Provider.LookUpRecord(ctx)

	month, err := m.Meter.MonthDueForStorageScan(ctx)
	if month != "" {
		err = storewalk.RunStages(ctx, m.Meter.MonthlyStorageScanStages(month))
	}

	failures := []error{err}
	failures = append(failures, m.RunDueJobs(ctx))
	if m.Deleter.CheckDeletionAllowed(ctx) == nil {
		failures = append(failures, m.Cleanup.CleanQueuedErasuresNow(ctx, rows.PrefixErasedFiles))
	}
	failures = append(failures, m.Cleanup.CleanQueuedErasuresNow(ctx, rows.PrefixErasedRows))
	failures = append(failures, m.DeleteExpiredSignInAssertions(ctx))
	failures = append(failures, storewalk.RunStages(ctx, m.expiryStages()))
	return errors.Join(failures...)
}

// BackgroundScans returns the maintenance tasks that scan the whole store.
func (m *Sweeper) BackgroundScans() []storewalk.Pass {
	expiry := storewalk.Pass{Name: "expiry", Poll: time.Minute, Stages: func(string) []storewalk.Stage { return m.expiryStages() }}
	expiry.Due = func(_ context.Context, last storewalk.PassState) (string, error) {
		now := m.Provider.NowLowerBound()
		if today := now.UTC().Format(time.DateOnly) + " " + m.Retention.Keep.String(); today != last.Goal && now.After(rows.DueImmediately) {
			return today, nil
		}
		return "", nil
	}
	return append(m.Cleanup.BackgroundScans(), m.Meter.MonthlyStorageScan(), expiry)
}

func (m *Sweeper) expiryStages() []storewalk.Stage {
	return append([]storewalk.Stage{m.dropExpired(rows.PrefixInvitation)}, m.Retention.ScanStages()...)
}

// DeleteExpiredSignInAssertions deletes the rows of expired sign-in assertions. It is cheap, because the store holds only the
// assertions of the last few minutes.
func (m *Sweeper) DeleteExpiredSignInAssertions(ctx context.Context) error {
	return storewalk.RunStages(ctx, []storewalk.Stage{m.dropExpired(rows.PrefixAssertion)})
}

// RunDueJobs runs the jobs that are due. It continues after a failed job, and returns the last failure.
func (m *Sweeper) RunDueJobs(ctx context.Context) error {
	m.forgetOldFailures()

	// The meter records each customer's traffic and stored bytes. Save it first, because purges lower the stored bytes.
	run := &sweepRun{failure: m.Meter.Save(ctx), postponed: map[string]bool{}, timedOut: map[registry.Country]bool{}}

	// A job can schedule further jobs, so repeat until none is due.
	for {
		ran, err := m.runDueJobs(ctx, run)
		if err != nil {
			return err
		}
		if ran == 0 {
			return run.failure
		}
	}
}

// forgetOldFailures makes failed jobs runnable again once retryJobAfter has passed. It also forgets a failure whose time is far
// in the future, because such a time means that the clock was set back.
func (m *Sweeper) forgetOldFailures() {
	now := m.Now()
	for key, at := range m.failedAt.Range {
		if now.Sub(at.(time.Time)).Abs() >= retryJobAfter {
			m.failedAt.Delete(key)
		}
	}
}

// FlushJournal runs the jobs that append to the revocation journal, including jobs waiting for a retry. It stops at the first
// failure.
func (m *Sweeper) FlushJournal(ctx context.Context) error {
	lastRetry := rows.TimeKey(m.Now().Add(retryJobAfter + grant.ClockSkew))
	err := rows.ForEachRow(ctx, m.Store, rows.PrefixJob, func(key string, _ rows.RawValue) error {
		j := rows.ParseJobKey(key)
		if j.Due > lastRetry {
			return rows.ErrStopIteration
		}
		if j.Kind != rows.JobJournal {
			return nil
		}

		if err := m.Journal.Append(j.Subject); err != nil {
			return err
		}
		return m.finishJob(ctx, j)
	})
	return rows.IgnoreStopIteration(err)
}

// sweepRun is the state that one RunDueJobs call keeps between its iterations over the jobs.
type sweepRun struct {
	purgesOnHold bool  // the store has lost writes, so purge jobs are left for a later sweep
	failure      error // the error of the last job that failed

	// postponed holds the keys of failed receipt jobs, and of erase jobs that returned grants.ErrUndecided. The next sweep
	// retries these jobs without the usual delay, because a company is waiting for the result of each.
	postponed map[string]bool
	// timedOut holds the countries whose registry timed out during an erasure. The sweep skips further erasures in these
	// countries.
	timedOut map[registry.Country]bool
}

// runDueJobs makes one pass over the jobs that are due now, and returns how many it ran. It returns an error only if the store
// fails. A job's own error is saved in run.failure.
func (m *Sweeper) runDueJobs(ctx context.Context, run *sweepRun) (ran int, _ error) {
	notYetDue := rows.TimeKey(m.Now().Add(time.Microsecond))
	provedDue := rows.TimeKey(m.Provider.NowLowerBound())
	filesOnHold := m.Deleter.CheckDeletionAllowed(ctx) != nil // the gate's readiness checks report the reason
	err := rows.ForEachRow(ctx, m.Store, rows.PrefixJob, func(key string, _ rows.RawValue) error {
		j := rows.ParseJobKey(key)
		if j.Due >= notYetDue {
			return rows.ErrStopIteration // keys sort by time
		}
		if j.Kind.IsDestructive() && j.Due > provedDue {
			return nil
		}
		if j.Kind == rows.JobPurge && run.purgesOnHold {
			return nil
		}
		if _, paused := m.failedAt.Load(j.Key); paused || run.postponed[j.Key] {
			return nil
		}
		if filesOnHold && m.deletesFiles(j.Kind) {
			return nil
		}
		if j.Kind == rows.JobErase && run.timedOut[registry.ID(j.Subject).Country()] {
			return nil
		}

		jobErr := m.runJob(ctx, j.Kind, j.Subject)
		if errors.Is(jobErr, grants.ErrUndecided) { // the lookup has already logged the reason
			run.postponed[j.Key] = true
			run.timedOut[registry.ID(j.Subject).Country()] = errors.Is(jobErr, grants.ErrRegistryTimeout)
			return nil
		}
		if errors.Is(jobErr, files.ErrDeletionOnHold) {
			filesOnHold = true
			return nil
		}
		if errors.Is(jobErr, trash.ErrPurgeOnHold) {
			run.purgesOnHold = true
			return nil
		}

		ran++
		if jobErr == nil {
			return m.finishJob(ctx, j)
		}

		run.failure = fmt.Errorf("%s: %w", j.Kind, jobErr)
		if j.Kind == rows.JobReceipt {
			run.postponed[j.Key] = true
		} else {
			m.failedAt.Store(j.Key, m.Now())
		}
		return nil
	})
	return ran, rows.IgnoreStopIteration(err)
}

// deletesFiles reports whether a job can delete something in the bucket or at the upstream.
func (m *Sweeper) deletesFiles(kind rows.JobKind) bool {
	if !m.Deleter.UsesUpstream() {
		return kind == rows.JobDeleteBlob
	}
	// JobDropUnused counts too, because it lists a folder, and listing a folder deletes the gate's old temporary files in it.
	return kind == rows.JobErase || kind == rows.JobDropUnused
}

func (m *Sweeper) finishJob(ctx context.Context, j rows.Job) error {
	return m.Store.Update(ctx, registry.ID(rows.PrefixJob), func(t *rows.Txn) error {
		t.Delete(rows.PrefixJob + j.Key)
		return nil
	})
}

func (m *Sweeper) runJob(ctx context.Context, kind rows.JobKind, subject string) error {
	switch kind {
	case rows.JobDeleteBlob:
		return m.Deleter.DeleteBlob(ctx, subject)
	case rows.JobJournal: // the subject is an entry that may be missing from the revocation journal
		return m.Journal.Append(subject)
	case rows.JobPurge:
		passport, _, _ := strings.Cut(subject, "/")
		if err := m.Meter.RecordPeakStorage(ctx, registry.ID(passport)); err != nil {
			return err
		}
		const requested = false // the item has expired; nobody asked for the purge
		return m.Trash.PurgeItem(ctx, subject, requested)
	case rows.JobDropUnused: // remove a strand's folder that was created but never used
		return m.Folders.RemoveIfNeverUsed(ctx, subject)
	case rows.JobAccept: // confirm to the registry that this vault hosts a public strand
		return m.Folders.SubmitAcceptance(ctx, subject)
	case rows.JobErase:
		return m.Eraser.ResumeErasure(ctx, registry.ID(subject))
	case rows.JobOrphans:
		var w erase.QueuedErasure
		w.Customer, w.Period, w.Replayed = strings.Cut(subject, " ")
		return m.queueErasure(ctx, rows.PrefixErasedFiles, w)
	case rows.JobWipe:
		return m.queueErasure(ctx, rows.PrefixErasedRows, erase.QueuedErasure{})
	}

	return m.runGrantJob(ctx, kind, subject)
}

// runGrantJob runs a job whose subject is a grant ID. It does nothing if the grant is gone.
func (m *Sweeper) runGrantJob(ctx context.Context, kind rows.JobKind, subject string) error {
	var row rows.Grant
	if found, err := m.Store.Read(ctx, rows.PrefixGrant+subject, &row); !found {
		return err
	}

	ending := journal.GrantEnding{Grant: grant.Name(subject), Provider: row.Deposit.Provider, Successor: row.Deposit.Successor}
	switch kind {
	case rows.JobExpire:
		return m.Grants.MarkGrantExpired(ctx, ending.Grant, row.Content.Iss)
	case rows.JobCopyEnding: // write the grant's revocation or replacement to the journal
		return m.Journal.Append(journal.Entry{Ending: ending}.String())
	case rows.JobReceipt: // sign the final receipt of a grant that has ended without one
		if err := m.Provider.RequireKnownIdentity(ctx); err != nil {
			return err
		}
		_, err := m.Grants.EndGrant(ctx, ending)
		return err
	}
	return errors.New("this gate cannot run a background task that a newer release has scheduled: upgrade this gate")
}

// queueErasure moves an erasure job, scheduled by an earlier release, into the erase.LeftoverDataCleaner queue.
func (m *Sweeper) queueErasure(ctx context.Context, queue string, w erase.QueuedErasure) error {
	return m.Store.Update(ctx, registry.ID(queue), func(t *rows.Txn) error {
		erase.QueueErasureCleanup(t, queue, w, m.Now())
		return nil
	})
}

// dropExpired returns a stage that deletes the expired rows under a prefix. Each row's value is a Unix time, and the row is
// deleted only once that time has passed on every gate's clock.
func (m *Sweeper) dropExpired(prefix string) storewalk.Stage {
	return storewalk.NewRowScanStage(m.Store, prefix, func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		var keys []string
		cutoff := m.Provider.NowLowerBound().Add(-grant.ClockSkew).Unix()
		for _, e := range page {
			var until int64
			if rows.DecodeRow("", e.Value, &until) == nil && until < cutoff {
				keys = append(keys, prefix+e.Key)
			}
		}
		return m.Store.DeleteKeys(ctx, keys)
	})
}
