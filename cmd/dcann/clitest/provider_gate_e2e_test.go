//go:build e2e

package clitest

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// TestGateMigratesToPostgres follows the steps of docs/apps/gate-recovery.md.
func TestGateMigratesToPostgres(t *testing.T) {
	t.Parallel()
	store := storagetest.StartPostgres(t)(t)
	f := newGateFixture(t, "") // with the default data directory
	f.start()
	c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt
	backup := f.file("backup")
	kept := c.mustDepositGrant()
	revoked := c.mustDepositGrant()

	// Back up the gate while it is read-only. A read-only gate still accepts revocations, which must reach the new store.
	f.stop(syscall.SIGTERM)
	f.start("--read-only")
	f.expectGate(program.ExitOK, "verified", "backup", "--without-files", "--to", backup)
	if err := c.put("b.txt", "lost"); !errors.Is(err, vault.Unavailable) {
		t.Errorf("a write to a read-only gate: %v: expected %v", err, vault.Unavailable)
	}

	_, err := c.Revoke(t.Context(), revoked)
	f.check(err)
	f.stop(syscall.SIGTERM)

	// The migration needs the gate's existing journal, to replay the revocation made after the backup.
	f.expectGate(program.ExitUsage, "needs the gate's journal", "restore", "--migrate", "--store", store,
		"--revocations", f.file("new"), backup)
	f.expectGate(program.ExitOK, "later revocations replayed: 1", "restore", "--migrate", "--store", store, backup)

	f.start("--store", store)
	f.check(os.Remove(f.dataFile("gate.db")))
	c.expectShopRead(kept, "") // "" means that the read must succeed
	c.expectShopRead(revoked, grant.Revoked)
}

// TestGateRunsUnderServiceManager runs a gate with the environment that its systemd unit provides.
func TestGateRunsUnderServiceManager(t *testing.T) {
	t.Parallel()
	f := newGateFixture(t, "")

	dir := testkit.SocketDir(t)
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "s")})
	f.check(err)
	defer manager.Close()
	f.check(manager.SetReadDeadline(time.Now().Add(waitTimeout)))
	awaitMessage := func(want string) {
		buf := make([]byte, 4096)
		for {
			n, err := manager.Read(buf)
			f.check(err)
			if strings.Contains(string(buf[:n]), want) {
				return
			}
		}
	}

	// The gate reports that it is ready, feeds the watchdog, and survives SIGHUP.
	f.env = []string{"NOTIFY_SOCKET=" + manager.LocalAddr().String(), "WATCHDOG_USEC=3000000"}
	f.start()
	awaitMessage("READY=1")
	awaitMessage("WATCHDOG=1")
	gate := f.processes[0].(*proc.Process)
	gate.Signal(syscall.SIGHUP)
	c := f.onboardAlice("")

	// The monitoring address serves readiness and metrics. The metrics count one upload, which onboardAlice made.
	monitor := f.ready.Load().Monitor
	if status, text := f.get(&f.transport, monitor+"/readyz"); status != http.StatusOK || text != "ok\n" {
		t.Errorf("readyz: %d %s: expected 200 ok", status, text)
	}

	_, metrics := f.get(&f.transport, monitor+"/metrics")
	if !strings.Contains(metrics, `dcann_gate_requests_total{code="201",reason="",route="data"} 1`) ||
		strings.Contains(metrics, "did:") {
		t.Errorf("the metrics are\n%s\nexpected one counted upload, and no identifier", metrics)
	}

	// Each metric must be documented.
	page, err := os.ReadFile("../../../docs/reference/metrics.md")
	f.check(err)
	_, documented, _ := strings.Cut(string(page), "\n## The other servers\n")
	for _, m := range regexp.MustCompile(`# TYPE (dcann_\w+)`).FindAllStringSubmatch(metrics, -1) {
		if !strings.Contains(documented, "`"+m[1]+"`") {
			t.Errorf("docs/reference/metrics.md lacks the metric %s", m[1])
		}
	}

	// The public address serves neither metrics nor backups.
	for _, path := range []string{"/metrics", "/v/metrics", "/v/dcann/metrics", "/v1/backup"} {
		if status, _ := f.get(&f.transport, f.ready.Load().HTTP+path); status < 400 {
			t.Errorf("the public address answers %s with %d: expected an error", path, status)
		}
	}

	// An upload in progress finishes despite SIGTERM. The client sends the body only once the gate requests it, so the first
	// write proves that the upload has begun.
	body, sender := io.Pipe()
	stored := make(chan error)
	go func() { stored <- c.Put(t.Context(), f.path, "slow", vault.Upload{Body: body, Size: 2 << 20}) }()
	_, err = sender.Write(make([]byte, 1<<20))
	f.check(err)
	gate.Signal(syscall.SIGTERM)
	awaitMessage("STOPPING=1")
	_, err = sender.Write(make([]byte, 1<<20))
	f.check(errors.Join(err, sender.Close(), <-stored))
	if code := gate.WaitForExitCode(); code != program.ExitOK {
		t.Errorf("exit code %d after SIGTERM: expected 0", code)
	}
	if _, err := os.Stat(f.file("ready")); err == nil {
		t.Error("the ready file is still there")
	}

	// The watchdog sends SIGABRT. By default, a Go program then exits with status 2, and the systemd unit does not restart the
	// gate after that status. The unit must therefore set an environment variable that makes the gate die from the signal
	// instead.
	unit := f.expectGate(program.ExitOK, "RestartPreventExitStatus=2\n", "systemd-unit")
	f.env = []string{regexp.MustCompile(`(?m)^Environment=(GO.*)$`).FindStringSubmatch(unit)[1]}
	f.check(syscall.Setrlimit(syscall.RLIMIT_CORE, new(syscall.Rlimit))) // as LimitCORE=0 does
	f.start()
	if code := f.stop(syscall.SIGABRT); code != -1 {
		t.Errorf("exit code %d: expected an end by the signal", code)
	}
}

// TestGateLeaksNoStorageCredentials makes a database, a bucket and an upstream reject the gate. No error or log line may
// show the secret.
func TestGateLeaksNoStorageCredentials(t *testing.T) {
	t.Parallel()
	const secret = "s3cr3t"
	f := newGateFixture(t, "")

	files := &webdav.Handler{FileSystem: webdav.NewMemFS(), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+secret || strings.HasSuffix(r.URL.Path, "refused") {
			http.Error(w, "refused "+r.Header.Get("Authorization"), http.StatusForbidden)
			return
		}
		files.ServeHTTP(w, r)
	}))
	defer server.Close()

	// This database closes every connection at once.
	database, err := net.Listen("tcp", "127.0.0.1:0")
	f.check(err)
	defer database.Close()
	go func() {
		for conn, err := database.Accept(); err == nil; conn, err = database.Accept() {
			conn.Close()
		}
	}()

	f.expectGate(program.ExitUsage, "--store: ", "--store", "postgres://gate@"+database.Addr().String()+"/gate?sslmode=%zz")
	f.expectGate(program.ExitUsage, "--bucket: ", "--bucket", "files", "--bucket-endpoint", server.URL)

	// Each of these configurations makes startup fail, and has the secret in a URL or in the environment.
	user := "gate:" + secret + "@" + database.Addr().String()
	for _, args := range [][]string{
		{"--store", "postgres://" + user + "/gate"},
		{"--store", "postgres://" + user + "/gate?sslmode=%zz"},
		{"--upstream", "http://" + user + "/"},
		{"--bucket", "s3://key:" + secret + "@files", "--bucket-endpoint", server.URL},
		{"--bucket", "s3://files", "--bucket-endpoint", server.URL, "--bucket-region", "here"},
	} {
		cmd := exec.Command("dcann", append([]string{"gate", "--config", f.config}, args...)...)
		cmd.Env = []string{"AWS_ACCESS_KEY_ID=key", "AWS_SECRET_ACCESS_KEY=" + secret}
		r := proc.Run(t, cmd)
		output := r.Stdout + r.Stderr
		if r.Code == 0 || !strings.Contains(output, args[0]) || strings.Contains(output, secret) {
			t.Errorf("%q: exit code %d: %s: expected a failure that names the flag, without the secret", args, r.Code, output)
		}
	}

	// With the right credential, the gate starts. The upstream rejects the file named "refused" with a response that echoes the
	// credential.
	f.check(os.WriteFile(f.file("credential"), []byte("\ufeffBearer "+secret+"\r\n"), 0o600))
	f.expectGate(program.ExitUsage, "no server to check", "check")
	f.expectGate(program.ExitRefused, "credential", "check", "--upstream", server.URL)
	f.expectGate(program.ExitOK, "note: it ignores If-None-Match", "check", "--upstream", server.URL,
		"--upstream-auth-file", f.file("credential"))

	f.start("--upstream", server.URL, "--upstream-auth-file", f.file("credential"), "--log-level", "debug")
	c := f.onboardAlice("")
	c.expectShopRead(c.mustDepositGrant(), "")
	err = c.put("refused", "x")
	f.stop(syscall.SIGTERM)
	if !errors.Is(err, vault.UpstreamFailed) || strings.Contains(err.Error()+f.log(), secret) {
		t.Errorf("%v: expected a failure of the upstream, without the credential here or in the log", err)
	}
}

// "gate customer erase" lists orphaned files to decide whether to prompt. If the listing fails, the command must prompt, because
// the erasure may still find and delete orphans.
func TestCustomerErasePromptsIfListingOrphanedFilesFails(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newWriterFixture(t, t.TempDir())
		const erase = "gate customer erase --admin $gateAdmin $bob"
		proxy := f.proxies["operator"]

		proxy.ClearRule()
		f.mustRun(erase) // there is nothing to delete, so the command does not prompt
		requests, _ := proxy.ClearRule()
		listing := slices.IndexFunc(requests, func(r string) bool { return strings.HasSuffix(r, "/orphans") })

		// Repeat the command, but truncate the response that lists the orphans.
		proxy.SetRule(faultproxy.Rule{Fault: shortened, Skip: listing})
		code, output := f.try(erase)
		sent, _ := proxy.ClearRule()
		if code != program.ExitUsage || !strings.Contains(output, "--yes") || len(sent) != listing+1 {
			t.Errorf("exit code %d after %v, %s: expected a prompt before the erase", code, sent, output)
		}
	})
}
