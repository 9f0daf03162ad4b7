//go:build e2e && linux

package containers

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// This file has the jobs that reconfigure a running registry. No client request may fail while they run.

func scale(o *operator) {
	defer o.startTraffic()()
	started := o.shell(o.engine.startTime)

	o.follow("From three nodes to five")
	o.wantMembers(5, 0)

	advice := o.shell(o.on("node-0", "cluster join node-4=node-4.nodes:7500 2>&1"))
	o.wantOutput("cluster join", advice, "at the source of these read-only settings")

	o.follow("Back to three")
	o.wantMembers(3, 0)

	o.wantNoRestartSince(started)
}

func (o *operator) wantNoRestartSince(started string) {
	o.t.Helper()
	if got := o.shell(o.engine.startTime); got == "" || got != started {
		o.t.Errorf("node-0 and node-1 run since %q, want no restart since %q", got, started)
	}
}

func addReplica(o *operator) {
	defer o.startTraffic()()

	o.follow("A read replica")
	o.wantMembers(3, 1)
}

func replaceAuthority(o *operator) {
	defer o.startTraffic()()
	old := o.status().Certificates["node-0"].Authority

	for _, step := range []string{"--add-authority", "", "--drop-authorities"} {
		o.shell(o.edited("Certificates", "cluster renew", "cluster renew "+step))
	}

	status := o.status()
	for _, node := range status.Nodes {
		got := status.Certificates[node.Name]
		if got.Authority == old || !slices.Equal(got.Trusted, []string{got.Authority}) {
			o.t.Errorf("%s has loaded %+v, want a single authority other than %s", node.Name, got, old)
		}
	}
}

func upgradeWhileVoterIsDown(o *operator) {
	defer o.startTraffic()()
	started := o.shell(o.engine.startTime)
	o.shell(o.engine.stopVoter)

	// An interactive shell continues after an error, so turn off "set -e".
	o.wantRefusal("set +e\n"+o.edited("Upgrade", "--retry 1m", "--retry 10s"), "do not stop node-0 now")
	o.wantNoRestartSince(started)

	o.shell(o.engine.startVoter)
	o.wantMembers(3, 0)
}

func upgrade(o *operator) {
	defer o.startTraffic()()

	o.follow("Upgrade")
	o.follow("Raise the cluster version")
	o.wantNodesUpgraded()
}

func (o *operator) wantNodesUpgraded() {
	o.t.Helper()
	o.wantMembers(3, 0)

	const containers = 6 // two for each node
	if images := o.shell(o.engine.images); strings.Count(images, "dcann:NEXT") != containers {
		o.t.Errorf("the nodes run the images %q, want dcann:NEXT %d times", images, containers)
	}
}

// The method status waits until the cluster is healthy and has no warning. It returns the cluster's status as the leader reports
// it.
func (o *operator) status() (status wire.Overview) {
	o.t.Helper()
	output := o.shell(`until status=$(` + o.on("node-0", "cluster status --check -o json") + `); do sleep 2; done; echo "$status"`)
	if err := json.Unmarshal([]byte(output), &status); err != nil {
		o.t.Fatalf("cluster status printed %q: %v", output, err)
	}
	return status
}

func (o *operator) wantMembers(voters, replicas int) {
	o.t.Helper()
	members := o.status().Nodes

	gotVoters := 0
	for _, member := range members {
		if member.Voter {
			gotVoters++
		}
	}
	if gotVoters != voters || len(members) != voters+replicas {
		o.t.Fatalf("the members are %+v, want %d voters and %d replicas", members, voters, replicas)
	}
}
