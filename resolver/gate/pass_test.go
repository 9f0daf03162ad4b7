package gate

import (
	"context"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// countingPass visits 1,000 pages once, and counts the visits.
func countingPass(visits *int) pass {
	count := func(_ context.Context, after string, step stepFunc) error {
		done, _ := strconv.Atoi(after)
		for page := done + 1; page <= 1000; page++ {
			*visits++
			if err := step(strconv.Itoa(page), pageSize); err != nil {
				return err
			}
		}
		return nil
	}
	due := func(_ context.Context, last passRow) (string, error) {
		if last.Goal != "" {
			return "", nil
		}
		return "once", nil
	}
	return pass{name: "count", due: due, stages: func(string) []stage { return []stage{count} }}
}

func TestPassIsPacedAndResumes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows, err := boltdb.Open(filepath.Join(t.TempDir(), "rows"))
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()

		for _, c := range []struct {
			name, journal string
			pause, life   time.Duration
			least, most   int // visits
		}{
			{"the first run", "a", 0, 35 * time.Second, 349, 351},
			{"another gate during the lease", "b", 0, time.Hour, 0, 0},
			{"a restart", "a", 0, 35 * time.Second, 349, 351},
			{"another gate after the lease", "b", leaseLife, time.Hour, 300, 410},
			{"after the end", "a", leaseLife, time.Hour, 0, 0},
		} {
			time.Sleep(c.pause)
			visits := 0
			runner := &passRunner{pass: countingPass(&visits), store: newStore(rows), journal: c.journal, now: time.Now,
				polling: make(chan struct{}, 1)}
			ctx, cancel := context.WithTimeout(t.Context(), c.life)
			err := runner.resume(ctx)
			cancel()
			if visits < c.least || visits > c.most {
				t.Fatalf("%s: %d visits, %v: expected %d to %d", c.name, visits, err, c.least, c.most)
			}
		}
	})
}

func TestScrubPausesFitThePeriod(t *testing.T) {
	for _, size := range []usage{{}, {Files: 1e6, Bytes: 1 << 40}, {Files: 1e8}, {Files: 1e9, Bytes: 1 << 50}} {
		pace := paceFor(size, DefaultScrubEvery)
		slowest := float64(size.Files)*scrubPause.Seconds() + float64(size.Bytes)/scrubRate
		pauses := slowest * pace.pauses / float64(pace.workers)
		if pace.pauses <= 0 || pauses > DefaultScrubEvery.Seconds()/4+1 {
			t.Errorf("%+v: the pace %+v pauses for %.0f s: expected up to a quarter of a week", size, pace, pauses)
		}
	}
}
