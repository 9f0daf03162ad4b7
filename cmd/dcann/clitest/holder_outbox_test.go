package clitest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// TestRetryAfterLostResponseWritesOnce runs each command that writes, and drops the registry's response. It then repeats the
// command, as the error message advises. The retry must not write again, and must print the result of the first run.
func TestRetryAfterLostResponseWritesOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "safe", "daily", "vault", "sign", "phone")
		twice := p.loseResponseAndRetry

		vault := twice("org", "create", "--rotation", p.file("vault"), "--sign-key", p.file("sign"), "--name", "Vault One's",
			"--role", "provider", "--endpoint", "https://vault.example/")
		twice("org", "status", "--accreditation-key", accreditation, "--outbox", p.dir, "--status", "active", vault)
		alice := twice("passport", "create", "--rotation", p.file("safe")+","+p.file("daily"))
		digest := twice("strand", "add", "--key", p.file("daily"), "--id", "shop", "--provider", vault, "--path", "s/1",
			"--visibility", "public", "--class", "PurchasesAndSpendingHabit", alice)
		twice("strand", "accept", "--any-path", "--key", p.file("sign"), "--provider", vault, "--strand="+digest, alice)
		twice("strand", "withdraw", "--key", p.file("sign"), "--provider", vault, "--strand="+digest, alice)
		twice("strand", "remove", "--yes", "--key", p.file("daily"), "--strand="+digest, alice)
		theft := twice("passport", "rotate", "--yes", "--key", p.file("daily"), "--rotation", p.file("phone"), alice)
		twice("passport", "recover", "--keep-keys", "--yes", "--key", p.file("safe"), "--undo", theft, alice)
		twice("passport", "update", "--key", p.file("safe"), "--grant-key", p.file("phone"), alice)
		twice("passport", "deactivate", "--yes", "--key", p.file("safe"), alice)
		twice("org", "update", "--yes", "--key", p.file("vault"), "--name", "Vault Two", vault)
		twice("org", "deactivate", "--yes", "--key", p.file("vault"), vault)

		// A passport can be erased only after the recovery window, so use a registry with a short window.
		const window = time.Second
		address, _ = devNode(t, func(c *node.Config) { c.RecoveryWindow = window })
		p = newPerson(t, address, "safe")
		bob := p.mustRun("passport", "create", "--rotation", p.file("safe"))
		p.mustRun("passport", "deactivate", "--yes", "--key", p.file("safe"), bob)
		var shown wire.Record
		if err := json.Unmarshal([]byte(p.mustRun("-o", "json", "passport", "show", bob)), &shown); err != nil {
			t.Fatal(err)
		}
		erasable := registry.Millis(shown.Updated).Add(window).Time()
		for !time.Now().After(erasable.Add(time.Millisecond)) {
			time.Sleep(time.Until(erasable) + 2*time.Millisecond)
		}
		p.loseResponseAndRetry("passport", "erase", "--yes", "--key", p.file("safe"), bob)
	})
}

// loseResponseAndRetry runs a command and drops its response. It then repeats the command, and returns the second run's stdout.
func (p *person) loseResponseAndRetry(args ...string) string {
	p.t.Helper()
	p.interceptPosts(dropResponse)
	code, _, stderr := p.run(p.t.Context(), args...)
	if code != program.ExitUnavailable || lastLine(stderr) != cli.FormatCommandLine(args) {
		p.t.Fatalf("dcann %v: exit code %d, %s: expected 3, and at the end what to type", args, code, stderr)
	}

	kept := p.outboxes()
	if len(kept) != 1 {
		p.t.Fatalf("dcann %v keeps %v: expected one file", args, kept)
	}
	if info, err := os.Stat(kept[0]); err != nil || info.Mode().Perm() != 0o600 {
		p.t.Errorf("%s has mode %v, %v: expected 0600", kept[0], info.Mode(), err)
	}

	p.interceptPosts(nil)
	before := p.mustRun("watch", "--until-now")
	output := p.mustRun(append([]string{"--timeout", "1m"}, args...)...)
	if after := p.mustRun("watch", "--until-now"); after != before || len(p.outboxes()) > 0 {
		p.t.Errorf("dcann %v did more the second time, or keeps a file still:\n%s\n%s\n%v", args, before, after, p.outboxes())
	}
	return output
}

// TestSupersededWriteIsSignedAgainOnRetry repeats commands whose responses were lost. Before each retry, the registry accepts
// newer changes.
func TestSupersededWriteIsSignedAgainOnRetry(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "safe", "daily", "vault", "sign")
		elsewhere := t.TempDir()
		lost := func(args ...string) []string {
			t.Helper()
			p.interceptPosts(dropResponse)
			if code, _, stderr := p.run(t.Context(), args...); code != program.ExitUnavailable {
				t.Fatalf("dcann %v: exit code %d, %s", args, code, stderr)
			}
			p.interceptPosts(nil)
			return args
		}

		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--sign-key", p.file("sign"), "--name", "Vault",
			"--role", "provider", "--endpoint", "https://vault.example/")

		// Retrying a superseded status change signs it again. The commands in between use a different outbox, as if on another
		// machine.
		status := []string{"org", "status", "--yes", "--accreditation-key", accreditation, vault, "--outbox"}
		p.mustRun(append(status, elsewhere, "--status", "active")...)
		suspend := lost(append(status, p.dir, "--status", "suspended")...)
		p.mustRun(append(status, elsewhere, "--status", "active")...)
		p.mustRun(suspend...)
		if shown := p.mustRun("org", "show", vault); !strings.Contains(shown, "suspended") {
			t.Errorf("after dcann %v:\n%s\nexpected the status suspended", suspend, shown)
		}
		p.mustRun(append(status, elsewhere, "--status", "active")...)

		// Retrying a superseded withdrawal also signs it again.
		alice := p.mustRun("passport", "create", "--rotation", p.file("safe")+","+p.file("daily"))
		digest := p.mustRun("strand", "add", "--key", p.file("daily"), "--id", "health", "--provider", vault, "--path", "s/1", alice)
		of := []string{"--key", p.file("sign"), "--provider", vault, "--strand=" + digest, alice}
		withdraw := lost(append([]string{"strand", "withdraw"}, of...)...)
		p.mustRun(append([]string{"strand", "accept", "--any-path", "--outbox", elsewhere}, of...)...)
		p.mustRun(withdraw...)
		if last := lastLine(p.mustRun("watch", "--until-now")); !strings.Contains(last, "withdrawn") {
			t.Errorf("after dcann %v: %s: expected a withdrawal as the last event", withdraw, last)
		}

		// The response to a deactivation is lost, and a recovery then undoes the deactivation. The first retry must fail and
		// report the undo. Only the second retry deactivates the passport again.
		end := lost("passport", "deactivate", "--yes", "--key", p.file("daily"), alice)
		undone, _ := p.readOutbox()
		p.mustRun("passport", "recover", "--keep-keys", "--yes", "--key", p.file("safe"), alice, "--undo", string(undone.Op))
		code, _, stderr := p.run(t.Context(), end...)
		if code != program.ExitRefused || !strings.Contains(stderr, "undone since") || len(p.outboxes()) > 0 {
			t.Errorf("exit code %d, %s, %v: expected to be told that it was undone", code, stderr, p.outboxes())
		}

		p.mustRun(end...)
		if shown := p.mustRun("passport", "show", alice); !strings.Contains(shown, "deactivated") {
			t.Errorf("after dcann %v, typed once more:\n%s\nexpected the status deactivated", end, shown)
		}
	})
}

// Setting the same organisation status repeatedly must not block the next status change. If a repeated status were given a future
// timestamp, the next change would look older, and the registry would reject it.
func TestRapidStatusChangesAreAllAccepted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "vault", "sign")
		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--sign-key", p.file("sign"), "--name", "Vault",
			"--role", "provider", "--endpoint", "https://vault.example/")
		status := []string{"org", "status", "--yes", "--accreditation-key", accreditation, vault, "--status"}
		for _, reason := range []string{"one", "two", "three"} {
			p.mustRun(append(status, "active")...)
			p.mustRun(append(status, "suspended", "--reason", reason)...)
		}
	})
}

// The outbox is a file that holds a signed write until the registry has responded. These cases check when that file is kept,
// reused and removed.
func TestOutboxKeepsWriteUntilRegistryResponds(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, *person){
		"saved before sending":                testSavedBeforeSending,
		"interrupted":                         testInterruptedWrite,
		"expired entry":                       testExpiredEntry,
		"concurrent commands":                 testConcurrentCommands,
		"pending entry blocks others":         testPendingEntryBlocksOthers,
		"another key under the old name":      testReplacedKeyFile,
		"unwritable stdout":                   testUnwritableStdout,
		"a key file with a name in Latin-1":   testLatin1KeyName,
		"refused":                             testPermanentRefusal,
		"over a quota":                        testQuotaRefusal,
		"the address is that of a web server": testNonRegistryResponse,
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				address, _ := devNode(t)
				test(t, newPerson(t, address, "a", "b", "c"))
			})
		})
	}
}

// A write must be saved in the outbox before it is sent, and the JSON error must say how to retry.
func testSavedBeforeSending(t *testing.T, p *person) {
	var sent atomic.Int32
	p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		if l, _ := p.readOutbox(); l.Object != string(body) {
			t.Errorf("the outbox has %s: expected what is sent, %s", l.Object, body)
		}
		sent.Add(1)
		dropRequest(w, r, backend)
	})

	code, stdout, stderr := p.run(t.Context(), "passport", "create", "-o", "json", "--rotation", p.file("a"))
	if code != program.ExitUnavailable || stdout != "" || sent.Load() != 1 {
		t.Errorf("exit code %d, stdout %q, %d requests: expected %d, no output, and 1 request",
			code, stdout, sent.Load(), program.ExitUnavailable)
	}

	var last struct {
		Error struct{ Kind, ID, Again, Outbox string }
	}
	if err := json.Unmarshal([]byte(stderr), &last); err != nil {
		t.Fatalf("%v: %s", err, stderr)
	}

	e := last.Error
	create := strings.HasPrefix(last.Error.Again, "dcann passport create")
	if e.Kind != "unavailable" || !strings.HasPrefix(e.ID, "did:dcann:") || e.Outbox != p.outboxes()[0] || !create {
		t.Errorf("got the error %+v: expected the identifier, the outbox's path, and the command to retry", e)
	}
}

// After an interrupt, repeating the command returns the passport from the first run. Only a third run creates a new passport.
func testInterruptedWrite(t *testing.T, p *person) {
	ctx, interrupt := context.WithCancel(t.Context())
	p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		backend.ServeHTTP(httptest.NewRecorder(), r)
		interrupt()
		<-r.Context().Done()
	})

	create := []string{"passport", "create", "--rotation", p.file("a")}
	code, _, stderr := p.run(ctx, create...)
	if code != program.ExitUnavailable || lastLine(stderr) != cli.FormatCommandLine(create) {
		t.Errorf("exit code %d: %s: expected %d, and the command as the last line", code, stderr, program.ExitUnavailable)
	}

	l, _ := p.readOutbox()
	p.interceptPosts(nil)
	if id := p.mustRun(create...); id != string(l.ID) {
		t.Errorf("the second command made %s, the first %s", id, l.ID)
	}
	if id := p.mustRun(create...); id == string(l.ID) {
		t.Errorf("the third command returned %s again: expected a new passport", id)
	}
}

// An outbox entry that is too old for the registry to accept is replaced by a newly signed one.
func testExpiredEntry(t *testing.T, p *person) {
	create := []string{"passport", "create", "--rotation", p.file("a")}
	p.interceptPosts(dropRequest)
	p.run(t.Context(), create...)
	p.interceptPosts(nil)

	// Replace the entry with one that was signed an hour ago.
	l, path := p.readOutbox()
	key, err := wallet.ReadKey(p.file("a"))
	if err != nil {
		t.Fatal(err)
	}
	old, err := wallet.Create("xz", rogue.PassportWithKeys(key)).Letter(key, time.Now().Add(-time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	old.Command = l.Command
	old.Same = l.Same
	text, err := wire.Encode(old)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}

	code, id, stderr := p.run(t.Context(), create...)
	if code != program.ExitOK || id == string(old.ID) || !strings.Contains(stderr, string(old.ID)) || len(p.outboxes()) > 0 {
		t.Errorf("exit code %d, %s, %s: expected a passport that is signed anew", code, id, stderr)
	}
	p.mustRun("passport", "show", id)
}

func testConcurrentCommands(t *testing.T, p *person) {
	var made sync.Map
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() { made.Store(p.mustRun("passport", "create", "--rotation", p.file("a")), true) })
	}
	all.Wait()

	count := 0
	made.Range(func(any, any) bool {
		count++
		return true
	})
	if count != 4 || len(p.outboxes()) > 0 {
		t.Errorf("four commands at once made %d passports, and left %v: expected 4, and no outbox", count, p.outboxes())
	}
}

// While a key's outbox holds an unacknowledged write, other commands with that key are refused.
func testPendingEntryBlocksOthers(t *testing.T, p *person) {
	id := p.mustRun("passport", "create", "--rotation", p.file("a")+","+p.file("b"))
	p.interceptPosts(dropResponse)
	first := []string{"passport", "update", "--key", p.file("a"), "--grant-key", p.file("c"), id}
	p.run(t.Context(), first...)
	p.interceptPosts(nil)

	code, _, stderr := p.run(t.Context(), "passport", "deactivate", "--yes", "--key", p.file("a"), id)
	if code != program.ExitUsage || lastLine(stderr) != cli.FormatCommandLine(first) {
		t.Errorf("exit code %d, %s: expected to be told of the command before", code, stderr)
	}

	p.mustRun("passport", "update", "--key", p.file("b"), "--auth-key", p.file("c"), id) // key b has its own outbox
	p.mustRun(first...)
	p.mustRun("passport", "deactivate", "--yes", "--key", p.file("a"), id)
}

// If a key file has changed, repeating the same command line must not send the old outbox entry.
func testReplacedKeyFile(t *testing.T, p *person) {
	create := []string{"passport", "create", "--key", p.file("a"), "--rotation", p.file("a") + "," + p.file("b")}
	p.interceptPosts(dropRequest)
	p.run(t.Context(), create...)
	p.interceptPosts(nil)

	if err := os.Remove(p.file("b")); err != nil {
		t.Fatal(err)
	}
	key := p.mustRun("key", "new", "--out", p.file("b"))
	if shown := p.mustRun("passport", "show", p.mustRun(create...)); !strings.Contains(shown, key) {
		t.Errorf("the passport belongs to a key that is gone: %s", shown)
	}
}

// If the result cannot be printed, the outbox entry stays, so that a retry prints the same passport.
func testUnwritableStdout(t *testing.T, p *person) {
	create := []string{"passport", "create", "--rotation", p.file("a")}
	var stderr bytes.Buffer
	code := run(t.Context(), create, strings.NewReader(""), fullDiskWriter{}, &stderr,
		[]string{"DCANN_REGISTRY=" + p.registryProxy.URL})
	if code != program.ExitRefused || !strings.Contains(stderr.String(), "no space left") {
		t.Errorf("exit code %d: %s: expected a failure that names the full disk", code, &stderr)
	}
	if id := p.mustRun(create...); !strings.Contains(stderr.String(), id) {
		t.Errorf("the second command made %s, and the first another: %s", id, &stderr)
	}
}

func testLatin1KeyName(t *testing.T, p *person) {
	key := p.file("caf\xe9")
	if err := os.Rename(p.file("a"), key); err != nil {
		t.Logf("this file system takes no such name, so no user has one: %v", err)
		return
	}

	p.interceptPosts(dropResponse)
	create := []string{"passport", "create", "-o", "json", "--rotation", key}
	code, _, stderr := p.run(t.Context(), create...)
	if code != program.ExitUnavailable || !strings.Contains(stderr, `"outbox"`) {
		t.Errorf("exit code %d, %s: expected an error that names the outbox", code, stderr)
	}

	l, _ := p.readOutbox()
	p.interceptPosts(nil)
	if made := p.mustRun(create...); !strings.Contains(made, string(l.ID)) {
		t.Errorf("the second command made %s, the first %s", made, l.ID)
	}
}

// A write that the registry rejects, here because of a wrong key, is removed from the outbox.
func testPermanentRefusal(t *testing.T, p *person) {
	id := p.mustRun("passport", "create", "--rotation", p.file("a"))
	code, _, stderr := p.run(t.Context(), "passport", "update", "--key", p.file("b"), "--grant-key", p.file("c"), id)
	if code != program.ExitRefused || !strings.Contains(stderr, "forbidden") || len(p.outboxes()) > 0 {
		t.Errorf("exit code %d, %s, %v: expected forbidden, and no outbox", code, stderr, p.outboxes())
	}
}

// testQuotaRefusal checks that a write is removed from the outbox if a quota rejects its first attempt. If the response to an
// earlier attempt was lost, the write must stay in the outbox, because the registry may have accepted that attempt.
func testQuotaRefusal(t *testing.T, p *person) {
	id := p.mustRun("passport", "create", "--rotation", p.file("a"))
	update := []string{"passport", "update", "--key", p.file("a"), "--grant-key", p.file("c"), id}
	quota := func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.Header().Set("Retry-After", "3600") // longer than any --retry, so the command fails at once
		w.WriteHeader(http.StatusTooManyRequests)
		fmt.Fprint(w, `{"type":"about:blank","status":429,"detail":"3 an hour"}`)
	}

	p.interceptPosts(quota)
	if code, _, stderr := p.run(t.Context(), update...); code != program.ExitRefused || len(p.outboxes()) > 0 {
		t.Errorf("exit code %d, %s: expected to keep nothing", code, stderr)
	}

	p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		p.interceptPosts(quota)
		dropResponse(w, r, backend)
	})
	code, _, stderr := p.run(t.Context(), append(update, "--retry", "1m")...)
	if l, _ := p.readOutbox(); code != program.ExitRefused || l.ID != registry.ID(id) {
		t.Errorf("exit code %d, %s: expected to keep what may have been taken", code, stderr)
	}
}

// testNonRegistryResponse sends a write to a web server that is not a registry. That server's response must not make the command
// sign a second write.
func testNonRegistryResponse(t *testing.T, p *person) {
	create := []string{"passport", "create", "--rotation", p.file("a")}
	p.interceptPosts(dropResponse)
	p.run(t.Context(), create...)
	l, _ := p.readOutbox()
	for _, status := range []int{http.StatusOK, http.StatusNotFound, http.StatusForbidden, http.StatusBadGateway} {
		p.interceptPosts(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(status)
			fmt.Fprint(w, "<h1>Hello</h1>")
		})
		code, _, stderr := p.run(t.Context(), create...)
		if code == program.ExitOK || !strings.Contains(stderr, "not a registry") {
			t.Errorf("status %d: exit code %d, %s: expected a failure that says it is not a registry", status, code, stderr)
		} else if !strings.Contains(stderr, p.outboxes()[0]+": delete that file to give it up") {
			t.Errorf("status %d: %s: expected to be told how to give it up", status, stderr)
		}
	}

	p.interceptPosts(nil)
	if id := p.mustRun(create...); id != string(l.ID) {
		t.Errorf("the last command made %s, the first %s", id, l.ID)
	}
}
