//go:build e2e && linux

package platforms

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

var firstTier = flag.String("first-tier", "./...", "the `arguments` of go test under the conditions of macOS")

func TestMacOSFirstTier(t *testing.T) {
	args := append([]string{"test", "-count=1", "-timeout=50m"}, strings.Fields(*firstTier)...)
	result := proc.Run(t, goOnMacOS(t, args...))
	t.Log(result.Stdout, result.Stderr)
	if result.Code != 0 {
		t.Errorf("go test: exit code %d", result.Code)
	}
}

func TestDemoRunsOnMacOS(t *testing.T) {
	proc.Output(t, goOnMacOS(t, "run", "./cmd/dcann", "demo", "--once"))
}

// After a Mac has slept, its wall clock has advanced more than its uptime. A test cannot set either clock. Instead it stops a
// node, and edits the node's saved offset between the two clocks.
func TestMacOSDemoAcceptsWritesAfterSystemSleep(t *testing.T) {
	deep := filepath.Join(t.TempDir(), strings.Repeat("deep/", 25))
	check(t, os.MkdirAll(deep, 0o700))
	term := newTerminal(t, deep, proc.DcannBinaryPath(t))
	demo := term.startDemo()

	const data = "demo/grants-1/xz/n1/data/"
	pid, err := strconv.Atoi(strings.TrimSpace(term.read(data + "LOCK")))
	check(t, err)
	check(t, syscall.Kill(pid, syscall.SIGTERM))
	restart := e2e.AwaitLog(t, demo, `start it again with: dcann (.*)\n`)[1]

	var saved struct {
		Boot   string        `json:"boot"`
		Offset time.Duration `json:"offset"`
	}
	check(t, json.Unmarshal([]byte(term.read(data+"raft/clock.json")), &saved))
	saved.Offset -= time.Hour
	text, err := json.Marshal(saved)
	check(t, err)
	term.write(data+"raft/clock.json", string(text))

	node := proc.Start(t, term.command(restart))
	e2e.AwaitLog(t, node, "it was set forward, by 1h")
	term.run("wallet init --sheet sheet.txt")
}

// goOnMacOS returns a "go" command that runs in a simulated macOS environment. The temporary directory has a long path, 127.0.0.1
// is the only loopback address, and the soft limit is 256 open files. Our Linux-specific code is left out.
func goOnMacOS(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	testkit.FailUnlessRoot(t)
	const setUp = `
		ip link set lo up
		ip address delete 127.0.0.1/8 dev lo
		ip address add 127.0.0.1/32 dev lo
		ulimit -S -n 256
		unset GOTMPDIR XDG_DATA_HOME DCANN_PROOF_WAIT
		exec go "$@"`

	env := []string{"CGO_ENABLED=0", "TMPDIR=" + longTempDir(t), "GOFLAGS=" + os.Getenv("GOFLAGS") + " -overlay=" + withoutLinuxCode(t)}
	return e2e.Command("", env, "unshare", append([]string{"--net", "bash", "-ec", setUp, "bash"}, args...)...)
}

// longTempDir imitates the temporary directory of macOS, /var/folders/…/T/. The path is 49 bytes long, and /var is a symlink to
// /private/var.
func longTempDir(t *testing.T) string {
	t.Helper()
	root := testkit.SocketDir(t)
	padding := strings.Repeat("x", 49-len(root+"/var//T/"))
	check(t, os.MkdirAll(filepath.Join(root, "private/var", padding, "T"), 0o700))
	check(t, os.Symlink("private/var", filepath.Join(root, "var")))
	return root + "/var/" + padding + "/T/"
}

// withoutLinuxCode writes an overlay file for the go command that makes this module use its non-Linux code, and returns the
// file's path.
func withoutLinuxCode(t *testing.T) string {
	t.Helper()
	notLinux := strings.NewReplacer("//go:build !linux\n", "\n", `GOOS == "linux"`, `GOOS == "other"`, `GOOS != "linux"`, `GOOS != "other"`)
	dir := t.TempDir()
	replaced := map[string]string{}

	for i, file := range strings.Fields(e2e.Run(t, "", nil, "git", "ls-files", "--cached", "--others", "--exclude-standard", "*.go")) {
		path := filepath.Join(e2e.RepoRoot(), file)
		source := e2e.ReadFile(t, file)
		changed := notLinux.Replace(source)
		switch {
		case strings.HasSuffix(file, "_linux.go") || strings.HasSuffix(file, "_linux_test.go"):
			replaced[path] = ""
		case changed != source:
			replaced[path] = filepath.Join(dir, strconv.Itoa(i))
			check(t, os.WriteFile(replaced[path], []byte(changed), 0o600))
		}
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	check(t, err)
	file := filepath.Join(dir, "overlay.json")
	check(t, os.WriteFile(file, overlay, 0o600))
	return file
}
