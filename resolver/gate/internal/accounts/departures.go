package accounts

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/internal/parties"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file tracks when customers have left the vault and come back, so that the provider does not bill the months between.

// maxAbsences is how many of a customer's latest absences the store keeps.
const maxAbsences = 24

// IsAway reports whether the customer's latest absence has not ended. Each element of c.Away is a pair of Unix times, start
// and end. The end is 0 while the customer is away.
func (c CustomerRow) IsAway() bool { return len(c.Away) > 0 && c.Away[len(c.Away)-1][1] == 0 }

// SetAway records that a customer left or came back at a time. It does nothing if the row says so already.
func SetAway(t *rows.Txn, holder registry.ID, away bool, at time.Time) {
	c := ReadCustomer(t, holder)
	switch last := len(c.Away) - 1; {
	case c.IsAway() == away:
		return
	case away: // begin an absence, and drop the oldest if the list is full
		c.Away = append(c.Away[max(0, len(c.Away)+1-maxAbsences):], [2]int64{at.Unix(), 0})
	default: // end the last absence, but not before its start
		c.Away[last][1] = max(at.Unix(), c.Away[last][0])
	}
	t.Put(rows.PrefixCustomer+string(holder), c)
}

// MarkAwayIfNoPlaces records that a customer has left, if they have no place any more.
func MarkAwayIfNoPlaces(t *rows.Txn, holder registry.ID, at time.Time) {
	if t.Account(holder).Live.Places == 0 {
		SetAway(t, holder, true, at)
	}
}

// FindDepartures looks up every customer with a place in the registry, and updates their absences. A holder can close the
// passport or move a strand without telling this gate. It returns the set of passports that could not be proved, whose
// customers are left unchanged.
func FindDepartures(ctx context.Context, s rows.Store, ps *parties.Resolver,
	now func() time.Time) (unchecked *sync.Map, _ error) {
	var lookups errgroup.Group
	var unreachable sync.Map // countries whose registry did not answer; their other customers are skipped
	unchecked = new(sync.Map)
	lookups.SetLimit(16)

	err := rows.Each(ctx, s, rows.PrefixAccount, func(key string, a rows.Account) error {
		id := registry.ID(key)
		if a.Live.Places == 0 || a.Erasing {
			return nil
		}
		if _, skip := unreachable.Load(id.Country()); skip {
			unchecked.Store(id, true)
			return nil
		}

		lookups.Go(func() error {
			holder := ps.FindWithRetries(ctx, id)
			if holder.Record != nil || holder.Closed {
				return updateAbsence(ctx, s, holder, now())
			}

			if holder.Unproved != nil {
				unchecked.Store(id, true)
			}
			if holder.Unreachable() {
				unreachable.Store(id.Country(), true)
			}
			return nil
		})
		return nil
	})
	return unchecked, errors.Join(err, lookups.Wait())
}

// updateAbsence records whether a customer's registry record still points to this vault, by listing the strand of one of
// their places. A change is dated to the record's last update.
func updateAbsence(ctx context.Context, s rows.Store, holder *parties.Resolved, now time.Time) error {
	at := holder.Updated
	if at.Unix() <= 0 { // an erased passport has no history
		at = now
	}

	inUse := func(p rows.Place) bool {
		// A wallet creates the place first, and adds its strand to the record afterwards. In between, the place counts as in
		// use.
		awaitsStrand := len(p.Strands) == 0 || p.Created > at.Unix()
		return p.Deleted == "" && (awaitsStrand || p.InRecord(holder.Record) != nil)
	}
	evaluate := func(t *rows.Txn) (away, changed bool) {
		away = holder.Closed || !slices.ContainsFunc(t.PlacesOf(holder.ID), inUse)
		a := t.Account(holder.ID)

		// Ignore a record that is older than the version (Seq) that a gate has already seen.
		changed = a.Live.Places > 0 && !holder.OlderThan(a) && away != ReadCustomer(t, holder.ID).IsAway()
		return away, changed
	}

	// Most customers have not changed, so look without a lock first.
	var changed bool
	err := s.View(ctx, func(t *rows.Txn) error {
		_, changed = evaluate(t)
		return nil
	})
	if err != nil || !changed {
		return ctx.Err() // one customer's damaged row must not stop the billing of the others
	}

	return s.Update(ctx, holder.ID, func(t *rows.Txn) error {
		if away, changed := evaluate(t); changed {
			SetAway(t, holder.ID, away, at)
		}
		return nil
	})
}
