//go:build e2e && linux

package platforms

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestArm64NodeInteroperatesWithAmd64Nodes runs one arm64 node under qemu in a cluster with two amd64 nodes. The arm64 node is
// first a follower and then the leader. Then each build opens the other's data. qemu keeps the host's memory ordering, so the
// test cannot find a race that needs a real arm64 processor.
func TestArm64NodeInteroperatesWithAmd64Nodes(t *testing.T) {
	dir := testkit.SocketDir(t)
	amd := newTerminal(t, dir, proc.DcannBinaryPath(t))
	arm := newTerminal(t, dir, testkit.ToolPath(t, "qemu-aarch64"), crossCompile(t, "dcann", "GOARCH=arm64"))
	arm.vars = amd.vars

	found := "cluster init --dir D --country xa --log-host registry.example --set election-timeout=2s" // emulation is slow
	for _, name := range []string{"n1", "n2", "n3"} {
		address := testkit.FreeAddress(t)
		found += fmt.Sprintf(" --node %s=%s,%s", name, testkit.FreeAddress(t), address)
		amd.vars[name] = "http://" + address
	}
	amd.run(found)

	proc.Start(t, amd.command("serve --config D/n1/node.yaml"))
	n2 := proc.Start(t, amd.command("serve --config D/n2/node.yaml"))
	n3 := proc.Start(t, arm.command("serve --config D/n3/node.yaml"))
	writeUnderLeader(amd, "n1")
	writeUnderLeader(amd, "n3")

	// Each build verifies the other's proof.
	arm.vars["alice"] = arm.run("--registry $n3 --wallet alice wallet init --sheet sheet.txt")
	amd.expect(0, "--registry $n3 --wallet amd --trust D/trust.txt resolve $alice", "proved")
	arm.expect(0, "--registry $n1 --wallet arm --trust D/trust.txt resolve $alice", "proved")

	n2.Close()
	n3.Close()
	proc.Start(t, arm.command("serve --config D/n2/node.yaml"))
	proc.Start(t, amd.command("serve --config D/n3/node.yaml"))
	writeUnderLeader(amd, "n2")
	amd.expect(0, "--registry $n2 --wallet later --trust D/trust.txt resolve $alice", "proved")
}

// TestSignatureResultsAreUnchangedOnArm64 runs the signature test vectors of node/state under qemu, because each architecture has
// its own elliptic curve code.
func TestSignatureResultsAreUnchangedOnArm64(t *testing.T) {
	tests := filepath.Join(t.TempDir(), "state.test")
	proc.Output(t, e2e.Command("", []string{"GOARCH=arm64", "CGO_ENABLED=0"}, "go", "test", "-c", "-o", tests, "./node/state"))

	run := e2e.Command("node/state", nil, testkit.ToolPath(t, "qemu-aarch64"), tests, "-test.v", "-test.run", "^TestSignatureVectors$")
	if out := proc.Output(t, run); !strings.Contains(out, "--- PASS: TestSignatureVectors") {
		t.Errorf("the vectors did not run:\n%s", out)
	}
}

// writeUnderLeader creates passports while a given node leads, and then compares the whole state of all nodes.
func writeUnderLeader(term *terminal, leader string) {
	t := term.t
	t.Helper()
	for _, url := range []string{"$n1", "$n2", "$n3"} {
		term.run("health " + url)
	}

	testkit.RetryUntilOK(t, func() error {
		transfer := proc.Run(t, term.command("cluster transfer --config D/n1/node.yaml --to "+leader))
		status := proc.Run(t, term.command("cluster status --config D/n1/node.yaml -o json"))
		var overview wire.Overview
		if err := json.Unmarshal([]byte(status.Stdout), &overview); err != nil || overview.Leader != leader {
			return fmt.Errorf("%s does not lead: %s%s", leader, transfer.Stderr, status.Stderr)
		}
		return nil
	})

	term.vars["leader"] = leader
	term.run("--registry $n1 bench fill -n 100 --accept 30 --batch 20 --seed $leader --ids $leader.txt --accreditation-key D/accreditation.pem")
	term.expect(0, "cluster check --full --config D/n1/node.yaml")
}
