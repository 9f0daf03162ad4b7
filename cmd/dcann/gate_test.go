package main

import (
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func TestGateProviderCommands(t *testing.T) {
	t.Parallel()
	s := newGateScene(t, "")
	ctx, alice := t.Context(), string(s.alice)
	s.says(cli.ExitUnavailable, "no gate answers", "invite")
	s.start("--invitations", "--max-file-bytes", "1KiB")
	s.says(cli.ExitUnavailable, "is in use by process")
	s.until(func() error {
		if _, err := s.client().Place(ctx, "purchases", ""); !errors.Is(err, vault.InvitationNeeded) {
			return errors.Join(errors.New("expected that an invitation is needed"), err)
		}
		return nil
	})
	s.says(cli.ExitUsage, "expected more than 0", "invite", "--valid", "0s")
	code, _, _ := strings.Cut(s.says(cli.ExitOK, "good for one passport", "invite"), "\n")
	c := s.settle(code)
	if err := c.put("large", strings.Repeat("x", 1025)); !errors.Is(err, vault.TooLarge) {
		t.Errorf("a file above --max-file-bytes: %v", err)
	}
	name := c.mustGive()
	list := s.says(cli.ExitOK, "", "place", "list")
	if !regexp.MustCompile(alice + ` +purchases +` + s.path + ` +1 +5 bytes`).MatchString(list) {
		t.Errorf("the list is\n%s", list)
	}

	s.says(cli.ExitOK, "blocked", "block", alice)
	s.says(cli.ExitOK, `"blocked": true`, "place", "list", "-o", "json")
	c.shopGets(name, grant.StrandGone)
	s.says(cli.ExitOK, "unblocked", "unblock", alice)
	c.shopGets(name, "")
	s.says(cli.ExitRefused, "never had a place", "block", string(s.shop))

	s.says(cli.ExitOK, "removed", "file", "remove", s.path+"/a.txt")
	c.shopGets(name, vault.NotFound)
	s.says(cli.ExitRefused, "no such file", "file", "remove", s.path+"/a.txt")
	s.says(cli.ExitOK, "removed", "place", "remove", s.path)
	c.shopGets(name, grant.Revoked)

	// An account may have the name of a route for monitoring.
	s.says(cli.ExitRefused, "reserves", "place", "add", alice, "old", "dcann/readyz")
	s.says(cli.ExitOK, "has the place", "place", "add", alice, "old", "metrics")
	s.path = "metrics"
	s.check(c.put("readyz", "mine"))
	if text, err := c.content(c.Session, "readyz"); text != "mine" {
		t.Errorf("%q, %v", text, err)
	}
	s.says(cli.ExitOK, "[]", "place", "list", "--gone", "-o", "json")
	s.must("passport", "deactivate", "--key", s.file("alice.pem"), alice)
	s.until(func() error {
		if _, list := s.gate("place", "list", "--gone"); !strings.Contains(list, "metrics") {
			return errors.New("the place of a deactivated passport is not listed: " + list)
		}
		return nil
	})
	if log := s.log(); strings.Contains(log, code) || strings.Contains(log, "a.txt") {
		t.Error("the log has an invitation or the name of a file")
	}
	s.until(func() error { // a line comes after its answer
		for _, call := range []string{"invite", "block", "files/remove"} {
			if !regexp.MustCompile(`"operator's call" \S.* call="POST /v1/` + call + `" arguments=.* outcome=done`).MatchString(s.log()) {
				return errors.New("the log lacks the call " + call)
			}
		}
		return nil
	})
}

func TestAProviderBillsAndErasesACustomer(t *testing.T) {
	t.Parallel()
	s := newGateScene(t, "")
	alice := string(s.alice)
	s.says(cli.ExitUsage, "expected at least 24h", "--keep-grants", "1h")
	s.start("--invitations")
	id := regexp.MustCompile(`its id is (\w+)`).FindStringSubmatch(s.says(cli.ExitOK, "", "invite"))[1]
	s.says(cli.ExitOK, "cancelled", "invitation", "cancel", id)
	s.says(cli.ExitRefused, "no invitation has this id", "invitation", "cancel", id)
	code, _, _ := strings.Cut(s.says(cli.ExitOK, "", "invite", "--label", "=Anna Berg", "--plan", "@plus", "--quota", "5"), "\n")
	c := s.settle(code)
	s.says(cli.ExitOK, "by "+alice, "invitation", "list")
	s.says(cli.ExitOK, ",'=Anna Berg,'@plus,5,,redeemed,", "invitation", "list", "-o", "csv")
	name := c.mustGive()
	c.shopGets(name, "")

	s.check(c.put("a.txt", "again"))
	if err := c.put("a.txt", "third"); !errors.Is(err, vault.Quota) || !strings.Contains(err.Error(), "room again from") {
		t.Errorf("a vault full of versions: %v", err)
	}
	s.until(func() error { // a read is counted after its answer
		row := regexp.MustCompile(alice + `,'=Anna Berg,'@plus,active,[-\d]+,5,,1,1,1,5,5,[-\d]+,10,5,10\n`)
		if _, bill := s.gate("customer", "list", "-o", "csv"); !row.MatchString(bill) {
			return errors.New("the bill is\n" + bill)
		}
		return nil
	})
	s.says(cli.ExitOK, ",2099-01,0,0,0\n", "customer", "list", "--month", "2099-01", "-o", "csv")
	if bill := s.says(cli.ExitOK, "", "customer", "list", "--month", "2020-01", "-o", "csv"); strings.Contains(bill, alice) {
		t.Errorf("the bill of a month before she joined is\n%s", bill)
	}
	s.says(cli.ExitUsage, "--yes", "customer", "purge", alice)
	s.says(cli.ExitOK, "deleted versions: 0 bytes", "customer", "purge", "--yes", alice)
	s.check(c.put("a.txt", "third"))
	s.says(cli.ExitUsage, "expected --label", "customer", "set", alice)
	s.says(cli.ExitOK, "=Anna Berg", "customer", "set", "--quota", "0", alice)
	s.check(c.put("a.txt", "beyond her earlier quota"))
	s.says(cli.ExitOK, "leads to the folder anna@example.org", "place", "add", alice, "mail", "anna@example.org")

	s.says(cli.ExitUsage, "--yes", "customer", "erase", alice)
	s.says(cli.ExitOK, "erased "+alice, "customer", "erase", "--yes", alice)
	s.says(cli.ExitOK, "nothing was erased", "customer", "erase", alice)
	s.says(cli.ExitRefused, "was erased", "customer", "show", alice)
	c.shopGets(name, grant.Revoked)
	s.says(cli.ExitOK, "verified", "backup", "--to", s.file("backup"))
	s.stop(syscall.SIGTERM)
	for _, root := range []string{"data", "revocations", "log", "backup"} {
		s.check(filepath.WalkDir(s.file(root), func(path string, _ fs.DirEntry, err error) error {
			content, _ := os.ReadFile(path) // a directory has none
			for _, trace := range []string{alice, "Anna Berg", "anna@"} {
				if strings.Contains(string(content), trace) {
					t.Errorf("%s has %s", path, trace)
				}
			}
			return err
		}))
	}
}

// TestAGateChangesToPostgres follows the steps of docs/gate.md.
func TestAGateChangesToPostgres(t *testing.T) {
	t.Parallel()
	store := storagetest.Postgres(t)(t)
	s := newGateScene(t, "")
	s.start()
	c, backup := s.settle(""), s.file("backup")
	kept, revoked := c.mustGive(), c.mustGive()
	s.stop(syscall.SIGTERM)
	s.start("--read-only")
	s.says(cli.ExitOK, "verified", "backup", "--without-files", "--to", backup)
	if err := c.put("b.txt", "lost"); !errors.Is(err, vault.Unavailable) {
		t.Errorf("a write to a read-only gate: %v", err)
	}
	_, err := c.Revoke(t.Context(), revoked)
	s.check(err)
	s.stop(syscall.SIGTERM)
	s.says(cli.ExitUsage, "needs the gate's journal", "restore", "--migrate", "--store", store, "--revocations", s.file("new"), backup)
	s.says(cli.ExitOK, "later revocations replayed: 1", "restore", "--migrate", "--store", store, backup)
	s.start("--store", store)
	s.says(cli.ExitOK, "newest format", "upgrade")
	s.check(os.Remove(s.dataFile("gate.db")))
	c.shopGets(kept, "")
	c.shopGets(revoked, grant.Revoked)
}

func TestGateBackupAndRestore(t *testing.T) {
	t.Parallel()
	s := newGateScene(t, "")
	s.start()
	c, backup := s.settle(""), s.file("backup")
	kept, revoked := c.mustGive(), c.mustGive()
	s.says(cli.ExitOK, "with the content of files", "backup", "--to", backup)
	s.says(cli.ExitUsage, "exists", "backup", "--to", backup)
	s.says(cli.ExitOK, "without the content of files", "backup", "--without-files", "--to", s.file("rows"))
	_, err := c.Revoke(t.Context(), revoked)
	s.check(err)
	s.says(cli.ExitUnavailable, "is in use by process", "restore", backup)

	// A file that the disk has lost stops no backup, and is named.
	s.check(c.put("long", strings.Repeat("x", 3<<20)))
	blobs, _ := filepath.Glob(s.dataFile("files/*/*"))
	for _, blob := range blobs {
		if info, err := os.Stat(blob); err == nil && info.Size() == 5 {
			s.check(os.Remove(blob))
			s.check(c.put("a.txt", "again"))
		}
	}
	said := s.says(cli.ExitRefused, "no good copy of 1 of the files", "backup", "--to", s.file("partial"))
	if said += s.must("backup", "show", s.file("partial")); strings.Contains(said, "verified") {
		t.Errorf("a backup that lacks a file: %s", said)
	}
	s.says(cli.ExitOK, s.path+"/a.txt (a deleted version)", "file", "damaged", "--scrub")
	s.stop(syscall.SIGKILL)
	s.says(cli.ExitRefused, "a gate has used this store", "restore", backup)

	s.check(os.RemoveAll(s.file("data")))
	whole, err := os.ReadFile(backup)
	s.check(errors.Join(err, os.WriteFile(s.file("cut"), whole[:len(whole)-1], 0o600)))
	s.says(cli.ExitRefused, "not the backup of a gate", "restore", s.config)
	s.says(cli.ExitRefused, "damaged or cut off", "restore", s.file("cut"))
	s.says(cli.ExitRefused, "did not finish")
	s.says(cli.ExitOK, "frequencies count anew", "restore", "--data", s.file("trial"), backup)
	s.says(cli.ExitOK, "later revocations replayed: 1", "restore", backup)
	s.start()
	testkit.Eventually(t, "the gate warns that its journal is on the disk of its store", func() bool { // its log has a queue
		return strings.Contains(s.log(), "the journal and the store share a disk")
	})
	c.shopGets(kept, "")
	c.shopGets(revoked, grant.Revoked)

	s.stop(syscall.SIGKILL)
	s.check(errors.Join(os.RemoveAll(s.file("data")), os.Rename(s.file("revocations"), s.file("elsewhere"))))
	s.says(cli.ExitUsage, "no such file", "restore", "--replay", s.file("mistyped"), backup)
	s.says(cli.ExitOK, `"paused": 0`, "restore", "--data", s.file("other"), "--replay", s.file("elsewhere"), "-o", "json", backup)
	s.says(cli.ExitOK, "2 grants are paused", "restore", backup)
	s.start()
	c.shopGets(revoked, grant.Paused)
	c.shopGets(kept, grant.Paused)
	s.check(c.confirm(kept))
	c.shopGets(kept, "")
}

// TestGateUnderAServiceManager runs a gate with the environment that its unit gives it.
func TestGateUnderAServiceManager(t *testing.T) {
	t.Parallel()
	s := newGateScene(t, "")
	dir, err := os.MkdirTemp("", "dcann-notify-") // the path of a socket must be short
	s.check(err)
	defer os.RemoveAll(dir)
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "s")})
	s.check(err)
	defer manager.Close()
	s.check(manager.SetReadDeadline(time.Now().Add(patience)))
	hear := func(want string) {
		for said, buf := "", make([]byte, 4096); !strings.Contains(said, want); {
			n, err := manager.Read(buf)
			s.check(err)
			said = string(buf[:n])
		}
	}
	s.env = []string{"NOTIFY_SOCKET=" + manager.LocalAddr().String(), "WATCHDOG_USEC=3000000"}
	s.start()
	hear("READY=1")
	hear("WATCHDOG=1")
	s.check(s.cmd.Process.Signal(syscall.SIGHUP))
	c := s.settle("")

	monitor := s.ready.Load().Monitor
	if status, text := s.get(&s.transport, monitor+"/readyz"); status != http.StatusOK || text != "ok\n" {
		t.Errorf("readyz: %d %s", status, text)
	}
	_, metrics := s.get(&s.transport, monitor+"/metrics")
	if !strings.Contains(metrics, `dcann_gate_requests_total{code="201",reason="",route="data"} 1`) ||
		strings.Contains(metrics, "did:") {
		t.Errorf("the metrics are\n%s", metrics)
	}
	page, err := os.ReadFile("../../docs/gate.md")
	s.check(err)
	shared, err := os.ReadFile("../../docs/monitoring.md")
	s.check(err)
	_, ofAll, _ := strings.Cut(string(shared), "\n## The other servers\n")
	for _, m := range regexp.MustCompile(`# TYPE (dcann_\w+)`).FindAllStringSubmatch(metrics, -1) {
		if !strings.Contains(string(page)+ofAll, "`"+m[1]+"`") {
			t.Errorf("docs/gate.md lacks the metric %s", m[1])
		}
	}
	for _, path := range []string{"/metrics", "/v/metrics", "/v/dcann/metrics", "/v1/backup"} {
		if status, _ := s.get(&s.transport, s.ready.Load().HTTP+path); status < 400 {
			t.Errorf("the public address answers %s with %d", path, status)
		}
	}

	// An upload under way ends in good order. The client sends its first byte only when the gate asks for it.
	body, sender := io.Pipe()
	stored := make(chan error)
	go func() { stored <- c.Put(t.Context(), s.path, "slow", vault.Upload{Body: body, Size: 2 << 20}) }()
	_, err = sender.Write(make([]byte, 1<<20))
	s.check(errors.Join(err, s.cmd.Process.Signal(syscall.SIGTERM)))
	hear("STOPPING=1")
	_, err = sender.Write(make([]byte, 1<<20))
	s.check(errors.Join(err, sender.Close(), <-stored, s.cmd.Wait()))
	if _, err := os.Stat(s.file("ready")); err == nil {
		t.Error("the ready file is still there")
	}

	// The watchdog sends SIGABRT. The unit forbids a restart after status 2, with which Go would end.
	unit := s.says(cli.ExitOK, "RestartPreventExitStatus=2\n", "systemd-unit")
	s.env = []string{regexp.MustCompile(`(?m)^Environment=(GO.*)$`).FindStringSubmatch(unit)[1]}
	s.check(syscall.Setrlimit(syscall.RLIMIT_CORE, new(syscall.Rlimit))) // as LimitCORE=0 does
	s.start()
	if code := s.stop(syscall.SIGABRT); code != -1 {
		t.Errorf("exit code %d: expected an end by the signal", code)
	}
}

// TestGateKeepsItsSecrets has a database, a bucket and an upstream refuse the gate.
func TestGateKeepsItsSecrets(t *testing.T) {
	t.Parallel()
	const secret = "s3cr3t"
	s := newGateScene(t, "")
	files := &webdav.Handler{FileSystem: webdav.NewMemFS(), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+secret || strings.HasSuffix(r.URL.Path, "refused") {
			http.Error(w, "refused "+r.Header.Get("Authorization"), http.StatusForbidden)
			return
		}
		files.ServeHTTP(w, r)
	}))
	defer server.Close()
	database, err := net.Listen("tcp", "127.0.0.1:0")
	s.check(err)
	defer database.Close()
	go func() {
		for conn, err := database.Accept(); err == nil; conn, err = database.Accept() {
			conn.Close()
		}
	}()
	s.says(cli.ExitUsage, "--store: ", "--store", "postgres://gate@"+database.Addr().String()+"/gate?sslmode=%zz")
	s.says(cli.ExitUsage, "--bucket: ", "--bucket", "files", "--bucket-endpoint", server.URL)
	user := "gate:" + secret + "@" + database.Addr().String()
	for _, args := range [][]string{
		{"--store", "postgres://" + user + "/gate"},
		{"--store", "postgres://" + user + "/gate?sslmode=%zz"},
		{"--upstream", "http://" + user + "/"},
		{"--bucket", "s3://key:" + secret + "@files", "--bucket-endpoint", server.URL},
		{"--bucket", "s3://files", "--bucket-endpoint", server.URL, "--bucket-region", "here"},
	} {
		cmd := exec.Command("dcann", append([]string{"gate", "--config", s.config}, args...)...)
		cmd.Env = []string{"AWS_ACCESS_KEY_ID=key", "AWS_SECRET_ACCESS_KEY=" + secret}
		said, err := cmd.CombinedOutput()
		if err == nil || !strings.Contains(string(said), args[0]) || strings.Contains(string(said), secret) {
			t.Errorf("%q: %v: %s", args, err, said)
		}
	}
	s.check(os.WriteFile(s.file("credential"), []byte("\ufeffBearer "+secret+"\r\n"), 0o600))
	s.says(cli.ExitUsage, "no server to check", "check")
	s.says(cli.ExitRefused, "credential", "check", "--upstream", server.URL)
	s.says(cli.ExitOK, "note: it ignores If-None-Match", "check", "--upstream", server.URL, "--upstream-auth-file", s.file("credential"))
	s.start("--upstream", server.URL, "--upstream-auth-file", s.file("credential"), "--log-level", "debug")
	c := s.settle("")
	c.shopGets(c.mustGive(), "")
	err = c.put("refused", "x")
	if s.stop(syscall.SIGTERM); !errors.Is(err, vault.UpstreamFailed) || strings.Contains(err.Error()+s.log(), secret) {
		t.Errorf("%v: expected a failure of the upstream, without the credential here or in the log", err)
	}
}
