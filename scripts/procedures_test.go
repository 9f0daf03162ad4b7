package scripts_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/chaos/fleet"
)

// operatorsPatience limits each step of a procedure. It is long, since the machine may be busy.
const operatorsPatience = 3 * time.Minute

// desk is an operator's desk: a directory in which the commands of the guide are typed, and the nodes that
// they start. The test plays systemctl: the nodes are its own child processes.
type desk struct {
	t       *testing.T
	dir     string // a short path: it holds sockets
	dcann   string // the program, which an upgrade replaces
	address map[string]string
	nodes   map[string]*served // by the path of its settings
	env     []string           // further variables for its processes
}

// newDesk makes a desk without nodes, or skips the test.
func newDesk(t *testing.T) *desk {
	t.Helper()
	if testing.Short() {
		t.Skip("the operator's procedures run real clusters, which takes long: left out by -short")
	}
	for _, tool := range []string{"curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			if os.Getenv("CI") != "" {
				t.Fatalf("%s, which the runbook uses, is missing", tool)
			}
			t.Skipf("LEFT OUT: %s, which the runbook uses, is missing", tool)
		}
	}
	dir, err := os.MkdirTemp("", "desk-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	d := &desk{t: t, dir: dir, dcann: filepath.Join(dir, "bin", "dcann"), address: map[string]string{}, nodes: map[string]*served{}}
	copyFile(t, proc.Binary(t), d.dcann)
	return d
}

// found makes a desk with the registry of three nodes that the guide founds first. All three are ready.
func found(t *testing.T) *desk {
	t.Helper()
	d := newDesk(t)
	d.found()
	return d
}

func (d *desk) found() {
	d.t.Helper()
	g := d.open("Founding a registry")
	for range 6 {
		g.run("")
	}
	d.awaitHealthy("D/n1", 3)
}

// copyFile has another process write the copy. If this process wrote it, a child process that starts
// meanwhile would inherit the open file. A program that is open for writing cannot be run.
func copyFile(t *testing.T, from, to string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("cp", from, to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

var guidePort = regexp.MustCompile(`127\.0\.0\.1:7[45]\d\d`)

// here replaces the addresses of the guide in text by free ones. The same address always gets the same
// replacement.
func (d *desk) here(text string) string {
	return guidePort.ReplaceAllStringFunc(text, func(address string) string {
		if d.address[address] == "" {
			d.address[address] = testkit.Address(d.t)
		}
		return d.address[address]
	})
}

// url returns the public address of a node, for its port in the guide.
func (d *desk) url(address string) string { return "http://" + d.here("127.0.0.1:"+address) }

// shell types a line. It returns what the line printed, and an error if it failed.
func (d *desk) shell(line string) (string, error) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), operatorsPatience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", "set -euo pipefail\n"+d.here(line))
	cmd.Dir, cmd.Env = d.dir, d.environment()
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		err = fmt.Errorf("it did not end: %w", context.Cause(ctx))
	}
	return string(out), err
}

// environment returns the environment of a command. If the registry cannot answer now, the command retries
// for as long as an operator would.
func (d *desk) environment() []string {
	var env []string
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "DCANN_") && !strings.HasPrefix(v, "PATH=") {
			env = append(env, v)
		}
	}
	env = append(env, "DCANN_RETRY="+operatorsPatience.String(), "PATH="+filepath.Dir(d.dcann)+":"+os.Getenv("PATH"))
	return append(env, d.env...)
}

// typed types a line that must succeed, and returns its output.
func (d *desk) typed(line string) string {
	d.t.Helper()
	out, err := d.shell(line)
	if err != nil {
		d.t.Fatalf("%s\n%v\n%s", d.here(line), err, out)
	}
	return out
}

// refused types a line that must fail with the exit code of a refusal or of wrong usage.
func (d *desk) refused(line, because string) {
	d.t.Helper()
	out, err := d.shell(line)
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 1 && exit.ExitCode() != 2 || !strings.Contains(out, because) {
		d.t.Fatalf("%s\n%v\n%s\nexpected to be refused, since %q", d.here(line), err, out, because)
	}
}

// served is dcann serve with one file of settings.
type served struct {
	cmd  *exec.Cmd
	log  lines
	gone chan struct{}
}

// lines is what a process has written. It may be read while the process runs.
type lines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// start runs a node. settings is the path of its settings, relative to the desk.
func (d *desk) start(settings string) {
	d.t.Helper()
	if s := d.nodes[settings]; s != nil && s.cmd.ProcessState == nil {
		d.t.Fatalf("%s runs already", settings)
	}
	s := &served{cmd: exec.Command(d.dcann, "serve", "--config", settings), gone: make(chan struct{})}
	s.cmd.Dir, s.cmd.Env = d.dir, d.environment()
	s.cmd.Stderr = &s.log
	if err := s.cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	go func() { defer close(s.gone); _ = s.cmd.Wait() }()
	d.nodes[settings] = s
	d.t.Cleanup(func() {
		_ = s.cmd.Process.Kill()
		<-s.gone
		if d.t.Failed() {
			d.t.Logf("%s\n%s", settings, s.log.String())
		}
	})
}

// stop ends a node by SIGTERM, and expects exit code 0.
func (d *desk) stop(settings string) {
	d.t.Helper()
	s := d.nodes[settings]
	_ = s.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-s.gone:
	case <-time.After(operatorsPatience):
		d.t.Fatalf("%s does not stop", settings)
	}
	if code := s.cmd.ProcessState.ExitCode(); code != 0 {
		d.t.Errorf("%s ended with %s: expected exit code 0", settings, s.cmd.ProcessState)
	}
}

// kill ends a node by SIGKILL.
func (d *desk) kill(name string) {
	d.t.Helper()
	s := d.nodes["D/"+name+"/node.yaml"]
	_ = s.cmd.Process.Kill()
	<-s.gone
}

func (d *desk) await(what string, ok func() bool) {
	d.t.Helper()
	testkit.Within(d.t, operatorsPatience, testkit.Condition(what, ok))
}

// overview returns what the operator's address of a node such as D/n1 says of the registry. It starts no
// process, because tests call it until something happens, and many run at once.
func (d *desk) overview(node string) (o wire.Overview, ok bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), operatorsPatience)
	defer cancel()
	o, err := fleet.Overview(ctx, filepath.Join(d.dir, node, "data"))
	return o, err == nil
}

// awaitHealthy waits until the registry has this many members, all are healthy, and all but replicas have
// their votes. Each member must also say itself that it is ready: what the leader says of a member may be
// older than the member's last restart.
func (d *desk) awaitHealthy(node string, members int) (o wire.Overview) {
	d.t.Helper()
	d.await(fmt.Sprintf("%d healthy members, as %s sees them", members, node), func() bool {
		var ok bool
		if o, ok = d.overview(node); !ok || o.Leader == "" || len(o.Nodes) != members {
			return false
		}
		for _, n := range o.Nodes {
			if !n.Healthy || !n.Voter && !n.Replica || !d.ready(filepath.Join(filepath.Dir(node), n.Name, "node.yaml")) {
				return false
			}
		}
		return true
	})
	return o
}

var httpSetting = regexp.MustCompile(`(?m)^http: "?([^"\s]+)`)

// ready reports whether the node with these settings says that it is ready for requests.
func (d *desk) ready(settings string) bool {
	d.t.Helper()
	text, err := os.ReadFile(filepath.Join(d.dir, settings))
	if err != nil {
		d.t.Fatal(err)
	}
	address := httpSetting.FindSubmatch(text)
	if address == nil {
		d.t.Fatalf("%s does not say where the node answers:\n%s", settings, text)
	}
	return d.status("http://"+string(address[1])+wire.PathReady) == http.StatusOK
}

// status returns the HTTP status of a GET, or 0 if there is no answer.
func (d *desk) status(url string) int {
	client := http.Client{Timeout: 30 * time.Second}
	res, err := client.Get(url)
	if err != nil {
		return 0
	}
	res.Body.Close()
	return res.StatusCode
}
