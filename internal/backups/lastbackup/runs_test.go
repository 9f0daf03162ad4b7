package lastbackup

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBackupDatedDuringDowntimeIsUnexpected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data := t.TempDir()
		later := func() time.Time {
			time.Sleep(time.Minute)
			defer time.Sleep(time.Minute)
			return time.Now()
		}

		before := later()
		first := OpenUptimeHistory(data)
		first.ExtendCurrentPeriod("timeline", 10)
		during := later()
		first.Close()
		stopped := later()

		second := OpenUptimeHistory(data)
		second.ExtendCurrentPeriod("timeline", 10)
		present := later()
		expect := func(want bool, times map[string]time.Time) {
			t.Helper()
			for name, made := range times {
				if got := second.IsExpectedBackupTime(made); got != want {
					t.Errorf("IsExpectedBackupTime(%s) = %v, want %v", name, got, want)
				}
			}
		}
		expect(true, map[string]time.Time{"the first run": during, "this run": present})
		expect(false, map[string]time.Time{"before": before, "between the runs": stopped, "the future": present.Add(time.Hour)})

		// The server's data is rolled back while the server is running, but its uptime history is not.
		second.ExtendCurrentPeriod("timeline", 9)
		expect(false, map[string]time.Time{"the first run": during, "this run": present})

		second.AcceptLossUntil(stopped)
		second = OpenUptimeHistory(data)
		expect(true, map[string]time.Time{"before": before, "between the runs": stopped})
	})
}

func TestBackupFromBeforeUptimeHistoryIsExpected(t *testing.T) {
	for _, inherited := range []bool{false, true} {
		data := t.TempDir()
		made := time.Now().Add(-time.Hour).Truncate(time.Second)
		if !inherited {
			OpenUptimeHistory(data).ExtendCurrentPeriod("timeline", 1) // the current release does this before each backup
		}
		if err := OpenJournalTimestamp(data).Set(made); err != nil {
			t.Fatal(err)
		}

		OpenUptimeHistory(data).ExtendCurrentPeriod("timeline", 1)
		runs := OpenUptimeHistory(data)
		if runs.IsExpectedBackupTime(made) != inherited || runs.IsExpectedBackupTime(made.Add(time.Second)) {
			t.Errorf("inherited is %v, but the record is %+v", inherited, runs.stored)
		}
	}
}
