//go:build e2e && linux

package runbook

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// stepTimeout limits each step of a procedure. It is long, since the machine may be busy.
const stepTimeout = 3 * time.Minute

const config = " --config /etc/dcann/node.yaml"

// voters are the node names that the manual's examples use.
var voters = []string{"n1", "n2", "n3"}

// workspace simulates the operator's laptop, on which the manual's commands run, and the servers that they reach.
type workspace struct {
	t       *testing.T
	dir     string // kept short, because it holds Unix sockets
	dcann   string // the binary that is installed on new servers
	subnet  int
	nodeUID int // the UID of the user dcann on new servers
	servers map[string]*server
	env     []string // extra environment variables for all processes
}

// newWorkspace creates a workspace without servers. It uses the registry-only build of dcann, with any extra build tags.
func newWorkspace(t *testing.T, tags ...string) *workspace {
	t.Helper()
	testkit.FailUnlessRoot(t)
	for _, tool := range []string{"curl", "haproxy", "ip", "nsenter"} {
		testkit.ToolPath(t, tool)
	}

	// Use /tmp, because the user "dcann" needs access to the directory, and TMPDIR may be private.
	dir, err := os.MkdirTemp("/tmp", "runbook-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})

	d := &workspace{t: t, dir: dir, dcann: registryBuild(t, tags...), nodeUID: 64123, servers: map[string]*server{}}
	d.must(os.Chmod(dir, 0o755))
	d.installPrograms(filepath.Join(dir, "bin"), "ssh", "scp", "boot")
	d.must(os.Symlink(testdata("proxy.cfg"), filepath.Join(dir, "proxy.cfg")))
	d.createNetwork()
	return d
}

func testdata(name string) string {
	return filepath.Join(e2e.RepoRoot(), "scripts/e2e/runbook/testdata", name)
}

// installPrograms copies dcann and the named scripts from testdata into a new directory.
func (d *workspace) installPrograms(dir string, scripts ...string) {
	d.t.Helper()
	d.must(os.MkdirAll(dir, 0o755))
	for _, name := range scripts {
		proc.Output(d.t, exec.Command("install", testdata(name+".sh"), filepath.Join(dir, name)))
	}

	program := filepath.Join(dir, "dcann")
	if os.Link(d.dcann, program) != nil { // a hard link fails across file systems
		proc.Output(d.t, exec.Command("cp", d.dcann, program))
	}
	d.must(os.Chmod(program, 0o755))
}

func (d *workspace) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// newGrownCluster makes a workspace with the running voters n1, n2 and n3: see workspace.grow.
func newGrownCluster(t *testing.T) *workspace {
	t.Helper()
	d := newWorkspace(t)
	d.grow()
	return d
}

// The method grow bootstraps a registry on the single node n0, joins n1, n2 and n3, and then kills and removes n0. All config
// files still list only n0.
func (d *workspace) grow() {
	d.t.Helper()
	d.growTo(voters...)
	d.kill("n0")
	d.await("n0 is removed", func() bool { // the removal is rejected while a voter is slow to respond
		r := d.shell(dcannOn("n1", "cluster remove --yes n0"))
		return r.Code == 0 || strings.Contains(r.Stdout, "there is no node n0")
	})
	d.mustRun("rm -r D/n0")
	d.awaitHealthy("n1", 3)
}

// growTo bootstraps a registry on n0, with the backup settings of the first-day guide, and joins the named nodes.
func (d *workspace) growTo(names ...string) {
	d.t.Helper()
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	d.must(err)
	d.mustRun("dcann cluster init --dir D --country xa --log-host registry.fr.example --node n0=n0.fr.example:7500,localhost:7400 " +
		"--set data=/var/lib/dcann --set trusted-proxies=127.0.0.1 --set backup-dir=/var/backups/dcann " +
		"--set backup-recipients=" + identity.Recipient().String())
	write(d.t, filepath.Join(d.dir, "D", "backup-key.txt"), identity.String())

	d.boot("n0")
	d.installSettings("n0")
	d.start("n0")

	d.boot(names...)
	for _, name := range names {
		d.section("Adding a voter").with("n1", "n0", "n4", name).withSetting("shutdown-delay=0s").all()
	}
}

// installSettings copies a node's files from the laptop's directory D/NAME to /etc/dcann on that node's server.
func (d *workspace) installSettings(name string) {
	d.t.Helper()
	d.mustRun(on(name, "install -o dcann -m 600 $PWD/D/"+name+"/* /etc/dcann/"))
}

// addReplica adds the read replica r1, as the manual describes.
func (d *workspace) addReplica() {
	d.t.Helper()
	d.boot("r1")
	d.section("Adding a read replica").withSetting("shutdown-delay=0s").all()
}

// The function "on" wraps a command line in ssh, so that it runs on the given server.
func on(server, command string) string { return "ssh root@" + server + domain + " " + command }

// dcannOn returns a command line that runs dcann on server, with the node's user and config file.
func dcannOn(server, arguments string) string {
	return on(server, "runuser -u dcann -- dcann "+arguments+config)
}

// shell runs a command line in bash. The result's Stdout includes standard error.
func (d *workspace) shell(line string) proc.Result {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), stepTimeout)
	defer cancel()
	r, err := proc.Exec(ctx, d.command("bash", "-c", "exec 2>&1; set -euo pipefail; "+line))
	if err != nil {
		d.t.Fatal(err)
	}
	return r
}

// command returns a command that runs in the workspace. While the registry is unavailable, dcann retries for up to stepTimeout.
func (d *workspace) command(name string, args ...string) *exec.Cmd {
	const withHostNames = `mount --bind hosts /etc/hosts && exec "$@"`
	cmd := exec.Command("unshare", append([]string{"--mount", "sh", "-c", withHostNames, "sh", name}, args...)...)

	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "DCANN_") })
	env = append(env, "DCANN_RETRY="+stepTimeout.String(), "WORKSPACE="+d.dir, "PATH="+d.dir+"/bin:"+os.Getenv("PATH")+":/usr/sbin")
	cmd.Dir = d.dir
	cmd.Env = append(env, d.env...)
	return cmd
}

// mustRun runs a command line that must succeed, and returns its output.
func (d *workspace) mustRun(line string) string {
	d.t.Helper()
	r := d.shell(line)
	if err := r.Err(); err != nil {
		d.t.Fatal(err)
	}
	return r.Stdout
}

// expectRefusal runs a command line that must print the given reason, and exit with code 1 (rejected) or 2 (usage error).
func (d *workspace) expectRefusal(line, because string) {
	d.t.Helper()
	if r := d.shell(line); r.Code != 1 && r.Code != 2 || !strings.Contains(r.Stdout, because) {
		d.t.Fatalf("%s\nexit code %d\n%s\nexpected to be refused, since %q", line, r.Code, r.Stdout, because)
	}
}

func (d *workspace) await(what string, ok func() bool) {
	d.t.Helper()
	testkit.RetryUntilOKWithin(d.t, stepTimeout, testkit.ConditionAsErrorFunc(what, ok))
}

// overview fetches the cluster status from a node's admin socket. It does not run a dcann process, because many parallel tests
// poll the status.
func (d *workspace) overview(node string) (o wire.Overview, ok bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), stepTimeout)
	defer cancel()
	o, err := fleet.ClusterOverview(ctx, filepath.Join(d.servers[node].dir, "lib", "dcann"))
	return o, err == nil
}

// awaitHealthy waits until the registry has the given number of members. All must be healthy, and all except replicas must be
// voters. Each member must also report that it is ready, because the leader's view of a member may predate that member's last
// restart.
func (d *workspace) awaitHealthy(node string, members int) (o wire.Overview) {
	d.t.Helper()
	d.await(fmt.Sprintf("%d healthy members, as %s sees them", members, node), func() bool {
		var ok bool
		if o, ok = d.overview(node); !ok || o.Leader == "" || len(o.Nodes) != members {
			return false
		}
		for _, n := range o.Nodes {
			if !n.Healthy || !n.Voter && !n.Replica || d.status(d.url(n.Name)+wire.PathReady) != http.StatusOK {
				return false
			}
		}
		return true
	})
	return o
}

// status returns the HTTP status of a GET, or 0 if there is no response.
func (d *workspace) status(url string) int {
	client := http.Client{Timeout: 30 * time.Second}
	res, err := client.Get(url)
	if err != nil {
		return 0
	}
	res.Body.Close()
	return res.StatusCode
}
