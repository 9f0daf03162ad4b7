//go:build e2e && linux

package containers

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file has the jobs that found a registry, back it up, and bring it back after a loss.

func found(o *operator) {
	// All writes of the tests come from one address, so the nodes get a higher quota beside an existing variable.
	o.shell(`sed -i '/DCANN_MANUAL_FOUNDING/ {p; s/MANUAL_FOUNDING/CREATIONS_PER_HOUR/; s/true/1000000/}' ` +
		`/usr/share/dcann/{compose,country/manifests}.yaml`)

	o.follow("Prepare the files")
	o.functions = o.commandsOf("Shell functions") + o.commandsOf("Scale")
	o.follow("Start the nodes")
	o.wantNodesWaiting()

	o.follow("Found the registry")
	o.wantMembers(3, 0)
	o.createPassports(10)
	o.wantProof()
	o.wantOutput("a second founding", o.shell("! on node-1 cluster found 2>&1"), "founded already")
}

func backUpAndRehearse(o *operator) {
	o.follow("Backups")
	o.wantOutput("the rehearsal", o.follow("Rehearse"), fmt.Sprintf("passports: %d;", len(o.passports)))

	paths, _ := filepath.Glob("/srv/backups/country/*")
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(path, ".dcann-partial-") })
	if len(paths) == 0 {
		o.t.Fatal("the backups' volume has no file, want several")
	}
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil || !strings.HasPrefix(string(content), "age-encryption.org/") {
			o.t.Errorf("%s begins with %.20q (error %v), want age's header", path, content, err)
		}
	}
}

func takeDown(o *operator) {
	o.follow("Take the nodes down")
	o.follow("Start the nodes")

	o.wantMembers(3, 0)
	o.wantAllPassports()
	o.wantProof()
}

func loseAllAndRestore(o *operator) {
	// No full backup has these passports. The name of a change file ends in its last index and term.
	o.createPassports(10)
	o.shell(`commit=$(on node-0 cluster status -o json | jq .commit)
		until ls /srv/backups/country/*.changes.age | awk -F- -v commit=$commit '$(NF-1) >= commit' | grep .; do sleep 1; done`)

	o.shell(o.engine.deleteVolumes)
	if o.engine.name == "Kubernetes" {
		o.follow("Restore")
	}
	o.follow("Start the nodes")
	o.wantNodesWaiting()

	o.follow("Restore the voters")
	o.wantMembers(3, 0)
	o.wantAllPassports()
	o.createPassports(1)
	o.wantProof()
}

func loseVolume(o *operator) {
	o.follow("A lost volume")

	o.wantMembers(3, 0)
	o.wantAllPassports()
}

func loseMajority(o *operator) {
	o.shell(o.engine.killTwoNodes)

	o.follow("A lost majority")

	o.wantMembers(3, 0)
	o.wantAllPassports()
	o.createPassports(1)
	o.wantProof()
}

// wantNodesWaiting checks that each node has found the others empty, names both ways to go on, and serves no signed checkpoint.
func (o *operator) wantNodesWaiting() {
	o.t.Helper()
	for _, node := range []string{"node-0", "node-1", "node-2"} {
		get := func(path string) string {
			return fmt.Sprintf("{ on %s health http://%[1]s.nodes:7400%s 2>&1 || true; }", node, path)
		}

		status := o.shell("until " + get("/readyz") + " | grep -E '^ok|an operator'; do sleep 2; done")
		o.wantOutput(node+"'s /readyz", status, "dcann cluster found")
		o.wantOutput(node+"'s /readyz", status, "dcann restore")
		o.wantOutput(node+"'s /checkpoint", o.shell(get("/checkpoint")), "waits for an operator")
	}
}
