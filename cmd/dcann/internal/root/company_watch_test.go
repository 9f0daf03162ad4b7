package root

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/wire"
)

// dcann watch keeps state for each list. A list on stdin has no name, so editing it must not lose a change to a
// passport.
func TestWatchKeepsChangesWhenAPipedListChanges(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "a.pem", "b.pem", "c.pem", "grant.pem")
		alice := p.mustRun("passport", "create", "--rotation", p.file("a.pem"), "--grant-key", "one="+p.file("grant.pem"))
		bob := p.mustRun("passport", "create", "--rotation", p.file("b.pem"))
		carol := p.mustRun("passport", "create", "--rotation", p.file("c.pem"))
		update := func(flag, value string) {
			p.mustRun("passport", "update", "--yes", "--key", p.file("a.pem"), flag, value, alice)
		}

		// watch runs dcann watch once, with typed as its arguments and piped as the lines of stdin.
		watch := func(typed string, piped ...string) commandResult {
			var stdout, stderr strings.Builder
			args := []string{"watch", "--unverified", "--until-now", "--registry", address, "--wallet", p.file("company")}
			args = append(args, strings.Fields(typed)...)
			code := run(t.Context(), args, strings.NewReader(strings.Join(piped, "\n")), &stdout, &stderr, nil)
			return commandResult{t: t, code: code, stdout: stdout.String(), stderr: stderr.String()}
		}

		// Alice's key is removed, and Bob joins the list. The removal is reported once. "-" reads the list from stdin, and a
		// leading "!" marks a text that the output must not have.
		watch("-", alice).expect(program.ExitOK, "first answers: 1 active", "!--state")
		update("--remove", "one")
		watch(alice+" "+carol).expect(program.ExitOK, "first answers: 2 active") // an unrelated watch must not consume the change
		watch("-", alice, bob).expect(program.ExitOK, "key one is gone", "first answers: 1 active", "--state")
		watch("-", alice, bob).expect(program.ExitOK, "!"+alice)

		// The first list may be another job's, which has not heard of the change.
		watch("-", alice).expect(program.ExitOK, "key one is gone")

		// A list returns to an earlier version, which has never seen the second key.
		update("--grant-key", "two="+p.file("grant.pem"))
		watch("-", bob, alice).expect(program.ExitOK, "key two is new", "!key one")
		update("--remove", "two")
		watch("-", alice).expect(program.ExitOK, "key two is gone")

		// The files of old versions are deleted, and no change is lost with them.
		pattern := p.file("company/watch/unnamed/*")
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if err := os.Chtimes(file, time.Time{}, time.Now().AddDate(0, -2, 0)); err != nil {
				t.Fatal(err)
			}
		}

		update("--grant-key", "three="+p.file("grant.pem"))
		watch("-", bob).expect(program.ExitOK, "!first answers")
		if left, _ := filepath.Glob(pattern); len(left) != 1 {
			t.Errorf("%d of %d files are left: expected only that of the last list", len(left), len(files)+1)
		}
		watch("-", alice).expect(program.ExitOK, "key three is new")
	})
}

// dcann watch DID prints the same entries as a read of the whole journal, but fetches only those around the record's own.
func TestWatchOfOneRecordSkipsTheJournal(t *testing.T) {
	address, accreditation := devNode(t)
	p := newPerson(t, address, "a.pem", "org.pem", "grant.pem")
	create := func() string {
		return p.mustRun("--proof-wait", "0", "passport", "create", "--rotation", p.file("a.pem"))
	}
	create()
	alice := create()
	shop := p.mustRun("--proof-wait", "0", "org", "create", "--rotation", p.file("org.pem"), "--name", "Shop",
		"--role", "recipient")
	p.mustRun("org", "status", "--accreditation-key", accreditation, "--status", "active", shop)
	p.mustRun("--proof-wait", "0", "passport", "update", "--key", p.file("a.pem"), "--grant-key", p.file("grant.pem"), alice)
	p.mustRun("prove", create())

	var fromStart atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(address)))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == wire.PathEvents && !r.URL.Query().Has(wire.ParamAfter) {
			fromStart.Store(true)
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()

	for id, count := range map[string]int{alice: 2, shop: 3, unregisteredID: 0} {
		got := p.mustRun("watch", "--until-now", "--registry", proxy.URL, id)
		want := p.mustRun("watch", "--until-now", "--after", "0", id)
		if got != want || strings.Count(got, id) != count || fromStart.Load() {
			t.Errorf("%s: read from the start: %t; got\n%s\nwant %d entries:\n%s", id, fromStart.Load(), got, count, want)
		}
	}
}
