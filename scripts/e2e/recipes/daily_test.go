//go:build e2e

package recipes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// TestDailyRecipeChecksStoredGrants runs docs/recipes/daily.*. TestLibrariesAgreeOnGrantStatus covers the individual grant states.
func TestDailyRecipeChecksStoredGrants(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newFixture(t)
	s.installWheel(t)
	j := jobs{s, t, map[string]*holder{}, map[string]bool{}}

	j.add("ann", s.variables["vault"])
	j.add("ben", s.variables["vault2"])
	j.add("cleo", s.variables["vault2"])
	j.add("dan", s.variables["vault2"])
	j.addStrayFiles()
	j.store("old", rogue.Must(grant.Parse(s.variables["expired_grant"])))
	j.runDaily("the first run", "old", 0)

	j.wallet("ben", `strand move purchases --to "$vault" --yes`)
	j.failWrites(func(l language) string { return l.daily })
	j.runDaily("a move", "", 0)
	for _, l := range languages {
		if got := j.read(l)["ben"]; got.Text == j.customers["ben"].grant.Text() || got.Provider != s.variables["vault"] {
			t.Errorf("%s: after a move, the row is %+v, want the successor", l.name, got)
		}
	}
	j.revoke("ben")
	j.runDaily("a revoked successor", "ben", 0)

	j.storeRow("bad", row{Text: "no grant", Provider: s.variables["vault2"]})
	j.revoke("cleo")
	j.runDaily("a failure before a revocation", "cleo", 1)
	j.store("bad", j.customers["dan"].grant)

	for _, l := range languages {
		j.write(l, "expired", row{Text: s.variables["expired_grant"], Provider: s.variables["vault"]})
		empty := filepath.Join(j.dir, l.name, "grants", "empty")
		check(t, os.WriteFile(empty, nil, 0o600))
		list := filepath.Join(j.dir, l.name, "grants", "list")
		check(t, os.WriteFile(list, []byte("[]"), 0o600))

		got := proc.Run(t, j.jobCommand(l, l.daily))
		if got.Code != 1 || !strings.Contains(got.Stderr, "failed grants/empty") || !strings.Contains(got.Stdout, "ended grants/expired") {
			t.Errorf("%s: with an empty file, the job exited with %d, want 1, its name, and the other grants checked:\n%s%s",
				l.name, got.Code, got.Stdout, got.Stderr)
		}
		check(t, os.Remove(empty))
		check(t, os.Remove(list))
	}

	// Ann's vault stops responding, which pauses her grant. The job must fail if more than a tenth of the grants are paused. It
	// must therefore fail with nine grants in total, and succeed with ten.
	for i := range 6 {
		j.store(fmt.Sprint("dan", i), j.customers["dan"].grant)
	}
	s.shell(t, `kill -STOP "$vault_pid"`)
	defer s.shell(t, `kill -CONT "$vault_pid"`)
	j.runDaily("more than a tenth is paused", "", 1)
	j.store("dan6", j.customers["dan"].grant)
	j.runDaily("a tenth is paused", "", 0)

	j.revoke("dan")
	for _, printed := range j.runDaily("revocations beside a silent vault", "bad dan dan0 dan1 dan2 dan3 dan4 dan5 dan6", 0) {
		if strings.LastIndex(printed, "ended") > strings.Index(printed, "paused") {
			t.Errorf("the silent vault has delayed another provider's grants:\n%s", printed)
		}
	}
}

// addStrayFiles adds lost+found and .DS_Store to each database directory. The jobs must ignore them.
func (j jobs) addStrayFiles() {
	for _, l := range languages {
		dir := filepath.Join(j.dir, l.name, "grants")
		check(j.t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700))
		check(j.t, os.WriteFile(filepath.Join(dir, ".DS_Store"), []byte{0, 0xff}, 0o600))
	}
}

// failWrites makes every file write fail, and runs a job that has changes to store. The job must fail, and change no row.
func (j jobs) failWrites(job func(language) string) {
	j.t.Helper()
	for _, l := range languages {
		before := j.read(l)
		got := proc.Run(j.t, j.jobCommand(l, "prlimit --fsize=0 "+job(l)))
		if got.Code != 1 || !maps.Equal(j.read(l), before) {
			j.t.Fatalf("%s: without room, the job exited with %d, want 1 and the same rows:\n%s", l.name, got.Code, got.Stderr)
		}
	}
}

// runDaily runs the daily job in both languages, and returns their output. The "deleted" argument names the rows that the jobs
// must delete.
func (j jobs) runDaily(step, deleted string, wantCode int) (printed []string) {
	j.t.Helper()
	for name := range strings.FieldsSeq(deleted) {
		delete(j.stored, name)
	}

	for _, l := range languages {
		got := proc.Run(j.t, j.jobCommand(l, l.daily))
		left := slices.Sorted(maps.Keys(j.read(l)))
		wantLeft := slices.Sorted(maps.Keys(j.stored))
		if got.Code != wantCode || !slices.Equal(left, wantLeft) {
			j.t.Fatalf("%s, %s: the job kept %s and exited with %d, want %s and %d:\n%s%s",
				step, l.name, left, got.Code, wantLeft, wantCode, got.Stdout, got.Stderr)
		}
		printed = append(printed, got.Stdout)
	}
	return printed
}
