//go:build e2e

package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// The type hosts simulates the servers n1, n2 and n3 of the first-day guide. Each server is a directory, and runs a node of the
// test country xz. Server n1 also runs a gate.
type hosts struct {
	dir      string // the hosts' directory, which is also the laptop's working directory
	registry string // the URL of n1
}

var hostNames = []string{"n1", "n2", "n3"}

func startHosts(t *testing.T) *hosts {
	t.Helper()
	h := &hosts{dir: testkit.SocketDir(t)}
	h.write(t, "bin/ssh", e2e.ReadFile(t, "scripts/e2e/manual/testdata/ssh.sh"))

	command := "dcann cluster init --dir D --country xz --set data=" + h.path("{node}/var/lib/dcann")
	for _, name := range hostNames {
		address := testkit.FreeAddress(t)
		command += " --node " + name + "=" + testkit.FreeAddress(t) + "," + address
		if name == "n1" {
			h.registry = "http://" + address
		}
	}
	h.run(t, command)

	for _, name := range hostNames {
		h.run(t, "n="+name+"; mkdir -p $n/{etc,var/{lib,tmp,backups/dcann}}; cp -a D/$n $n/etc/dcann")
		proc.Start(t, e2e.Command(h.dir, nil, proc.DcannBinaryPath(t), "serve", "--config", h.path(name+"/etc/dcann/node.yaml")))
	}
	h.startGate(t)
	return h
}

func (h *hosts) startGate(t *testing.T) {
	t.Helper()
	address := "127.0.0.1:" + testkit.FreePort(t)
	h.run(t, "address="+address+`
mkdir n1/var/backups/dcann-gate
dcann key new --out D/provider-key.pem
dcann key new --out n1/etc/dcann/gate-key.pem
provider=$(dcann --retry 2m org create --name Vault --role provider --rotation D/provider-key.pem \
  --sign-key n1/etc/dcann/gate-key.pem --endpoint "http://localhost:${address#*:}/")
dcann --retry 2m org status --accreditation-key D/accreditation.pem --status active "$provider"
cat > n1/etc/dcann/gate.yaml <<END
data: $PWD/n1/var/lib/dcann-gate
backup-dir: $PWD/n1/var/backups/dcann-gate
trust: $PWD/D/trust.txt
registry: $DCANN_REGISTRY
provider: $provider
sign-key: gate-key.pem
http: $address
refresh: 1s
END`)
	e2e.StartDcannServer(t, h.dir, nil, "gate", "--config", h.path("n1/etc/dcann/gate.yaml"))
}

func (h *hosts) path(name string) string { return filepath.Join(h.dir, name) }

// The method write creates a file that only its owner can read, write and execute.
func (h *hosts) write(t *testing.T, name, content string) {
	t.Helper()
	storagetest.Must(t, os.MkdirAll(filepath.Dir(h.path(name)), 0o700))
	storagetest.Must(t, os.WriteFile(h.path(name), []byte(content), 0o700))
}

// laptop returns the shell commands that set up the operator's laptop, so that ssh reaches the simulated hosts.
func (h *hosts) laptop() string {
	return "cd '" + h.dir + "'\n" + `export TEST_HOSTS="$PWD" PATH="$PWD/bin:$PATH"` + "\n"
}

// run runs commands on the laptop, and returns what they print.
func (h *hosts) run(t *testing.T, commands string) string {
	t.Helper()
	env := []string{
		"PATH=" + filepath.Dir(proc.DcannBinaryPath(t)) + ":" + os.Getenv("PATH"),
		"XDG_DATA_HOME=" + h.path("wallets"),
		"DCANN_REGISTRY=" + h.registry,
	}
	return strings.TrimSpace(bash(t, env, h.laptop()+commands))
}
