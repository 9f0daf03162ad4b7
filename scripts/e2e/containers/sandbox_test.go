//go:build e2e && linux

// Package containers runs the commands of docs/guides/containers.md on real container engines, with an image built from the last
// commit.
package containers

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

var (
	allJobs    = flag.Bool("all", false, "also scale, recover, renew, upgrade, and restore a gate")
	releaseDir = flag.String("release", "", "take the release in this `directory`, and build none")
	idle       = flag.Bool("idle", false, "only start the engine, for typing commands by hand")
	sandboxed  = flag.Bool("sandboxed", false, "set by the test, when it starts itself beside the engine")
)

func TestMain(m *testing.M) { e2e.Main(m) }

// buildRelease returns the directory with the release of the last commit.
var buildRelease = sync.OnceValues(func() (string, error) {
	if *releaseDir != "" {
		return filepath.Abs(*releaseDir)
	}

	dir := filepath.Join(e2e.SuiteTempDir(), "release")
	_, err := proc.ExecOutput(context.Background(), exec.Command("scripts/release.sh", "--out", dir, "linux/"+runtime.GOARCH))
	return dir, err
})

// rerunInSandbox starts a container engine in new namespaces, and reruns the calling test in those namespaces. The test uses a
// release that is built from the last commit.
func rerunInSandbox(t *testing.T, e engine) {
	t.Parallel()
	testkit.FailUnlessRoot(t)

	release, err := buildRelease()
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	inner := []string{self, "-sandboxed", "-test.v", "-test.run=^" + t.Name() + "$"}
	inner = append(inner, "-test.skip="+flag.Lookup("test.skip").Value.String())
	if *allJobs {
		inner = append(inner, "-all")
	}
	if *idle {
		inner = []string{"sh", "-c", "echo the engine runs && exec sleep infinity"}
	}

	cmd := exec.Command("unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--kill-child",
		"scripts/e2e/containers/engine/start.sh", e.script, t.TempDir(), release)
	cmd.Args = append(cmd.Args, inner...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // drops proxy settings and the addresses of the host's engines
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	if e.userNamespace {
		same := []syscall.SysProcIDMap{{Size: 1 << 16}}
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags: syscall.CLONE_NEWUSER, UidMappings: same, GidMappings: same, GidMappingsEnableSetgroups: true,
		}
	}

	sandbox := proc.Start(t, cmd)
	t.Logf("for a shell in the sandbox: nsenter --all --target $(pgrep -P %d) env -i bash --rcfile /run/engine/environment", sandbox.Pid())
	<-sandbox.Done()
	if !cmd.ProcessState.Success() {
		t.Fatalf("the sandbox of %s ended with %s, want exit status 0", e.name, cmd.ProcessState)
	}
}

// checkSandbox fails if an engine could reach the network, or change the machine's cgroups or kernel settings. With Compose, it
// also runs the script reachBucketAfterRemoval to check Podman's network bridge.
func checkSandbox(o *operator) {
	if routes := o.shell("ip route show default"); routes != "" {
		o.t.Fatalf("the sandbox has the default route %q, want none", routes)
	}
	if writable := o.shell("find /sys/fs/cgroup /proc/sys/{fs,kernel,vm} -maxdepth 1 -writable"); writable != "" {
		o.t.Fatalf("the sandbox can write to these paths, want none:\n%s", writable)
	}

	if o.engine.name == compose.name {
		o.shell(reachBucketAfterRemoval)
	}
}

// reachBucketAfterRemoval is a script that removes the bridge port with the lowest MAC address, and checks that a container can
// still reach its gateway.
const reachBucketAfterRemoval = `
podman network create --disable-dns probe
bridge=$(podman network inspect --format '{{.NetworkInterface}}' probe)
podman create --name probe --network probe dcann:VERSION
podman init probe
pid=$(podman inspect --format '{{.State.Pid}}' probe)
reach() { nsenter --net --target "$pid" curl -sSf --connect-timeout 10 http://10.74.0.1:9000/minio/health/live; }

ip link add name lowest address 02:00:00:00:00:01 master "$bridge" type veth
reach
ip link delete lowest
reach

podman rm --force --time 0 probe
podman network rm probe
`
