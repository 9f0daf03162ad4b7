package storewalk

import (
	"context"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
)

// countingPass returns a pass (a resumable background scan) over 1,000 pages. The pass is due once, and counts the pages that it
// visits.
func countingPass(visits *int) Pass {
	count := func(_ context.Context, after string, step ProgressFunc) error {
		done, _ := strconv.Atoi(after)
		for page := done + 1; page <= 1000; page++ {
			*visits++
			if err := step(strconv.Itoa(page), rows.PageSize); err != nil {
				return err
			}
		}
		return nil
	}

	due := func(_ context.Context, last PassState) (string, error) {
		if last.Goal != "" {
			return "", nil
		}
		return "once", nil
	}
	return Pass{Name: "count", Due: due, Stages: func(string) []Stage { return []Stage{count} }}
}

// A pass saves its position. The same gate can resume it immediately, and another gate can do so after the lease expires.
func TestStoreWalkIsThrottledAndResumable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db, err := boltdb.Open(filepath.Join(t.TempDir(), "rows"))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()

		// The steps share one store. A pass visits ten pages a second, and one gate at a time holds its lease.
		for _, c := range []struct {
			name        string
			journal     string        // identifies the gate
			pause       time.Duration // the wait before the run starts
			life        time.Duration // the time until the run is cancelled
			least, most int           // expected range of visits
		}{
			// At ten pages a second, a run of 35 seconds visits 350 pages.
			{name: "the first run", journal: "a", pause: 0, life: 35 * time.Second, least: 349, most: 351},
			{name: "another gate during the lease", journal: "b", pause: 0, life: time.Hour, least: 0, most: 0},
			{name: "a restart", journal: "a", pause: 0, life: 35 * time.Second, least: 349, most: 351},
			// 300 of the 1,000 pages are left. The run also repeats the pages that were visited after the last saved position.
			{name: "another gate after the lease", journal: "b", pause: rows.TaskLeaseTTL, life: time.Hour, least: 300, most: 410},
			{name: "after the end", journal: "a", pause: rows.TaskLeaseTTL, life: time.Hour, least: 0, most: 0},
		} {
			time.Sleep(c.pause)
			visits := 0
			runner := &Runner{
				Pass:    countingPass(&visits),
				Store:   rows.NewStore(db),
				Journal: c.journal,
				Now:     time.Now,
				Polling: make(chan struct{}, 1),
			}

			ctx, cancel := context.WithTimeout(t.Context(), c.life)
			err := runner.StartOrResume(ctx)
			cancel()
			if visits < c.least || visits > c.most {
				t.Fatalf("%s: got %d visits (error %v), want %d to %d", c.name, visits, err, c.least, c.most)
			}
		}
	})
}
