package watch

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The tests of whole runs are in cmd/dcann/clitest.

func TestRecordTrackedByFeedIsStillLookedUpDaily(t *testing.T) {
	now := time.Now()
	proved := &wire.Proof{Origin: "registry.example/xz", AsOf: wire.Time(registry.MillisOf(now))}
	var r row
	r.track(LookupResult{Record: &wire.Record{Proof: proved}, Tokens: []string{"xz:1"}}, now)
	if left := r.due.Millis().Time().Sub(now); !r.tracked || left < 17*time.Hour || left > 24*time.Hour {
		t.Errorf("tracked: %t, due in %s; want a tracked row that is due in 18 to 24 hours", r.tracked, left)
	}
}

// Looking up all customers of a changed provider must not delay the report of one customer's removed key.
func TestRecordChangeHasHigherPriorityThanProviderChange(t *testing.T) {
	rows := []*row{
		{tokens: []string{"xz:alice", "xz:vault"}}, {tokens: []string{"xz:bob", "xz:vault"}},
		{countries: []registry.Country{"xy"}}, {tokens: []string{"xz:carol"}, countries: []registry.Country{"xz"}},
	}
	markChanged(rows, map[string]bool{"xz:alice": true, "xz:vault": true, "xy": true})
	for i, want := range []priority{urgent, soon, soon, inRound} {
		if rows[i].wanted != want {
			t.Errorf("row %d has the priority %d, want %d", i, rows[i].wanted, want)
		}
	}
}

// The feed may list a change while the row's first lookup is still running, before the row's tokens are known.
func TestChangeDuringLookupIsNotMissed(t *testing.T) {
	env := Env{Now: time.Now, Logf: t.Logf}
	w, err := Open(env, IDList{Items: []Item{{ID: "alice"}}}, StateFileConfig{File: t.TempDir() + "/state"})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()

	record := &wire.Record{Status: registry.Active, Proof: &wire.Proof{Origin: "registry.example/xz"}}
	j := &job{rows: w.list.rows, changed: map[string]bool{"xz:1": true}, answers: []LookupResult{{Record: record, Tokens: []string{"xz:1"}}}}
	if err := w.finish(j); err != nil {
		t.Fatal(err)
	}
	if r := w.list.rows[0]; r.tracked || r.wanted != urgent {
		t.Errorf("tracked: %t, priority %d; want another lookup at once", r.tracked, r.wanted)
	}
}
