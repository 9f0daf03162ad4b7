//go:build e2e && linux

package containers

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// This file has the jobs that change a running registry. None of them may fail a request.

func scale(o *operator) {
	defer o.startTraffic()()
	started := o.shell(o.engine.startTime)

	o.follow("From three nodes to five")
	o.wantMembers(5, 0)

	advice := o.shell("on node-0 cluster join node-4=node-4.nodes:7500 2>&1")
	o.wantOutput("cluster join", advice, "at the source of these read-only settings")

	o.follow("Back to three")
	o.wantMembers(3, 0)

	if got := o.shell(o.engine.startTime); got == "" || got != started {
		o.t.Errorf("after scaling, node-0 runs since %q, want no restart since %q", got, started)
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

	o.follow("Certificates")

	status := o.status()
	for _, node := range status.Nodes {
		got := status.Certificates[node.Name]
		if got.Authority == old || !slices.Equal(got.Trusted, []string{got.Authority}) {
			o.t.Errorf("%s has loaded %+v, want a single authority other than %s", node.Name, got, old)
		}
	}
}

func upgrade(o *operator) {
	defer o.startTraffic()()

	o.follow("Upgrade")

	o.wantMembers(3, 1)
	const containers = 8 // two for each node
	if images := o.shell(o.engine.images); strings.Count(images, "dcann:NEXT") != containers {
		o.t.Errorf("the nodes run the images %q, want dcann:NEXT %d times", images, containers)
	}
}

// status waits until the cluster is healthy and has no warning, and returns the leader's view of it.
func (o *operator) status() (status wire.Overview) {
	o.t.Helper()
	output := o.shell(`until status=$(on node-0 cluster status --check -o json); do sleep 2; done; echo "$status"`)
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
