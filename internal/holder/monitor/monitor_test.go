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
	start, told := time.Unix(1_795_000_000, 0), 0
	m := Monitor{Dir: wallet.Dir(t.TempDir()), Record: registry.NewID("xz", registry.OpIDOf([32]byte{1})), Grace: 6 * time.Hour,
		Tell: func(Notice) error { told++; return nil }}
	passed := Monitor.Passed
	away := func(m Monitor) error { return m.Failed(registry.Errorf(registry.Unavailable, "no answer")) }
	lies := func(m Monitor) error { return m.Failed(registry.Errorf(registry.Unverifiable, "rewritten")) }
	news := func(ops ...string) func(Monitor) error {
		return func(m Monitor) error { return m.Changed(Notice{about: ops}) }
	}
	for _, step := range []struct {
		name  string
		hour  time.Duration
		check func(Monitor) error
		tells int
	}{
		{"a short outage", 0, away, 0}, {"it goes on", 5, away, 0}, {"it is over", 6, passed, 0},
		{"another outage", 7, away, 0}, {"it lasts", 13, away, 1}, {"she knows", 14, away, 0}, {"next day", 37, away, 1},
		{"a change", 38, news("a"), 1}, {"the same", 39, news("a"), 0}, {"one more", 40, news("a", "b"), 1},
		{"one was hers", 41, news("b"), 0}, {"a reminder", 64, news("b"), 1}, {"the clock went back", 1, news("b"), 1},
		{"all is well", 65, passed, 0}, {"a lie", 66, lies, 1},
	} {
		m.Now, told = start.Add(step.hour*time.Hour), 0
		if err := step.check(m); err != nil || told != step.tells {
			t.Errorf("%s: told %d times, %v: expected %d", step.name, told, err, step.tells)
		}
	}

	path := filepath.Join(string(m.Dir), "checks", string(m.Record.Create())+".json")
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	told = 0
	if err := away(m); !errors.Is(err, registry.Invalid) || told != 1 {
		t.Errorf("without its file: told %d times, %v: expected to be told at once", told, err)
	}
}
