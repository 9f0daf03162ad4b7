package clitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// devNode runs a single-node registry in this process until the test ends. It waits until the registry can serve proofs. It
// returns the registry's URL, and the path of the accreditation key.
func devNode(t testing.TB, change ...func(*node.Config)) (address, accreditation string) {
	t.Helper()
	address, accreditation, _ = stoppableDevNode(t, change...)
	return address, accreditation
}

// stoppableDevNode is like devNode, but also returns a function that stops the node early.
func stoppableDevNode(t testing.TB, change ...func(*node.Config)) (address, accreditation string, stop func()) {
	t.Helper()
	data := t.TempDir()
	config := node.Config{Data: data, HTTP: "127.0.0.1:0", Admin: node.AdminSocketDisabled, Dev: true, MinFree: 1 << 20}
	config.Clock = steadyClocks{}
	for _, c := range change {
		c(&config)
	}

	n, err := node.Open(t.Context(), config, "test", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(<-ended, n.Close()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)

	select {
	case <-n.Ready():
	case <-time.After(waitTimeout):
		t.Fatalf("the node is not ready after %v", waitTimeout)
	}

	awaitFirstCheckpoint(t, n.URL())
	return n.URL(), filepath.Join(data, node.AccreditationKeyFile), stop
}

// awaitFirstCheckpoint waits until a new registry has published its log. That happens some time after the node reports ready.
func awaitFirstCheckpoint(t testing.TB, address string) {
	t.Helper()
	c, err := client.New(address, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	testkit.RetryUntilOK(t, func() error {
		_, err := c.CheckpointKey(t.Context())
		return err
	})
}

// person is a user at a terminal, with a directory of keys and an unreliable connection to the registry.
type person struct {
	t               *testing.T
	dir             string
	env             []string // extra environment variables for each command
	registryProxy   *httptest.Server
	postInterceptor atomic.Pointer[interceptor] // may be nil

	stdin       string        // standard input of each command
	stdoutCopy  io.Writer     // receives a live copy of standard output; may be nil
	clockOffset time.Duration // added to the clock that commands see
}

// newPerson returns a user of a registry, with a new key file for each name in keys.
func newPerson(t *testing.T, registryURL string, keys ...string) *person {
	t.Helper()
	to, err := url.Parse(registryURL)
	if err != nil {
		t.Fatal(err)
	}

	p := &person{t: t, dir: testkit.SocketDir(t)} // a short path, because "cluster init" checks the admin sockets' paths
	backend := httputil.NewSingleHostReverseProxy(to)
	p.registryProxy = newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if handle := p.postInterceptor.Load(); handle != nil && r.Method == http.MethodPost {
			(*handle)(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	}))
	t.Cleanup(p.registryProxy.Close)

	for _, key := range keys {
		p.mustRun("key", "new", "--out", p.file(key))
	}
	return p
}

func (p *person) file(name string) string { return filepath.Join(p.dir, name) }

// publicKey returns the public key of a key file in the person's directory.
func (p *person) publicKey(name string) jws.Multikey {
	return rogue.Must(wallet.ReadKey(p.file(name))).Public().Multikey()
}

func (p *person) run(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	if isVirtual() {
		time.Sleep(10 * time.Millisecond) // simulate the time that a command takes
	}

	var out, log bytes.Buffer
	env := []string{"DCANN_REGISTRY=" + p.registryProxy.URL, "DCANN_WALLET=" + p.file("wallet"), "DCANN_PROOF_WAIT=0"}
	var to io.Writer = &out
	if p.stdoutCopy != nil {
		to = io.MultiWriter(to, p.stdoutCopy)
	}

	now := func() time.Time { return time.Now().Add(p.clockOffset) }
	code = root.Run(ctx, now, args, strings.NewReader(p.stdin), to, &log, append(env, p.env...))
	return code, strings.TrimSpace(out.String()), strings.TrimSpace(log.String())
}

// typeAtTerminal runs a command in a terminal, and types the given lines as the user's input.
func (p *person) typeAtTerminal(answer string, args ...string) commandResult {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err == nil {
		defer terminal.Close()
	}
	if err != nil || runtime.GOOS != "linux" {
		p.t.Skip("only on Linux is /dev/ptmx a terminal that echoes its input")
	}
	if _, err := terminal.WriteString(answer + "\n"); err != nil {
		p.t.Fatal(err)
	}

	env := []string{"DCANN_REGISTRY=" + p.registryProxy.URL, "DCANN_WALLET=" + p.file("wallet"), "DCANN_PROOF_WAIT=0"}

	var stdout, stderr strings.Builder
	code := run(p.t.Context(), args, terminal, &stdout, &stderr, env)
	return commandResult{t: p.t, code: code, stdout: stdout.String(), stderr: stderr.String()}
}

// mustRun runs a command that must succeed, and returns its stdout.
func (p *person) mustRun(args ...string) string {
	p.t.Helper()
	code, stdout, stderr := p.run(p.t.Context(), args...)
	if code != program.ExitOK {
		p.t.Fatalf("dcann %s: exit code %d: %s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// interceptPosts routes the person's POST requests to the registry through the given interceptor. nil restores normal service.
func (p *person) interceptPosts(handle interceptor) {
	if handle == nil {
		p.postInterceptor.Store(nil)
		return
	}
	p.postInterceptor.Store(&handle)
}

func (p *person) outboxes() []string {
	p.t.Helper()
	files, err := filepath.Glob(p.file("*.outbox"))
	if err != nil {
		p.t.Fatal(err)
	}
	return files
}

// readOutbox returns the content and the path of the only outbox file.
func (p *person) readOutbox() (l wallet.Letter, path string) {
	p.t.Helper()
	files := p.outboxes()
	if len(files) != 1 {
		p.t.Fatalf("the outbox files are %v: expected one", files)
	}
	text, err := os.ReadFile(files[0])
	if err != nil || json.Unmarshal(text, &l) != nil || l.ID == "" {
		p.t.Fatalf("%s holds %s, %v: expected what was signed", files[0], text, err)
	}
	return l, files[0]
}

func lastLine(text string) string {
	return strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:])
}

// serverFixture is a registry with a provider and a passport, and a directory with keys, a trust file and a root zone.
type serverFixture struct {
	*person
	registry, vault, alice string
	accreditation          string // the path of the accreditation key
}

func newServerFixture(t *testing.T) serverFixture {
	address, accreditation := devNode(t)
	p := newPerson(t, address, "vault.pem", "sign.pem", "online.pem")
	vault := p.mustRun("org", "create", "--rotation", p.file("vault.pem"), "--sign-key", p.file("sign.pem"), "--name", "Vault",
		"--role", "provider", "--endpoint", "https://vault.example/")
	p.mustRun("org", "status", "--accreditation-key", accreditation, "--status", "active", vault)

	alice := p.mustRun("passport", "create", "--rotation", p.file("vault.pem"))
	p.mustRun("prove", alice)
	if err := os.WriteFile(p.file("trust.txt"), []byte(p.mustRun("trust")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	p.mustRun("zone", "init", "--test", "--member", "m="+p.file("vault.pem"), "--threshold", "1", "--online-key", p.file("online.pem"),
		"--out", p.file("p.json"))
	p.mustRun("zone", "sign", "--key", p.file("vault.pem"), p.file("p.json"))
	p.mustRun("zone", "publish", "--dir", p.file("zone"), "--key", p.file("online.pem"), p.file("p.json"))
	return serverFixture{person: p, registry: address, vault: vault, alice: alice, accreditation: accreditation}
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// writeFile writes a file in the person's directory.
func (p *person) writeFile(name, content string) (path string) {
	p.t.Helper()
	if err := os.WriteFile(p.file(name), []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return p.file(name)
}

func textOf(path string) string {
	text, _ := os.ReadFile(path) // a missing file yields ""
	return string(text)
}

// secondDevice returns another wallet for the same passport, set up from the recovery sheet.
func (p *person) secondDevice(d *deployment) *person {
	other := newPerson(p.t, d.address)
	other.mustRun("wallet", "recover", "--yes", "--keep-keys", "--undo", "none", p.file("sheet"))
	return other
}

// retryUntilSuccess repeats a command as long as it exits with ExitUnavailable, and returns the last run's stdout. atLeast is the
// minimum number of such failures that the test expects.
func (p *person) retryUntilSuccess(atLeast int, args ...string) string {
	p.t.Helper()
	for interrupted := range 20 {
		code, stdout, stderr := p.run(p.t.Context(), args...)
		if code == program.ExitOK && interrupted >= atLeast {
			return stdout
		}
		if code != program.ExitUnavailable {
			p.t.Fatalf("dcann %.80s, after %d interruptions: exit code %d, %s", args, interrupted, code, stderr)
		}
	}
	p.t.Fatalf("dcann %.80s still fails after 20 attempts", args)
	return ""
}

func readJSON(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}
