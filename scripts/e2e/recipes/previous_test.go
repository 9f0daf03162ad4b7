//go:build e2e

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/released"
)

// TestOldRecipesWorkWithCurrentServers runs the previous release's docs/recipes, unchanged, against the current servers. The
// recipes run with both the previous and the current libraries. A company that has copied the recipes may upgrade the libraries
// either before or after the servers.
func TestOldRecipesWorkWithCurrentServers(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	previous, err := released.Latest().SourceDir(t.Context())
	check(t, err)

	for name, libraries := range map[string]string{"its libraries": previous, "current libraries": e2e.RepoRoot()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newProjectFrom(t, previous, libraries)
			s.install(t)
			s.startServers(t)

			t.Run("shops", s.testLibraries) // this subtest also installs the wheel
			t.Run("jobs", s.testJobsFollowGrants)
			t.Run("Go", s.testGoRead)
		})
	}

	t.Run("stock libraries", func(t *testing.T) {
		t.Parallel()
		s := newProjectFrom(t, previous, e2e.RepoRoot())
		s.install(t)
		s.startServers(t)

		t.Run("grants", s.testGrants)
		t.Run("logins", s.testFlaskLogins)
	})

	t.Run("providers", func(t *testing.T) {
		t.Parallel()
		testProviders(t, previous, 1)
	})
}

// testJobsFollowGrants checks that the daily job and the grant feed job keep an active grant, follow a move, and delete a revoked
// grant.
func (s *fixture) testJobsFollowGrants(t *testing.T) {
	j := jobs{s, t, map[string]*holder{}, map[string]bool{}}
	for _, name := range []string{"ann", "ben", "cleo"} {
		j.add(name, s.variables["vault"])
	}
	j.run("the first run", "ann ben cleo", "")

	j.revoke("ann")
	j.run("a revocation", "", "ann")
	j.wallet("ben", `strand move purchases --to "$vault2" --yes`)
	j.run("a move", "ben", "")

	j.wallet("cleo", `strand move purchases --to "$vault2" --yes`)
	j.runDaily("a move", "", 0)
	j.revoke("ben")
	j.revoke("cleo")
	j.add("dan", s.variables["vault"])
	j.runDaily("revoked successors", "ben cleo", 0)
}

// testGoRead builds read.go with the fixture's libraries, and checks that it reads a holder's file.
func (s *fixture) testGoRead(t *testing.T) {
	proc.Output(t, exec.Command("go", "build", "-C", s.libraries, "-o", filepath.Join(s.dir, "read"), filepath.Join(s.dir, "read.go")))

	h := s.newHolder(t)
	got := s.shell(t, `echo '{"shoes":38}' | dcann --wallet "$1" vault put purchases/2026.json - >&2
		mkdir go; cd go
		cp "$shop_key" sign.pem
		echo "$2" > alice.grant
		../read "$DCANN_ZONE" "$DCANN_ZONE_ROOT"`, h.wallet, h.grant.Text())
	if got != `{"shoes":38}` {
		t.Errorf("read.go printed %q, want the holder's file", got)
	}
}

// loginBlock matches the manual's commands for logging in without a browser. They define the shell functions sign_in and browse.
var loginBlock = regexp.MustCompile("(?s)# Test your login in CI\n.*?```sh\n(.*?\n)sign_in \"")

// testFlaskLogins signs a holder in at both Flask applications, through the demo's connector.
func (s *fixture) testFlaskLogins(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(s.dir, "authlib_login.py"))
	check(t, err)
	filledIn := strings.NewReplacer(
		`"CLIENT_ID"`, `"app"`,
		"CLIENT_SECRET", s.variables["CONNECTOR_SECRET"],
		"https://shop.example/id", s.variables["CONNECTOR_ISSUER"],
		"https://shop.example", s.variables["APP_URL"],
	).Replace(string(text))
	check(t, os.WriteFile(filepath.Join(s.dir, "filled_in.py"), []byte(filledIn), 0o600))

	login := loginBlock.FindStringSubmatch(e2e.ReadFile(t, "docs/apps/connector.md"))[1]
	for _, app := range []struct{ name, start, path, want string }{
		{"app.py", `app.py`, "/login", "Oolong"},
		{"authlib_login.py", `-m flask --app filled_in.py run --port "${APP_URL##*:}"`, "/", "ada@example.org"},
	} {
		server := s.startApp(t, "exec /usr/bin/python3 "+app.start)
		page := s.shell(t, `cd "$1"; export DCANN_WALLET=$1/wallet
			{`+"\n"+login+`
				dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$vault"
				echo "${3/2026-03-14/$(date -u +%F)}" | dcann vault put "purchases/purchase/$(date -u +%Y-%m).test.ndjson" -
			} >&2
			browse --location "$(sign_in "$APP_URL$2")"`, t.TempDir(), app.path, tea)
		if !strings.Contains(page, app.want) {
			t.Errorf("after the login, %s shows %q, want %s", app.name, page, app.want)
		}
		server.SignalAndWait(os.Kill)
	}
}
