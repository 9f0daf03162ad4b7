package gate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// upkeep runs the scheduled work (work.go), and deletes expired rows.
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

var errNotDue = errors.New("not due")

// sweep runs all work that is due. It schedules failed work again for ten minutes later.
func (up *upkeep) sweep(ctx context.Context) error {
	// The meter comes first, since purges lower what a customer keeps.
	failure := errors.Join(up.meter.save(ctx), up.meter.beginMonth(ctx))
	awaited := false        // all purges then stay due for the next sweep
	for did := true; did; { // work can schedule further work, so repeat until none is due
		did = false
		now := timeKey(up.now().Add(time.Microsecond))
		err := each(ctx, up.store, due, func(key string, _ anyValue) error {
			when, rest, _ := strings.Cut(key, "/")
			if when >= now {
				return errNotDue
			}
			kind, subject, _ := strings.Cut(rest, "/")
			if awaited && work(kind) == workPurge {
				return nil
			}
			failed := up.do(ctx, work(kind), subject)
			if errors.Is(failed, errAwaited) {
				awaited = true
				return nil
			}
			did = true
			if failed != nil {
				failure = fmt.Errorf("%s: %w", kind, failed)
			}
			return up.store.update(ctx, registry.ID(due), func(t *rows) error {
				t.delete(due + key)
				if failed != nil {
					t.schedule(up.now().Add(10*time.Minute), work(kind), subject)
				}
				return nil
			})
		})
		if err != nil && err != errNotDue {
			return err
		}
	}
	return errors.Join(failure, up.dropExpired(ctx, assertions), up.dropExpired(ctx, invitations), up.retention.daily(ctx))
}

func (up *upkeep) do(ctx context.Context, kind work, subject string) error {
	switch kind {
	case workBlob:
		if up.blobs == nil || storage.CheckName(subject) != nil { // a damaged row names no blob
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

// dropExpired deletes the rows with a prefix whose value is a time that has passed at every gate.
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
