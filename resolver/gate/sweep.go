package gate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// maintenance does the gate's periodic clean-up. One run of it is a sweep.
//
// Most of the work is in jobs (jobs.go): rows that a transaction leaves behind for later work, such as deleting a blob or
// purging a deleted file from the trash. A job has a due time, a kind, and a subject that names what to work on. A sweep
// runs the jobs that are due, and then deletes expired rows.
type maintenance struct {
	store     store
	blobs     storage.Blobs // nil if another storage server has the files
	journal   *journal
	provider  *provider
	grants    *grantSet
	trash     *trash
	places    *placeSet
	customers *Customers
	meter     *meter
	orphans   *orphanSet
	retention *retention
	wiper     storage.Wiper // may be nil
	now       func() time.Time
}

// retryJobAfter is the pause before a failed job runs again.
const retryJobAfter = 10 * time.Minute

// sweep runs all maintenance that is due. It continues after a failed job, and includes the last failure in its error.
func (m *maintenance) sweep(ctx context.Context) error {
	// The meter records each customer's traffic and stored bytes. Save it first, because purges lower the stored bytes.
	saveErr := m.meter.save(ctx)
	monthErr := m.meter.beginMonth(ctx)
	run := &sweepRun{failure: errors.Join(saveErr, monthErr)}

	// A job can schedule further jobs, so repeat until none is due.
	for {
		ran, err := m.runDueJobs(ctx, run)
		if err != nil {
			return err
		}
		if ran == 0 {
			break
		}
	}

	assertionsErr := m.dropExpired(ctx, prefixAssertion)
	invitationsErr := m.dropExpired(ctx, prefixInvitation)
	retentionErr := m.retention.daily(ctx)
	return errors.Join(run.failure, assertionsErr, invitationsErr, retentionErr)
}

// sweepRun is what one sweep remembers between its passes over the jobs.
type sweepRun struct {
	purgesOnHold bool  // purges are suspended, because the store has lost writes; their jobs stay for a later sweep
	failure      error // the error of the last job that failed
}

// runDueJobs makes one pass over the jobs that are due now, and returns how many it ran. It returns only failures of the
// store. A job's own failure goes to run.failure.
func (m *maintenance) runDueJobs(ctx context.Context, run *sweepRun) (ran int, _ error) {
	notYetDue := timeKey(m.now().Add(time.Microsecond))
	err := each(ctx, m.store, prefixJob, func(key string, _ rawValue) error {
		j := parseJob(key)
		if j.due >= notYetDue {
			return errStopIteration // keys sort by time
		}
		if j.kind == jobPurge && run.purgesOnHold {
			return nil
		}

		jobErr := m.runJob(ctx, j.kind, j.subject)
		if errors.Is(jobErr, errPurgeOnHold) {
			run.purgesOnHold = true
			return nil
		}

		ran++
		if jobErr != nil {
			run.failure = fmt.Errorf("%s: %w", j.kind, jobErr)
		}
		return m.finishJob(ctx, j, jobErr)
	})
	return ran, ignoreStop(err)
}

// finishJob deletes a job that has run, and schedules it again if it failed with jobErr.
func (m *maintenance) finishJob(ctx context.Context, j job, jobErr error) error {
	return m.store.update(ctx, registry.ID(prefixJob), func(t *txn) error {
		t.delete(prefixJob + j.key)
		if jobErr != nil {
			t.schedule(m.now().Add(retryJobAfter), j.kind, j.subject)
		}
		return nil
	})
}

func (m *maintenance) runJob(ctx context.Context, kind jobKind, subject string) error {
	switch kind {
	case jobDeleteBlob:
		if m.blobs == nil || storage.CheckName(subject) != nil { // the subject came from a damaged row
			return nil
		}
		return m.blobs.Delete(ctx, subject)
	case jobJournal: // the subject is an entry that may be missing from the journal of revocations and deletions
		return m.journal.append(subject)
	case jobPurge:
		const requested = false // the item has expired; nobody asked for the purge
		return m.trash.purge(ctx, subject, requested)
	case jobDropUnused: // remove a strand's folder that was created but never used
		return m.places.dropUnused(ctx, subject)
	case jobAccept: // confirm to the registry that this vault hosts a public strand
		return m.places.acceptAt(ctx, subject)
	case jobErase:
		return m.customers.finishErase(ctx, registry.ID(subject))
	case jobOrphans: // remove an erased customer's blobs and folders that no row refers to
		_, err := m.orphans.erase(ctx, subject)
		return err
	case jobWipe: // overwrite deleted values in the database file
		if m.wiper == nil {
			return nil
		}
		return m.wiper.Wipe(ctx)
	}

	return m.runGrantJob(ctx, kind, subject)
}

// runGrantJob runs a job whose subject is the name of a grant. It does nothing if the grant is gone.
func (m *maintenance) runGrantJob(ctx context.Context, kind jobKind, subject string) error {
	var row grantRow
	if found, err := m.store.read(ctx, prefixGrant+subject, &row); !found {
		return err
	}

	ending := grantEnding{grant.Name(subject), row.Deposit.Provider, row.Deposit.Successor}
	switch kind {
	case jobExpire:
		return m.grants.expire(ctx, ending.Grant, row.Content.Iss)
	case jobCopyEnding: // write the grant's revocation or replacement to the journal
		return m.journal.append(journalEntry{ending: ending}.String())
	case jobReceipt: // sign the final receipt of a grant that has ended without one
		if err := m.provider.requireIdentity(ctx); err != nil {
			return err
		}
		_, err := m.grants.end(ctx, ending)
		return err
	}
	return errors.New("this gate cannot run a background task that a newer release has scheduled: upgrade this gate")
}

// dropExpired deletes the rows with a prefix whose value is a time that has passed on every gate's clock.
func (m *maintenance) dropExpired(ctx context.Context, prefix string) error {
	var keys []string
	drop := func() error {
		if len(keys) == 0 {
			return nil
		}
		return m.store.update(ctx, registry.ID(prefix), func(t *txn) error {
			for _, key := range keys {
				t.delete(prefix + key)
			}
			keys = keys[:0]
			return nil
		})
	}

	cutoff := m.now().Add(-grant.ClockSkew).Unix()
	err := each(ctx, m.store, prefix, func(key string, until int64) error {
		if until < cutoff {
			keys = append(keys, key)
		}
		if len(keys) < pageSize {
			return nil
		}
		return drop()
	})
	if err != nil {
		return err
	}
	return drop()
}
