package gate

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
)

// MaintenanceBacklog describes the progress of background work on a gate's store.
type MaintenanceBacklog struct {
	Erasures int // erased customers whose leftover data is still being searched for
	Passes   []StoreScanProgress
}

// StoreScanProgress describes the current or last run of a background scan of the whole store.
type StoreScanProgress struct {
	Name    string
	Running bool
	Began   time.Time
	Items   int64 // the rows or files that the run has visited
}

// lateErasure is how long an erasure may stay unfinished before the gate warns.
const lateErasure = 7 * day

func readBacklog(ctx context.Context, s rows.Store) (b MaintenanceBacklog, _ error) {
	customers := map[string]bool{}
	for _, queue := range []string{rows.PrefixErasedRows, rows.PrefixErasedFiles} {
		err := rows.ForEachRow(ctx, s, queue, func(_ string, w erase.QueuedErasure) error {
			customers[w.Customer] = true
			return nil
		})
		if err != nil {
			return b, err
		}
	}
	b.Erasures = len(customers)

	err := s.View(ctx, func(t *rows.Txn) error {
		for _, e := range rows.Scan[storewalk.PassState](t, rows.PrefixPass, "", rows.PageSize) {
			b.Passes = append(b.Passes, StoreScanProgress{e.Key, e.Value.IsRunning(), rows.TimeOrZero(e.Value.Began), e.Value.Items})
		}

		var row rows.IntegrityCheckProgress
		if t.Get(rows.KeyIntegrityCheck, &row) {
			b.Passes = append(b.Passes, StoreScanProgress{"scrub", row.After != "", rows.TimeOrZero(row.Began), row.Checked})
		}
		return nil
	})
	return b, err
}

// backlogWarnings returns warnings about overdue background work, for Gate.ReadinessChecks.
func backlogWarnings(ctx context.Context, s rows.Store, scrubEvery time.Duration, now time.Time) (all []string) {
	_ = s.View(ctx, func(t *rows.Txn) error { // Gate.ReadinessChecks reports store errors itself
		for _, queue := range []string{rows.PrefixErasedRows, rows.PrefixErasedFiles} {
			oldest := rows.Scan[erase.QueuedErasure](t, queue, "", 1)
			if len(oldest) > 0 && now.Sub(time.Unix(oldest[0].Value.Time, 0)) > lateErasure {
				all = append(all, "the search for an erased customer's remains has not finished within a week: "+
					"look for failures in the server log")
				break
			}
		}

		var row rows.IntegrityCheckProgress
		t.Get(rows.KeyIntegrityCheck, &row)
		if row.After != "" && row.Began != 0 && now.Sub(time.Unix(row.Began, 0)) > scrubEvery {
			all = append(all, fmt.Sprintf("the integrity check takes longer than scrub-files-every, %s: "+
				"look for failures in the server log, or raise that setting", scrubEvery))
		}
		return nil
	})
	return all
}
