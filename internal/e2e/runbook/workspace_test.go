//go:build e2e

package runbook

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/e2e/chaos/fleet"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
)

// stepTimeout limits each step of a procedure. It is long, since the machine may be busy.
const stepTimeout = 3 * time.Minute

// workspace is a directory in which the commands of the guide are typed, and the nodes that
// they start. The test plays systemctl: the nodes are its own child processes.
type workspace struct {
	t       *testing.T
	dir     string // a short path: it holds sockets
	dcann   string // the program, which an upgrade replaces
	address map[string]string
	nodes   map[string]*proc.Process // by the path of its settings
	env     []string                 // further variables for its processes
}

// newWorkspace makes a workspace without nodes. tags are the build tags of its program.
func newWorkspace(t *testing.T, tags ...string) *workspace {
	t.Helper()
	testkit.Tool(t, "curl")
	dir, err := os.MkdirTemp("", "desk-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})

	d := &workspace{t: t, dir: dir, dcann: filepath.Join(dir, "bin", "dcann"), address: map[string]string{}, nodes: map[string]*proc.Process{}}
	// An upgrade replaces only the link: install removes its destination first.
	if err := cmp.Or(os.Mkdir(filepath.Dir(d.dcann), 0o700), os.Symlink(proc.Binary(t, tags...), d.dcann)); err != nil {
		t.Fatal(err)
	}
	return d
}

// newGrownCluster makes a workspace with the running voters n1, n2 and n3: see grow.
func newGrownCluster(t *testing.T) *workspace {
	t.Helper()
	d := newWorkspace(t)
	d.grow()
	return d
}

// grow founds a registry on the single node n0, joins n1, n2 and n3, and loses n0 for good. All settings still list only n0.
func (d *workspace) grow() {
	d.t.Helper()
	d.growTo(1, 2, 3)
	d.kill("n0")
	d.await("n0 is removed", func() bool { // the removal is refused while a voter is too slow to answer
		r := d.shell("dcann cluster remove --config D/n1/node.yaml n0")
		return r.Code == 0 || strings.Contains(r.Stdout, "there is no node n0")
	})
	d.mustRun("rm -r D/n0")
	d.awaitHealthy("D/n1", 3)
}

// growTo founds a registry on n0, and joins the nodes with these numbers.
func (d *workspace) growTo(numbers ...int) {
	d.t.Helper()
	d.mustRun("dcann cluster init --dir D --country xa --log-host registry.example --node n0=127.0.0.1:7500,127.0.0.1:7400")
	d.start("D/n0/node.yaml")
	for _, i := range numbers {
		d.section("Replacing a machine by one with a new name").with("n1", "n0", "n4", fmt.Sprint("n", i),
			":7505", fmt.Sprint(":750", i), ":7405", fmt.Sprint(":740", i)).runThrough("dcann cluster join")
	}
}

var guidePort = regexp.MustCompile(`127\.0\.0\.1:7[45]\d\d`)

// withTestAddresses replaces the addresses of the guide in text by free ones. The same address always gets the same
// replacement.
func (d *workspace) withTestAddresses(text string) string {
	return guidePort.ReplaceAllStringFunc(text, func(address string) string {
		if d.address[address] == "" {
			d.address[address] = testkit.Address(d.t)
		}
		return d.address[address]
	})
}

// url returns the public address of a node, for its port in the guide.
func (d *workspace) url(address string) string {
	return "http://" + d.withTestAddresses("127.0.0.1:"+address)
}

// shell types a line. All that the line prints is in Stdout.
func (d *workspace) shell(line string) proc.Result {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), stepTimeout)
	defer cancel()
	r, err := proc.Exec(ctx, d.command("bash", "-c", "exec 2>&1; set -euo pipefail; "+d.withTestAddresses(line)))
	if err != nil {
		d.t.Fatal(err)
	}
	return r
}

// command returns a command that runs in the workspace. If the registry cannot answer now, dcann retries for as long as an
// operator would.
func (d *workspace) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "DCANN_") })
	env = append(env, "DCANN_RETRY="+stepTimeout.String(), "PATH="+filepath.Dir(d.dcann)+":"+os.Getenv("PATH"))
	cmd.Dir = d.dir
	cmd.Env = append(env, d.env...)
	return cmd
}

// mustRun types a line that must succeed, and returns its output.
func (d *workspace) mustRun(line string) string {
	d.t.Helper()
	r := d.shell(line)
	if err := r.Err(); err != nil {
		d.t.Fatal(err)
	}
	return r.Stdout
}

// expectRefusal types a line that must fail with the exit code of a refusal or of wrong usage.
func (d *workspace) expectRefusal(line, because string) {
	d.t.Helper()
	if r := d.shell(line); r.Code != 1 && r.Code != 2 || !strings.Contains(r.Stdout, because) {
		d.t.Fatalf("%s\nexit code %d\n%s\nexpected to be refused, since %q", d.withTestAddresses(line), r.Code, r.Stdout, because)
	}
}

// start runs a node. settings is the path of its settings, relative to the workspace.
func (d *workspace) start(settings string) {
	d.t.Helper()
	d.nodes[settings] = proc.Start(d.t, d.command(d.dcann, "serve", "--config", settings))
}

// stop ends a node by SIGTERM, and expects exit code 0.
func (d *workspace) stop(settings string) {
	d.t.Helper()
	if code := d.nodes[settings].Stop(syscall.SIGTERM); code != 0 {
		d.t.Fatalf("%s ended with exit code %d, want 0", settings, code)
	}
}

// kill ends a node by SIGKILL.
func (d *workspace) kill(name string) { d.nodes["D/"+name+"/node.yaml"].Close() }

func (d *workspace) await(what string, ok func() bool) {
	d.t.Helper()
	testkit.Within(d.t, stepTimeout, testkit.Condition(what, ok))
}

// overview returns what the operator's address of a node such as D/n1 says of the registry. It starts no
// process, because tests call it until something happens, and many run at once.
func (d *workspace) overview(node string) (o wire.Overview, ok bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), stepTimeout)
	defer cancel()
	o, err := fleet.Overview(ctx, filepath.Join(d.dir, node, "data"))
	return o, err == nil
}

// awaitHealthy waits until the registry has this many members, all are healthy, and all but replicas have
// their votes. Each member must also say itself that it is ready: what the leader says of a member may be
// older than the member's last restart.
func (d *workspace) awaitHealthy(node string, members int) (o wire.Overview) {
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
func (d *workspace) ready(settings string) bool {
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
func (d *workspace) status(url string) int {
	client := http.Client{Timeout: 30 * time.Second}
	res, err := client.Get(url)
	if err != nil {
		return 0
	}
	res.Body.Close()
	return res.StatusCode
}
