//go:build e2e

package recipes

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/grant"
)

// row is one stored grant: a file in an example shop's "grants" directory.
type row struct {
	Text     string  `json:"text"`
	Name     string  `json:"name"`
	Provider string  `json:"provider"`
	Due      float64 `json:"due,omitzero"`
}

// The type jobs runs the JavaScript and Python versions of a job, each on its own database. Both databases get the same grants.
type jobs struct {
	*fixture
	t         *testing.T
	customers map[string]*holder // keyed by row name
	stored    map[string]bool    // the rows that must exist
}

// This test runs the job docs/recipes/changes.* after each event that can happen to a grant. Each run must resume (check at the
// gate) only the expected grants, which proves that the job does not check every grant. The job must learn which rows to delete
// from the grant feed, or from a reset of that feed.
func TestRecipeLearnsOfEndedGrantsFromFeed(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newFixture(t)
	s.installWheel(t)
	j := jobs{s, t, map[string]*holder{}, map[string]bool{}}

	address := testkit.FreeAddress(t)
	front := startFront(t, address)
	own := s.registerProvider(t, strings.Replace(front.URL, "127.0.0.1", "localhost", 1)+"/")
	gate := s.startGate(t, "--http", address, "--sign-key", "own-1.pem")

	for _, name := range []string{"ann", "ben", "cleo", "dan", "eve", "fay", "gus", "kim"} {
		j.add(name, own)
	}
	j.add("hal", s.variables["vault"])
	j.add("ida", s.variables["vault"])
	expired, err := grant.Parse(s.variables["expired_grant"])
	check(t, err)
	j.store("old", expired)
	j.addStrayFiles()
	j.run("the first run", "ann ben cleo dan eve fay gus hal ida kim", "old")
	j.run("no news", "", "")

	j.revoke("ann")
	j.run("a revocation", "", "ann")

	j.wallet("ben", `grant renew --yes "Corner Shop"`)
	j.wallet("cleo", `strand move purchases --to "$vault2" --yes`)
	j.failWrites(func(l language) string { return l.changes })
	j.run("a renewal and a move", "ben cleo", "")
	j.run("the successors are still due", "ben cleo", "")
	j.revoke("ben")
	j.revoke("cleo")
	j.run("revoked successors", "", "ben cleo")

	front.setForged(j.customers["dan"].grant.Name, j.customers["hal"].grant.Name)
	j.run("a feed that names a live grant, and another provider's", "dan", "")
	front.setForged()

	j.revoke("dan")
	gate.SignalAndWait(syscall.SIGTERM)
	s.shell(t, `dcann key new --out own-2.pem
		dcann org update --key own.pem --replace own-2.pem --yes "$own"
		dcann prove "$own"`)
	gate = s.startGate(t, "--http", address, "--sign-key", "own-2.pem")
	j.run("a receipt with the provider's former key", "", "dan")

	j.revoke("eve")
	j.revoke("hal")
	gate.SignalAndWait(syscall.SIGTERM)
	j.runAndExit(1, "a provider is down", "", "hal")
	gate = s.startGate(t, "--http", address, "--sign-key", "own-2.pem", "--admin", "unix:own.sock")
	front.failResumes.Store(true)
	j.runAndExit(1, "its feed works, but resume fails", "", "")
	front.failResumes.Store(false)
	j.run("the next run retries", "", "eve")

	// The restore loses a receipt that the jobs have read. The gate replays Fay's revocation from the revocation journal. Joe's
	// grant and Kim's renewed grant postdate the backup and stay lost, because the journal holds only the IDs of grants.
	s.shell(t, `dcann gate backup --data own --admin unix:own.sock --revocations own.journal --to own.backup`)
	j.add("joe", own)
	j.run("a grant after the backup", "joe", "")
	j.revoke("fay")
	j.revoke("joe")
	j.wallet("kim", `grant renew --yes "Corner Shop"`)
	j.revoke("kim")
	gate.SignalAndWait(syscall.SIGTERM)
	s.shell(t, `rm -r own; dcann gate restore --data own --revocations own.journal own.backup`)
	s.startGate(t, "--http", address, "--sign-key", "own-2.pem")
	j.run("a restore", "gus", "fay joe kim")
	j.run("no news after the restore", "", "")

	j.revoke("gus")
	front.hideReceipts.Store(true)
	j.run("a feed that hides a revocation", "", "")
	j.skipWeek()
	j.run("a week later", "ida", "gus")
}

func (j jobs) add(name, provider string) {
	j.customers[name] = j.newHolderAt(j.t, provider)
	j.store(name, j.customers[name].grant)
}

func (j jobs) store(name string, g *grant.Grant) {
	j.storeRow(name, row{Text: g.Text(), Name: string(g.Name), Provider: string(g.Aud)})
}

func (j jobs) storeRow(name string, r row) {
	j.stored[name] = true
	for _, l := range languages {
		j.write(l, name, r)
	}
}

func (j jobs) wallet(name, command string) {
	j.t.Helper()
	j.customers[name].run(j.t, command)
}

func (j jobs) revoke(name string) {
	j.t.Helper()
	j.wallet(name, `grant revoke "Corner Shop"`)
}

func (j jobs) skipWeek() {
	for _, l := range languages {
		for name, r := range j.read(l) {
			r.Due -= (7 * 24 * time.Hour).Seconds()
			j.write(l, name, r)
		}
	}
}

// The method run executes the grant feed job in both languages. The "resumed" and "deleted" arguments list the expected row
// names, separated by spaces. A row counts as resumed if it has a new grant or a later due time.
func (j jobs) run(step, resumed, deleted string) {
	j.t.Helper()
	j.runAndExit(0, step, resumed, deleted)
}

// runAndExit is like jobs.run, but the jobs must exit with the given code.
func (j jobs) runAndExit(code int, step, resumed, deleted string) {
	j.t.Helper()
	for name := range strings.FieldsSeq(deleted) {
		delete(j.stored, name)
	}

	for _, l := range languages {
		before := j.read(l)
		got := proc.Run(j.t, j.jobCommand(l, l.changes))
		after := j.read(l)

		left := slices.Sorted(maps.Keys(after))
		changed := slices.DeleteFunc(slices.Clone(left), func(name string) bool {
			return after[name].Name == before[name].Name && after[name].Due <= before[name].Due
		})
		wantLeft := slices.Sorted(maps.Keys(j.stored))
		if got.Code != code || !slices.Equal(left, wantLeft) || strings.Join(changed, " ") != resumed {
			j.t.Fatalf("%s, %s: the job resumed %s and kept %s, want [%s] and %s. It exited with %d:\n%s%s",
				step, l.name, changed, left, resumed, wantLeft, got.Code, got.Stdout, got.Stderr)
		}
	}
}

// jobCommand returns a command that runs the given job as the demo's shop, on the database for language l.
func (j jobs) jobCommand(l language, job string) *exec.Cmd {
	return j.shellCommand(`cd "$1"; cp "$shop_key" sign.pem; COMPANY=$shop `+job, l.name)
}

func (j jobs) read(l language) map[string]row {
	files, err := filepath.Glob(filepath.Join(j.dir, l.name, "grants", "*"))
	check(j.t, err)

	rows := map[string]row{}
	for _, file := range files {
		if name := filepath.Base(file); name == "lost+found" || strings.HasPrefix(name, ".") {
			continue
		}
		text, err := os.ReadFile(file)
		check(j.t, err)
		var r row
		check(j.t, json.Unmarshal(text, &r))
		rows[filepath.Base(file)] = r
	}
	return rows
}

func (j jobs) write(l language, name string, r row) {
	dir := filepath.Join(j.dir, l.name, "grants")
	check(j.t, os.MkdirAll(dir, 0o700))
	text, err := json.Marshal(r)
	check(j.t, err)
	check(j.t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
}
