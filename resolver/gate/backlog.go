package gate

import (
	"context"
	"fmt"
	"time"
)

// Backlog says how far the background work on a gate's store is.
type Backlog struct {
	Erasures int // erased customers whose remains are still searched for
	Passes   []PassProgress
}

// PassProgress describes the current or last run of a pass: background work that walks a whole store.
type PassProgress struct {
	Name    string
	Running bool
	Began   time.Time
	Items   int64 // the rows or files that the run has visited
}

// lateErasure is how long an erasure may wait before the gate warns.
const lateErasure = 7 * day

func readBacklog(ctx context.Context, s store) (b Backlog, _ error) {
	customers := map[string]bool{}
	for _, queue := range []string{prefixErasedRows, prefixErasedFiles} {
		err := each(ctx, s, queue, func(_ string, w waitingErasure) error {
			customers[w.Customer] = true
			return nil
		})
		if err != nil {
			return b, err
		}
	}
	b.Erasures = len(customers)

	err := s.view(ctx, func(t *txn) error {
		for _, e := range scan[passRow](t, prefixPass, "", pageSize) {
			b.Passes = append(b.Passes, PassProgress{e.key, e.value.running(), timeOrZero(e.value.Began), e.value.Items})
		}

		var row scrubRow
		if t.get(keyScrub, &row) {
			b.Passes = append(b.Passes, PassProgress{"scrub", row.After != "", timeOrZero(row.Began), row.Checked})
		}
		return nil
	})
	return b, err
}

// backlogWarnings returns the lines for Gate.Ready about work that is late.
func backlogWarnings(ctx context.Context, s store, scrubEvery time.Duration, now time.Time) (all []string) {
	_ = s.view(ctx, func(t *txn) error { // Ready has checked the store
		for _, queue := range []string{prefixErasedRows, prefixErasedFiles} {
			oldest := scan[waitingErasure](t, queue, "", 1)
			if len(oldest) > 0 && now.Sub(time.Unix(oldest[0].value.Time, 0)) > lateErasure {
				all = append(all, "the search for an erased customer's remains has not finished within a week: look for failures in the log")
				break
			}
		}

		var row scrubRow
		t.get(keyScrub, &row)
		if row.After != "" && row.Began != 0 && now.Sub(time.Unix(row.Began, 0)) > scrubEvery {
			all = append(all, fmt.Sprintf("the check of all files takes longer than scrub-files-every, %s: "+
				"look for failures in the log, or raise that setting", scrubEvery))
		}
		return nil
	})
	return all
}
