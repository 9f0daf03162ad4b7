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
type upkeep struct {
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
func (up *upkeep) sweep(ctx context.Context) error {
	// Save the meter first, because purges lower the stored bytes that it records.
	saveErr := up.meter.save(ctx)
	monthErr := up.meter.beginMonth(ctx)
	run := &sweepRun{failure: errors.Join(saveErr, monthErr)}

	// A job can schedule further jobs, so repeat until none is due.
	for {
		ran, err := up.runDueJobs(ctx, run)
		if err != nil {
			return err
		}
		if ran == 0 {
			break
		}
	}

	assertionsErr := up.dropExpired(ctx, assertions)
	invitationsErr := up.dropExpired(ctx, invitations)
	retentionErr := up.retention.daily(ctx)
	return errors.Join(run.failure, assertionsErr, invitationsErr, retentionErr)
}

// sweepRun is what one sweep remembers between its passes over the jobs.
type sweepRun struct {
	purgesOnHold bool  // a purge has returned errPurgeOnHold, so all purges stay due for the next sweep
	failure      error // the last one
}

// runDueJobs makes one pass over the jobs that are due now, and returns how many it ran. The error is a failure of the
// store. A job's own failure goes to run.
func (up *upkeep) runDueJobs(ctx context.Context, run *sweepRun) (ran int, _ error) {
	now := timeKey(up.now().Add(time.Microsecond))
	err := each(ctx, up.store, due, func(key string, _ anyValue) error {
		j := parseJob(key)
		if j.due >= now {
			return errEnough // keys sort by time
		}
		if j.kind == workPurge && run.purgesOnHold {
			return nil
		}

		jobErr := up.do(ctx, j.kind, j.subject)
		if errors.Is(jobErr, errAwaited) {
			run.purgesOnHold = true
			return nil
		}

		ran++
		if jobErr != nil {
			run.failure = fmt.Errorf("%s: %w", j.kind, jobErr)
		}
		return up.finishJob(ctx, j, jobErr)
	})
	return ran, unlessEnough(err)
}

// finishJob deletes a job that has run, and schedules it again if it failed with jobErr.
func (up *upkeep) finishJob(ctx context.Context, j job, jobErr error) error {
	return up.store.update(ctx, registry.ID(due), func(t *rows) error {
		t.delete(due + j.key)
		if jobErr != nil {
			t.schedule(up.now().Add(retryJobAfter), j.kind, j.subject)
		}
		return nil
	})
}

func (up *upkeep) do(ctx context.Context, kind work, subject string) error {
	switch kind {
	case workBlob:
		if up.blobs == nil || storage.CheckName(subject) != nil { // the subject came from a damaged row
			return nil
		}
		return up.blobs.Delete(ctx, subject)
	case workJournal:
		return up.journal.append(subject)
	case workPurge:
		return up.trash.purge(ctx, subject, false)
	case workUnused:
		return up.places.dropUnused(ctx, subject)
	case workAccept:
		return up.places.acceptAt(ctx, subject)
	case workErase:
		return up.customers.finishErase(ctx, registry.ID(subject))
	case workOrphans:
		_, err := up.orphans.erase(ctx, subject)
		return err
	case workWipe:
		if up.wiper == nil {
			return nil
		}
		return up.wiper.Wipe(ctx)
	}

	return up.runGrantJob(ctx, kind, subject)
}

// runGrantJob runs a job whose subject is the name of a grant. It does nothing if the grant is gone.
func (up *upkeep) runGrantJob(ctx context.Context, kind work, subject string) error {
	var row grantRow
	if found, err := up.store.read(ctx, grants+subject, &row); !found {
		return err
	}

	how := ending{grant.Name(subject), row.Deposit.Provider, row.Deposit.Successor}
	switch kind {
	case workExpire:
		return up.grants.expire(ctx, how.Grant, row.Content.Iss)
	case workCopy:
		return up.journal.append(act{ending: how}.String())
	case workReceipt:
		if err := up.provider.requireIdentity(ctx); err != nil {
			return err
		}
		_, err := up.grants.end(ctx, how)
		return err
	}
	return errors.New("this gate cannot run a background task that a newer release has scheduled: upgrade this gate")
}

// dropExpired deletes the rows with a prefix whose value is a time that has passed on every gate's clock.
func (up *upkeep) dropExpired(ctx context.Context, prefix string) error {
	var keys []string
	drop := func() error {
		if len(keys) == 0 {
			return nil
		}
		return up.store.update(ctx, registry.ID(prefix), func(t *rows) error {
			for _, key := range keys {
				t.delete(prefix + key)
			}
			keys = keys[:0]
			return nil
		})
	}

	passed := up.now().Add(-grant.ClockSkew).Unix()
	err := each(ctx, up.store, prefix, func(key string, until int64) error {
		if until < passed {
			keys = append(keys, key)
		}
		if len(keys) < page {
			return nil
		}
		return drop()
	})
	if err != nil {
		return err
	}
	return drop()
}
