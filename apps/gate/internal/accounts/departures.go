package accounts

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// This file tracks when customers leave the vault and when they return, so that the provider does not bill the months in between.

// maxAbsences is how many of a customer's latest absences the store keeps.
const maxAbsences = 24

// HasLeftVault reports whether the customer's latest absence has not ended. Each element of c.Away is a pair of Unix times, start
// and end. The end is 0 while the customer is away.
func (c CustomerRow) HasLeftVault() bool { return len(c.Away) > 0 && c.Away[len(c.Away)-1][1] == 0 }

// RecordDepartureOrReturn records that a customer left (if away is true) or came back at the given time. It does nothing if that
// state is already recorded.
func RecordDepartureOrReturn(t *rows.Txn, holder registry.ID, away bool, changedAt time.Time) {
	c := ReadCustomer(t, holder)
	switch last := len(c.Away) - 1; {
	case c.HasLeftVault() == away:
		return
	case away: // begin an absence, and drop the oldest if the list is full
		c.Away = append(c.Away[max(0, len(c.Away)+1-maxAbsences):], [2]int64{changedAt.Unix(), 0})
	default: // end the last absence, but not before its start
		c.Away[last][1] = max(changedAt.Unix(), c.Away[last][0])
	}
	t.Put(rows.PrefixCustomer+string(holder), c)
}

// RecordDepartureIfNoFolders records that a customer has left, if their last folder is gone.
func RecordDepartureIfNoFolders(t *rows.Txn, holder registry.ID, leftAt time.Time) {
	if t.Account(holder).Live.Places == 0 {
		RecordDepartureOrReturn(t, holder, true, leftAt)
	}
}

const (
	// departureWorkers is the number of concurrent registry lookups. It is high enough that 300 ms of latency does not slow down
	// a scan of the store.
	departureWorkers = 64

	// skipUnreachable is how long the checker skips a country's customers after that country's registry has failed to respond.
	skipUnreachable = time.Minute
)

// CustomerDepartureChecker finds the customers who have left the vault or come back. It looks up the passport of each customer
// who has a folder, because a holder can deactivate the passport or move a strand without notifying this gate.
type CustomerDepartureChecker struct {
	Store   rows.Store
	Lookups *lookups.Resolver
	Now     func() time.Time

	unreachable sync.Map // maps a country to the time.Time at which its registry last failed to respond
}

// CheckEachCustomer visits the customers in passport order, starting after the given passport. It updates each customer's
// absences, and calls fn. If a passport cannot be verified, the absences stay unchanged, and fn is called with lookupFailed set.
// CheckEachCustomer stops at the first error, and holds one page of customers in memory at a time.
func (d *CustomerDepartureChecker) CheckEachCustomer(ctx context.Context, afterPassport registry.ID,
	fn func(customer registry.ID, lookupFailed bool) error) error {
	for {
		page, err := rows.ReadPage[rows.Account](ctx, d.Store, rows.PrefixAccount, string(afterPassport), rows.PageSize)
		if err != nil {
			return err
		}

		lookupFailed, err := d.checkPage(ctx, page)
		if err != nil {
			return err
		}

		for i, e := range page {
			afterPassport = registry.ID(e.Key)
			if !e.Value.Customer {
				continue
			}
			if err := fn(afterPassport, lookupFailed[i]); err != nil {
				return err
			}
		}

		if len(page) < rows.PageSize {
			return nil
		}
		if err := storewalk.PauseBetweenPages(ctx); err != nil {
			return err
		}
	}
}

// checkPage updates the absences of a page of accounts. unchecked[i] is true if the passport of page[i] could not be verified.
func (d *CustomerDepartureChecker) checkPage(ctx context.Context, page []rows.KeyValue[rows.Account]) (unchecked []bool, _ error) {
	unchecked = make([]bool, len(page))
	var lookups errgroup.Group
	lookups.SetLimit(departureWorkers)

	for i, e := range page {
		if e.Value.Live.Places == 0 || e.Value.Erasing {
			continue
		}

		id := registry.ID(e.Key)
		if at, ok := d.unreachable.Load(id.Country()); ok && time.Since(at.(time.Time)) < skipUnreachable {
			unchecked[i] = true
			continue
		}

		lookups.Go(func() error {
			holder := d.lookUp(ctx, id)
			if holder.Record != nil || holder.Closed {
				return updateAbsence(ctx, d.Store, holder, d.Now())
			}

			unchecked[i] = holder.Unproved != nil
			if holder.IsRegistryUnreachable() {
				d.unreachable.Store(id.Country(), time.Now())
			}
			return ctx.Err()
		})
	}
	return unchecked, lookups.Wait()
}

// lookUp resolves a passport. It tries up to three times, because the registry may have a low rate limit.
func (d *CustomerDepartureChecker) lookUp(ctx context.Context, id registry.ID) *lookups.ResolvedRecord {
	for try := 1; ; try++ {
		holder := d.Lookups.ResolveForBackgroundScan(ctx, id)
		if !holder.IsRegistryUnreachable() || try == 3 {
			return holder
		}
		if !timeutil.Sleep(ctx, min(holder.Unproved.RetryAfter, 3*time.Second)) {
			return holder
		}
	}
}

// updateAbsence records whether a customer is away. A customer is present while their registry record lists a strand for at least
// one of their folders. A departure or return is recorded at the time of the record's last update.
func updateAbsence(ctx context.Context, s rows.Store, holder *lookups.ResolvedRecord, now time.Time) error {
	at := holder.Updated
	if at.Unix() <= 0 { // an erased passport has no time of last update
		at = now
	}

	inUse := func(p rows.Folder) bool {
		// A wallet creates a folder before it adds the folder's strand to the record. Between the two steps, the folder counts as
		// in use.
		awaitsStrand := len(p.Strands) == 0 || p.Created > at.Unix()
		return p.Deleted == "" && (awaitsStrand || p.FindRegisteredStrand(holder.Record) != nil)
	}
	evaluate := func(t *rows.Txn) (away, changed bool) {
		away = holder.Closed || !slices.ContainsFunc(t.FoldersOf(holder.ID), inUse)
		a := t.Account(holder.ID)

		// Ignore the registry record if one of the provider's gates has already seen a newer version of it.
		changed = a.Live.Places > 0 && !holder.IsOlderThanStoredVersion(a) && away != ReadCustomer(t, holder.ID).HasLeftVault()
		return away, changed
	}

	// Most customers have not changed, so check without a lock first.
	changed, err := rows.Query(ctx, s, func(t *rows.Txn) bool {
		_, changed := evaluate(t)
		return changed
	})
	if err != nil || !changed {
		return ctx.Err() // one customer's damaged row must not stop the billing of the others
	}

	return s.Update(ctx, holder.ID, func(t *rows.Txn) error {
		if away, changed := evaluate(t); changed {
			RecordDepartureOrReturn(t, holder.ID, away, at)
		}
		return nil
	})
}
