package walletdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// The monitor reports a change or an invalid proof at once, and an outage after the grace period. It then sends daily reminders.
func TestMonitorReportsChangesAndOutages(t *testing.T) {
	t.Parallel()
	start := time.Unix(1_795_000_000, 0)
	notices := 0
	m := RecordMonitor{
		Dir:    wallet.Dir(t.TempDir()),
		Record: registry.NewID("xz", registry.OpIDOf([32]byte{1})),
		Grace:  6 * time.Hour,
		Notify: func(HolderNotice) error {
			notices++
			return nil
		},
	}

	// The possible results of checking the passport.
	passed := RecordMonitor.SaveSuccessfulCheck
	unreachable := func(m RecordMonitor) error {
		return m.ReportFailedCheck(registry.Errorf(registry.Unavailable, "no answer"))
	}
	unverifiable := func(m RecordMonitor) error {
		return m.ReportFailedCheck(registry.Errorf(registry.Unverifiable, "rewritten"))
	}
	changed := func(ops ...string) func(RecordMonitor) error {
		return func(m RecordMonitor) error { return m.ReportChanges(HolderNotice{about: ops}) }
	}

	// The steps build on each other. The outage that begins in hour 7 is reported 6 hours later, and a reminder follows 24 hours
	// after a notice.
	for _, step := range []struct {
		name        string
		hour        time.Duration
		check       func(RecordMonitor) error
		wantNotices int
	}{
		{name: "a short outage", hour: 0, check: unreachable, wantNotices: 0},
		{name: "it goes on", hour: 5, check: unreachable, wantNotices: 0},
		{name: "it is over", hour: 6, check: passed, wantNotices: 0},
		{name: "another outage", hour: 7, check: unreachable, wantNotices: 0},
		{name: "the grace period ends", hour: 13, check: unreachable, wantNotices: 1},
		{name: "already notified", hour: 14, check: unreachable, wantNotices: 0},
		{name: "next day", hour: 37, check: unreachable, wantNotices: 1},
		{name: "a change", hour: 38, check: changed("a"), wantNotices: 1},
		{name: "the same", hour: 39, check: changed("a"), wantNotices: 0},
		{name: "one more", hour: 40, check: changed("a", "b"), wantNotices: 1},
		{name: "one change is acknowledged", hour: 41, check: changed("b"), wantNotices: 0},
		{name: "a reminder", hour: 64, check: changed("b"), wantNotices: 1},
		{name: "the clock went back", hour: 1, check: changed("b"), wantNotices: 1},
		{name: "all is well", hour: 65, check: passed, wantNotices: 0},
		{name: "misbehaviour", hour: 66, check: unverifiable, wantNotices: 1},
	} {
		m.Now = start.Add(step.hour * time.Hour)
		notices = 0
		if err := step.check(m); err != nil || notices != step.wantNotices {
			t.Errorf("%s: got %d notices, error %v; want %d notices", step.name, notices, err, step.wantNotices)
		}
	}

	// With a corrupt state file, the monitor cannot time the grace period, so it notifies at once.
	path := filepath.Join(string(m.Dir), "checks", string(m.Record.Create())+".json")
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	notices = 0
	if err := unreachable(m); !errors.Is(err, registry.Invalid) || notices != 1 {
		t.Errorf("corrupt state file: got %d notices, error %v; want 1 notice, error Invalid", notices, err)
	}
}
