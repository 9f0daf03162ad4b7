package clitest

import (
	"io"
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
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// "dcann watch" keeps separate state for each list, and identifies a list by its file name. A list on stdin has no name. Even so,
// the command must not miss a passport change when such a list is edited.
func TestWatchLosesNoChangeWhenStdinListIsEdited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "a.pem", "b.pem", "c.pem", "grant.pem")
		alice := p.mustRun("passport", "create", "--rotation", p.file("a.pem"), "--grant-key", "one="+p.file("grant.pem"))
		bob := p.mustRun("passport", "create", "--rotation", p.file("b.pem"))
		carol := p.mustRun("passport", "create", "--rotation", p.file("c.pem"))
		update := func(flag, value string) {
			p.mustRun("passport", "update", "--yes", "--key", p.file("a.pem"), flag, value, alice)
		}

		// The watch function runs "dcann watch" once, with the given arguments and the given lines on stdin.
		watch := func(typed string, piped ...string) commandResult {
			var stdout, stderr strings.Builder
			args := []string{"watch", "--unverified", "--until-now", "--registry", address, "--wallet", p.file("company")}
			args = append(args, strings.Fields(typed)...)
			code := run(t.Context(), args, strings.NewReader(strings.Join(piped, "\n")), &stdout, &stderr, nil)
			return commandResult{t: t, code: code, stdout: stdout.String(), stderr: stderr.String()}
		}

		// Alice's key is removed, and Bob joins the list. The removal is reported once.
		//
		// The argument "-" makes the command read the list from stdin. In the expected output, a leading "!" marks text that must
		// be absent.
		watch("-", alice).expect(program.ExitOK, "first answers: 1 active", "!--state")
		update("--remove", "one")
		watch(alice+" "+carol).expect(program.ExitOK, "first answers: 2 active") // an unrelated watch must not consume the change
		watch("-", alice, bob).expect(program.ExitOK, "key one is gone", "first answers: 1 active", "--state")
		watch("-", alice, bob).expect(program.ExitOK, "!"+alice)

		// Each version of the list has its own state. A run with only Alice therefore reports the removal again: that list may
		// belong to another job, which has not seen the removal.
		watch("-", alice).expect(program.ExitOK, "key one is gone")

		// Switch back to an earlier version of the list, whose state file has never recorded the key "two". The key's removal
		// must still be reported.
		update("--grant-key", "two="+p.file("grant.pem"))
		watch("-", bob, alice).expect(program.ExitOK, "key two is new", "!key one")
		update("--remove", "two")
		watch("-", alice).expect(program.ExitOK, "key two is gone")

		// Make all state files two months old. The next run must delete the files of the other list versions, without losing a
		// change.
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

// "dcann watch DID" prints the same entries as a read of the whole log, but fetches only the record's entries and their
// neighbours. This shortcut reveals the identifiers to the registry, so the command uses it only if there are few identifiers and
// the log is long.
func TestWatchingFewRecordsDoesNotReadWholeLog(t *testing.T) {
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
	cursor, _, _ := strings.Cut(lastLine(p.mustRun("watch", "--until-now")), " ")
	_, last, _ := strings.Cut(cursor, ".")

	// While the variable "long" is true, the proxy pretends that the log has a million entries, mostly for other records.
	const longSize = "1000000"
	var long, fromStart, named atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(address)))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		after := r.URL.Query().Get(wire.ParamAfter)
		switch {
		case strings.Contains(r.URL.Path, "did:"):
			named.Store(true)
		case r.URL.Path == wire.PathEvents && after == "":
			fromStart.Store(true)
		case r.URL.Path == wire.PathEvents && strings.HasSuffix(after, ".999999"):
			r.URL.RawQuery = strings.Replace(r.URL.RawQuery, ".999999", "."+last, 1)
		case r.URL.Path == wire.PathCheckpoint && long.Load():
			honest := httptest.NewRecorder()
			forward.ServeHTTP(honest, r)
			lines := strings.Split(honest.Body.String(), "\n")
			lines[1] = longSize
			w.Header().Set("Content-Type", honest.Header().Get("Content-Type"))
			_, _ = io.WriteString(w, strings.Join(lines, "\n"))
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()

	many := []string{alice}
	for i := range byte(10) {
		many = append(many, string(registry.NewID(registry.ID(alice).Country(), registry.OpIDOf([32]byte{i}))))
	}
	for _, c := range []struct {
		args        []string
		long, skips bool
		entries     int
	}{
		{args: []string{alice}, long: true, skips: true, entries: 2},
		{args: []string{shop}, long: true, skips: true, entries: 3},
		{args: []string{unregisteredID}, long: true, skips: true},
		{args: many[:10], long: true, skips: true, entries: 2},
		{args: many, long: true, entries: 2},
		{args: []string{alice}, entries: 2},
	} {
		long.Store(c.long)
		fromStart.Store(false)
		named.Store(false)
		got := p.mustRun(append([]string{"watch", "--until-now", "--registry", proxy.URL}, c.args...)...)
		if fromStart.Load() == c.skips || named.Load() != c.skips {
			t.Errorf("%+v: read from the start: %t; named an identifier: %t", c, fromStart.Load(), named.Load())
		}

		named.Store(false)
		want := p.mustRun(append([]string{"watch", "--until-now", "--registry", proxy.URL, "--after", "0"}, c.args...)...)
		if got != want || strings.Count(got, c.args[0]) != c.entries || named.Load() {
			t.Errorf("%+v: --after 0 named an identifier: %t; got\n%s\nwant\n%s", c, named.Load(), got, want)
		}
	}
}

// A restored registry starts a new log, which the old trust file does not list. "dcann watch" reports each problem once, and
// recovers without a restart when the file is updated.
func TestWatchReloadsTrustFileAfterRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var current atomic.Pointer[rogue.Snapshot]
		node := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if view := current.Load(); view != nil {
				view.ServeHTTP(w, r)
				return
			}
			w.WriteHeader(http.StatusBadGateway)
		}))
		defer node.Close()

		original := rogue.New()
		current.Store(new(original.SealAndSnapshot()))
		p := newPerson(t, node.URL)
		trust := p.writeFile("trust.txt", "log "+original.VerifierKey()+" "+node.URL+"\nquorum none\n")
		watch := startCommand(t, nil, "watch", "--wallet", p.file("company"), "--trust", trust, "--answers", string(original.Alice))
		defer watch.SignalAndWait(os.Interrupt)
		expectOnce := func(text string) {
			t.Helper()
			time.Sleep(time.Minute)
			if n := strings.Count(watch.CapturedOutput(), text); n != 1 {
				t.Fatalf("the output has %q %d times, want once", text, n)
			}
		}
		expectOnce("first answers: 1 active")

		current.Store(nil)
		expectOnce("WARNING: no new answer")

		restored := original.RestoreFromBackup(original)
		restored.DeactivateAlice()
		current.Store(new(restored.SealAndSnapshot()))
		expectOnce("get the new trust file")

		p.writeFile("trust.txt", "log")
		expectOnce("cannot be reloaded")

		p.writeFile("trust.txt", "log "+restored.VerifierKey()+" "+node.URL+"\nquorum none\n")
		expectOnce("-> deactivated")
		expectOnce("all identifiers have an answer again")
	})
}
