//go:build e2e && linux

package containers

import (
	"fmt"
	"strings"
)

// This file has the jobs that bootstrap a registry, back it up, and restore it after a loss.

// enterDeployment makes each new shell start in the deployment directory. Each new shell also defines the guide's shell function
// "on".
func (o *operator) enterDeployment() {
	o.prelude = "cd ~/dcann-deploy\n" + o.commandsOf("Run a command on a node")
}

func found(o *operator) {
	o.follow("Prepare the files")
	o.enterDeployment()
	o.nameBucket()
	if o.engine == compose {
		o.follow("Prepare the engine")
	}
	o.follow("Start the nodes")
	o.wantNodesWaiting()

	o.wantRefusal(o.commandsOf("Bootstrap the registry"), "The bucket does not exist")
	o.createBucket()

	o.follow("Bootstrap the registry")
	o.awaitFoundersVotes()
	o.wantMembers(3, 0)
	o.createPassports(10)
	o.wantProof()
}

// awaitFoundersVotes polls until all members of the new cluster are voters. No dcann command waits for that state. "dcann cluster
// found" returns as soon as its own node is ready. "dcann cluster status --check" passes even if a node missed the first election
// and joined as a non-voter.
func (o *operator) awaitFoundersVotes() {
	o.t.Helper()
	allVote := o.on("node-0", "cluster status -o json | jq -e '.nodes | all(.voter)'")
	o.shell("until " + allVote + "; do sleep 1; done")
}

func backUpAndTestRestore(o *operator) {
	o.wantOutput("the list of backups", o.follow("Backups"), "s3://"+bucketName+"/country/")

	output := o.follow("Rehearse")
	o.wantOutput("the rehearsal", output, fmt.Sprintf("passports: %d;", len(o.passports)))
	if strings.Contains(output, "key not checked") {
		o.t.Errorf("the rehearsal printed the following, want it to check the key:\n%s", output)
	}

	o.wantBucketEncrypted()
}

func backUpToDirectory(o *operator) {
	if o.engine != compose {
		return
	}
	o.follow("A directory in place of a bucket")
	o.shell("docker compose --profile country up -d")
	o.shell(o.on("node-0", "backup --retry 2m"))
	o.shell("ls /srv/backups/country/*.backup.age")
}

func takeDown(o *operator) {
	o.follow("Take the nodes down")
	o.follow("Start the nodes")

	o.wantMembers(3, 0)
	o.wantAllPassports()
	o.wantProof()
}

// awaitChangeFile waits until a change file contains the last write. A change file's name ends in its last index and term.
func (o *operator) awaitChangeFile() {
	o.t.Helper()
	commit := o.shell(o.on("node-0", "cluster status -o json | jq .commit"))
	names := o.on("node-0", `backup list | awk '$1 == "changes" { print $3 }'`)
	o.shell(fmt.Sprintf("until %s | awk -F- '$(NF-1) >= %s' | grep .; do sleep 3; done", names, commit))
}

func loseAllAndRestore(o *operator) {
	o.createPassports(10) // the full backup lacks these, so they must come from a change file
	o.awaitChangeFile()
	o.shell(o.engine.deleteVolumes)

	o.follow("Start the nodes")
	o.wantRefusal(o.commandsOf("Bootstrap the registry"), "has the backups of a registry")
	o.wantNodesWaiting()

	o.follow("Stop the servers")
	o.wantOutput("the plan", o.follow("Restore from the backups"), "recovery point")
	o.follow("Start the servers again")
	o.follow("Publish the new log")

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

	o.follow("Stop the servers")
	o.follow("Recover from a survivor")
	o.follow("Start the servers again")
	o.follow("Join the emptied nodes")
	o.follow("Publish the new log")
	o.follow("Delete the old data")

	o.wantMembers(3, 0)
	o.wantAllPassports()
	o.createPassports(1)
	o.wantProof()
}

// wantNodesWaiting checks that each node waits for an operator, because no node has any data. Each node must suggest both "dcann
// cluster found" and "dcann restore", and must not serve a signed checkpoint.
func (o *operator) wantNodesWaiting() {
	o.t.Helper()
	for _, node := range []string{"node-0", "node-1", "node-2"} {
		get := func(path string) string {
			return fmt.Sprintf("{ %s http://%s.nodes:7400%s 2>&1 || true; }", o.on(node, "health"), node, path)
		}

		status := o.shell("until " + get("/readyz") + " | grep -E '^ok|an operator'; do sleep 2; done")
		o.wantOutput(node+"'s /readyz", status, "dcann cluster found")
		o.wantOutput(node+"'s /readyz", status, "dcann restore")
		o.wantOutput(node+"'s /checkpoint", o.shell(get("/checkpoint")), "waits for an operator")
	}
}
