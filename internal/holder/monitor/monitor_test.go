package monitor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

func TestMonitor(t *testing.T) {
	t.Parallel()
	start, notices := time.Unix(1_795_000_000, 0), 0
	m := Monitor{Dir: wallet.Dir(t.TempDir()), Record: registry.NewID("xz", registry.OpIDOf([32]byte{1})), Grace: 6 * time.Hour,
		Tell: func(Notice) error { notices++; return nil }}
	passed := Monitor.Passed
	unreachable := func(m Monitor) error { return m.Failed(registry.Errorf(registry.Unavailable, "no answer")) }
	unverifiable := func(m Monitor) error { return m.Failed(registry.Errorf(registry.Unverifiable, "rewritten")) }
	changed := func(ops ...string) func(Monitor) error {
		return func(m Monitor) error { return m.Changed(Notice{about: ops}) }
	}
	for _, step := range []struct {
		name        string
		hour        time.Duration
		check       func(Monitor) error
		wantNotices int
	}{
		{"a short outage", 0, unreachable, 0}, {"it goes on", 5, unreachable, 0}, {"it is over", 6, passed, 0},
		{"another outage", 7, unreachable, 0}, {"it lasts", 13, unreachable, 1}, {"she knows", 14, unreachable, 0}, {"next day", 37, unreachable, 1},
		{"a change", 38, changed("a"), 1}, {"the same", 39, changed("a"), 0}, {"one more", 40, changed("a", "b"), 1},
		{"one was hers", 41, changed("b"), 0}, {"a reminder", 64, changed("b"), 1}, {"the clock went back", 1, changed("b"), 1},
		{"all is well", 65, passed, 0}, {"a lie", 66, unverifiable, 1},
	} {
		m.Now, notices = start.Add(step.hour*time.Hour), 0
		if err := step.check(m); err != nil || notices != step.wantNotices {
			t.Errorf("%s: told %d times, %v: expected %d", step.name, notices, err, step.wantNotices)
		}
	}

	path := filepath.Join(string(m.Dir), "checks", string(m.Record.Create())+".json")
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	notices = 0
	if err := unreachable(m); !errors.Is(err, registry.Invalid) || notices != 1 {
		t.Errorf("without its file: told %d times, %v: expected to be told at once", notices, err)
	}
}
