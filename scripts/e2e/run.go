package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Command returns a command that runs in dir, with extraEnv added to the current environment.
func Command(dir string, extraEnv []string, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), extraEnv...)
	return cmd
}

// Timeout is how long Run lets a program run. The limit stops a program that hangs, such as a loop from the manual that waits for
// a server.
const Timeout = 10 * time.Minute

// Run runs a program and returns its output. If the program fails, Run fails the test and shows the output.
func Run(t testing.TB, dir string, extraEnv []string, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	out, err := proc.ExecOutput(ctx, Command(dir, extraEnv, program, args...))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// StartServer adds --ready-file to a dcann server command, and starts it. It returns the process and its base URL once the server
// is ready. The process is killed when the test ends.
func StartServer(t testing.TB, cmd *exec.Cmd) (p *proc.Process, url string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "ready.json")
	cmd.Args = append(cmd.Args, "--ready-file", file)
	p = proc.Start(t, cmd)

	var ready struct{ HTTP string }
	if err := p.AwaitCondition(t.Context(), func() error {
		text, err := os.ReadFile(file)
		return cmp.Or(err, json.Unmarshal(text, &ready))
	}); err != nil {
		t.Fatal(err)
	}
	return p, ready.HTTP
}

// StartDcannServer starts a dcann server, and returns its base URL once it is ready. When the test ends, the server gets SIGTERM,
// and must exit without an error.
func StartDcannServer(t *testing.T, dir string, env []string, args ...string) string {
	t.Helper()
	p, url := StartServer(t, Command(dir, env, proc.DcannBinaryPath(t), args...))
	t.Cleanup(func() {
		if code := p.SignalAndWait(syscall.SIGTERM); code != 0 {
			t.Errorf("dcann %s: exit code %d after SIGTERM: expected 0", args[0], code)
		}
	})
	return url
}

// StartDevNode starts a single development node, and returns its base URL and data directory.
func StartDevNode(t *testing.T) (url, dataDir string) {
	t.Helper()
	dataDir = filepath.Join(t.TempDir(), "d")
	return StartDcannServer(t, "", nil, "serve", "--dev", "--country", "xz", "--data", dataDir, "--http", "127.0.0.1:0", "--admin", "off"), dataDir
}

// AwaitLog waits until the server log of p matches a pattern, and returns the match and its groups.
func AwaitLog(t *testing.T, p *proc.Process, pattern string) (submatches []string) {
	t.Helper()
	want := regexp.MustCompile(pattern)
	if err := p.AwaitCondition(t.Context(), testkit.ConditionAsErrorFunc(pattern, func() bool {
		submatches = want.FindStringSubmatch(p.CapturedOutput())
		return submatches != nil
	})); err != nil {
		t.Fatal(err)
	}
	return submatches
}
