package clitest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// run executes one command line on the real clock, and returns its exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, env []string) int {
	return root.Run(ctx, time.Now, args, stdin, stdout, stderr, env)
}

// runAt runs a command with a new wallet, against the registry at the given address. If the address is empty, runAt starts a
// server that responds 404 to every request.
func runAt(t *testing.T, address string, args ...string) commandResult {
	if address == "" {
		refusing := httptest.NewServer(http.NotFoundHandler())
		defer refusing.Close()
		address = refusing.URL
	}
	if isVirtual() {
		time.Sleep(10 * time.Millisecond) // advance virtual time, as a real command would
	}

	var stdout, stderr strings.Builder
	env := []string{"DCANN_REGISTRY=" + address, "DCANN_WALLET=" + filepath.Join(t.TempDir(), "wallet")}
	code := run(t.Context(), args, strings.NewReader(""), &stdout, &stderr, env)
	return commandResult{t: t, code: code, stdout: stdout.String(), stderr: stderr.String()}
}

var unregisteredID = string(registry.NewID("xz", registry.OpIDOf([32]byte{})))

// fullDiskWriter fails every write, as a full disk would.
type fullDiskWriter struct{}

func (fullDiskWriter) Write([]byte) (int, error) { return 0, errors.New("no space left on device") }

// runAgainstAdmin runs one command against handler, which stands in for a node's admin socket.
func runAgainstAdmin(t *testing.T, handler http.Handler, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	server := newServer(handler)
	t.Cleanup(server.Close)
	var out, output bytes.Buffer
	args = append(args, "--admin", strings.TrimPrefix(server.URL, "http://"))
	code = run(t.Context(), args, strings.NewReader(""), &out, &output, nil)
	return code, out.String(), output.String()
}

// resultOf formats a command line, splits it with p.words, and runs it.
func (p *person) resultOf(format string, args ...any) commandResult {
	code, stdout, stderr := p.run(p.t.Context(), p.words(format, args...)...)
	return commandResult{p.t, code, stdout, stderr}
}

// nodeFlagsFor returns the "dcann cluster init" flags that declare a set of nodes. Each digit in the "numbers" string stands for
// one node.
func nodeFlagsFor(flag, numbers string) (flags string) {
	for _, n := range numbers {
		flags += " " + flag + strings.ReplaceAll(" n#=127.0.0.1:750#,127.0.0.1:740#", "#", string(n))
	}
	return flags
}

// The words method formats a command line, and splits it at spaces. It expands "./" to the person's directory.
func (p *person) words(format string, args ...any) []string {
	words := strings.Fields(fmt.Sprintf(format, args...))
	for i, word := range words {
		words[i] = strings.ReplaceAll(word, "./", p.dir+"/")
	}
	return words
}

// runLine runs a command line that must succeed, and returns its stdout.
func (p *person) runLine(format string, args ...any) string {
	p.t.Helper()
	return p.mustRun(p.words(format, args...)...)
}

// tryLine runs a command line. If the command fails, tryLine returns the command's stderr as an error.
func (p *person) tryLine(format string, args ...any) error {
	if code, _, stderr := p.run(p.t.Context(), p.words(format, args...)...); code != program.ExitOK {
		return errors.New(stderr)
	}
	return nil
}

// serveLine starts the server that a command line describes, and waits until it is ready. The returned function restarts the
// server.
func (p *person) serveLine(format string, args ...any) (restart func()) {
	var server backgroundCommand
	start := func() {
		ready := p.t.TempDir() + "/ready"
		server = startCommand(p.t, nil, append(p.words(format, args...), "--ready-file", ready)...)
		testkit.RetryUntilOK(p.t, func() error { return readJSON(ready, new(any)) })
	}

	start()
	return func() {
		server.SignalAndWait(os.Interrupt)
		start()
	}
}

// withFlag returns a copy of args in which flag has the given value. It appends the flag if it is absent.
func withFlag(args []string, flag, value string) []string {
	if at := slices.Index(args, flag); at >= 0 {
		return slices.Replace(slices.Clone(args), at+1, at+2, value)
	}
	return append(slices.Clip(args), flag, value)
}
