//go:build e2e

package programs

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// clusterRun is a running scripts/cluster.sh.
type clusterRun struct {
	*proc.Process
	urls map[string]string
	pids map[string]int
}

// runCluster starts the script, and reads each node's URL and process ID from its output.
func runCluster(t *testing.T, dir string, port int) clusterRun {
	t.Helper()
	ignored := []string{"DCANN_HTTP=127.0.0.1:1"} // the script must not pass this setting to its nodes
	p := proc.Start(t, e2e.Command("", ignored, "bash", "scripts/cluster.sh", "-d", dir, "--base-port", strconv.Itoa(port)))
	r := clusterRun{p, map[string]string{}, map[string]int{}}
	e2e.AwaitLog(t, p, `(?m)^Interrupt with`)
	for _, name := range []string{"n1", "n2", "n3", "r1"} {
		line := e2e.AwaitLog(t, p, `(?m)^  `+name+`  (http://\S+)  \(process (\d+)\)`)
		r.urls[name] = line[1]
		r.pids[name], _ = strconv.Atoi(line[2])
	}
	return r
}

// TestClusterScriptKeepsDataAcrossRestart starts the cluster as docs/reference/servers.md describes, stops it, and checks that
// the next run still has the data.
func TestClusterScriptKeepsDataAcrossRestart(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	dir := testkit.SocketDir(t)

	dcann := filepath.Join(dir, "bin", "dcann")
	e2e.Run(t, "", nil, "go", "build", "-o", dcann, "./cmd/dcann") // build first, so that the script's own build has nothing to do

	// Reserve the two ports of each of the four nodes, as offsets from the base port.
	port := testkit.FreeBasePort(t, 1, 2, 3, 4, 101, 102, 103, 104)
	r := runCluster(t, dir, port)
	for name, url := range r.urls {
		if status := statusOf(t, url+"/readyz"); status != http.StatusOK {
			t.Errorf("/readyz of %s: got %d, want 200", name, status)
		}
	}

	if want := fmt.Sprintf("http://127.0.0.1:%d", port+1); r.urls["n1"] != want {
		t.Errorf("n1 is at %s, want %s", r.urls["n1"], want)
	}
	key := filepath.Join(dir, "alice.pem")
	e2e.Run(t, "", nil, dcann, "key", "new", "--out", key)
	id := strings.TrimSpace(e2e.Run(t, "", nil, dcann, "--registry", r.urls["n2"], "passport", "create", "--rotation", key))
	testkit.Eventually(t, "the replica has what was written", func() bool {
		return statusOf(t, r.urls["r1"]+"/v1/records/"+id) == http.StatusOK
	})

	status := e2e.Run(t, "", nil, dcann, "cluster", "status", "--config", filepath.Join(dir, "cluster", "n3", "node.yaml"))
	if !regexp.MustCompile(`(?m)^r1 .* replica `).MatchString(status) {
		t.Errorf("no replica among the members:\n%s", status)
	}

	// Ctrl-C stops all nodes, and the script exits with the status 128 + SIGINT.
	if code := r.SignalAndWait(os.Interrupt); code != 130 {
		t.Errorf("exit code %d after Ctrl-C, want 130", code)
	}

	for name, pid := range r.pids {
		if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
			t.Errorf("node %s, process %d, still runs after the script has ended", name, pid)
		}
	}

	again := runCluster(t, dir, port)
	if status := statusOf(t, again.urls["n3"]+"/v1/records/"+id); status != http.StatusOK {
		t.Errorf("status %d for a passport of the run before, want 200", status)
	}
}

func TestClusterScriptRejectsInvalidArguments(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	for _, args := range [][]string{{"--port", "1"}, {"--base-port"}, {"--base-port", "x"}, {"--base-port", "65500"}, {"-d"}} {
		if r := proc.Run(t, exec.Command("bash", append([]string{"scripts/cluster.sh"}, args...)...)); r.Code != 2 {
			t.Errorf("cluster.sh %v: exit code %d, want 2\n%s", args, r.Code, r.Stderr)
		}
	}
}

func statusOf(t *testing.T, url string) int {
	t.Helper()
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	return res.StatusCode
}
