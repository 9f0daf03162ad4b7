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

// maintenance runs the scheduled jobs (jobs.go), and deletes expired rows.
type maintenance struct {
	store     store
	blobs     storage.Blobs // nil with an upstream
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
	// Save the meter first, because purges lower the stored bytes that it records.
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
	purgesOnHold bool  // a purge has returned errPurgeOnHold, so all purges stay due for the next sweep
	failure      error // the last one
}

// runDueJobs makes one pass over the jobs that are due now, and returns how many it ran. The error is a failure of the
// store. A job's own failure goes to run.
func (m *maintenance) runDueJobs(ctx context.Context, run *sweepRun) (ran int, _ error) {
	now := timeKey(m.now().Add(time.Microsecond))
	err := each(ctx, m.store, prefixJob, func(key string, _ rawValue) error {
		j := parseJob(key)
		if j.due >= now {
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
	case jobJournal:
		return m.journal.append(subject)
	case jobPurge:
		return m.trash.purge(ctx, subject, false)
	case jobDropUnused:
		return m.places.dropUnused(ctx, subject)
	case jobAccept:
		return m.places.acceptAt(ctx, subject)
	case jobErase:
		return m.customers.finishErase(ctx, registry.ID(subject))
	case jobOrphans:
		_, err := m.orphans.erase(ctx, subject)
		return err
	case jobWipe:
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
	case jobCopyEnding:
		return m.journal.append(journalEntry{ending: ending}.String())
	case jobReceipt:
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

	passed := m.now().Add(-grant.ClockSkew).Unix()
	err := each(ctx, m.store, prefix, func(key string, until int64) error {
		if until < passed {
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
