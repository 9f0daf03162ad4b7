//go:build e2e

package runbook

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/state"
)

// This file runs the runbook's procedures for planned work. Nodes are addressed by their ports in the runbook: 7401 is n1.

// procedureFounding starts three new nodes. One alone is not ready, and together they elect a leader and have equal states.
func procedureFounding(t *testing.T) {
	d := newWorkspace(t)
	g := d.section("Founding a registry")
	if out := g.run("dcann cluster init"); !strings.Contains(out, "accreditation.pem") {
		t.Errorf("init does not say which keys to keep away from the nodes:\n%s", out)
	}

	starts := []string{g.next("systemctl start"), g.next("systemctl start"), g.next("systemctl start")}
	g.do(starts[2]) // in any order
	d.await("n3, alone, answers that it is not ready", func() bool { return d.status(d.url("7403")+"/readyz") == http.StatusServiceUnavailable })
	d.await("n3 says in its log what it waits for", func() bool {
		return strings.Contains(d.nodes["D/n3/node.yaml"].Log(), "the other nodes")
	})

	g.do(starts[0])
	g.do(starts[1])
	g.run("until curl")
	d.awaitHealthy("D/n2", 3)
	if out := d.statusWithLeader(g.next("dcann cluster status")); strings.Count(out, " voter ") != 2 || strings.Count(out, " leader ") != 1 {
		t.Errorf("got this status, want a leader and two other voters:\n%s", out)
	}

	d.awaitStatus("n1", "survives the loss of any one machine: no: without the machine of n1 and n2 and n3,")
	if out := g.run("dcann cluster check"); !strings.Contains(out, "equal: hashes of 3 nodes") {
		t.Errorf("the nodes are not equal:\n%s", out)
	}
	g.end()
	for _, address := range []string{"7401", "7402", "7403"} {
		d.await("a follower counts what it forwards", func() bool {
			d.expectRecords(nil, address)
			return d.sumMetric("dcann_raft_leader", address) == 1 || d.sumMetric("dcann_forwards_total", address) > 0
		})
	}
}

// procedureReplica adds the non-voting member r1, which must serve the passports that were written before it joined.
func procedureReplica(t *testing.T) {
	d := newGrownCluster(t)
	ids := d.startWriter("7401", "7402", "7403").end()

	g := d.section("Adding a read replica")
	g.run("dcann cluster init")
	g.run("systemctl start")
	d.await("the replica answers that it is not ready before it was joined", func() bool { return d.status(d.url("7404")+"/readyz") == http.StatusServiceUnavailable })
	g.run("dcann cluster join")
	g.run("until curl")
	d.awaitHealthy("D/r1", 4)
	if out := d.statusWithLeader("dcann cluster status --config D/n1/node.yaml"); strings.Count(out, " replica ") != 1 || strings.Count(out, " voter ") != 2 {
		t.Errorf("got this status, want a leader, two other voters and a replica:\n%s", out)
	}
	g.end()
	d.expectRecords(ids, "7404")
	if err := d.checkMetric("7404", "dcann_raft_nonvoters", "1"); err != nil {
		t.Errorf("non-voters at the replica: got %v, want 1", err)
	}
}

// procedurePromotion gives the replica r1 a vote. That is refused until r1 has the settings to sign checkpoints.
func procedurePromotion(t *testing.T) {
	d := newGrownCluster(t)
	join := d.section("Adding a read replica")

	// Add r1 with the section's first four commands. The empty prefix matches any command.
	for range 4 {
		join.run("")
	}

	w := d.startWriter("7401", "7402", "7403")
	g := d.section("Making a read replica vote")
	g.run("sed -i")
	g.do("systemctl restart dcann # on r1")

	// The section's last command, the join, is typed too early here.
	d.expectRefusal(g.left[len(g.left)-1], "r1 gets no vote: it lacks the checkpoint-key and log-host")
	d.awaitStatus("n1", "r1 gets no vote")
	g.runThrough("dcann cluster join")
	if out := d.statusWithLeader("dcann cluster status --config D/n1/node.yaml"); strings.Count(out, " voter ") != 3 || strings.Contains(out, " replica ") {
		t.Errorf("got this status, want a leader and three other voters:\n%s", out)
	}
	g.end()

	// The new vote counts. With it, one of the other nodes can be removed, and another one lost.
	d.mustRun("dcann cluster remove --config D/n1/node.yaml n3")
	d.kill("n2")
	w.awaitMore(5)
	d.expectRecords(w.end(), "7401", "7404")
	d.mustRun("dcann cluster transfer --config D/n1/node.yaml --to r1")
	d.expectProof("7404", "D/trust.txt")
}

// expectProof creates a passport at a node, and verifies its proof against a trust file.
func (d *workspace) expectProof(address, trust string) {
	d.t.Helper()
	dcann := "dcann --registry http://127.0.0.1:" + address
	d.mustRun("dcann key new --out holder.pem")
	d.mustRun(dcann + " prove $(" + dcann + " passport create --rotation holder.pem) | dcann verify --trust " + trust + " -")
}

// awaitStatus waits until dcann cluster status prints a text.
func (d *workspace) awaitStatus(node, text string) {
	d.t.Helper()
	d.await("status says "+text, func() bool {
		return strings.Contains(d.mustRun("dcann cluster status --config D/"+node+"/node.yaml"), text)
	})
}

// procedurePolicy replaces the accreditation key through a new policy, while clients write.
func procedurePolicy(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("7401", "7402", "7403")

	g := d.section("Changing the policy")
	key := strings.Fields(g.run("dcann key new"))
	newKey := key[len(key)-1]
	g.run("dcann policy next")
	if out := g.run("dcann policy show"); !strings.Contains(out, newKey) {
		t.Errorf("the next policy does not name the key %s:\n%s", newKey, out)
	}

	g.run("dcann policy submit")
	showPolicy := g.next("curl")
	d.await("n2 goes by the next policy", func() bool { return strings.Contains(g.do(showPolicy), newKey) })
	g.end()

	// The settings of n3 still name the first policy. It comes back with the next one.
	d.stop("D/n3/node.yaml")
	d.start("D/n3/node.yaml")
	d.awaitHealthy("D/n1", 3)

	// The first key is stolen, and accredits a false bank.
	const accredit = "dcann --registry http://127.0.0.1:7401 org status --accreditation-key D/accreditation.pem --status active $(cat bank)"
	d.mustRun("dcann key new --out bank.pem")
	d.mustRun("dcann --registry http://127.0.0.1:7401 org create --rotation bank.pem --name 'False Bank' --role recipient > bank")
	d.mustRun(accredit)

	withdrawal := d.section("Withdrawing an accreditation key").with("n1", "n3", ":7401", ":7403")
	if out := withdrawal.runThrough("dcann org signed-by"); !strings.Contains(out, "False Bank") {
		t.Errorf("the list of the stolen key's statuses lacks the false bank:\n%s", out)
	}
	withdrawal.end()
	d.expectRefusal(accredit+" --reason again", "accreditation key")
	d.await("n2 goes by the third policy", func() bool { return strings.Contains(g.do(showPolicy), `"version":3`) })
	d.expectRefusal("dcann policy next --registry http://127.0.0.1:7402 --key D/accreditation.pem --per-hour 20 --out xa-4.jwt", newKey)
	d.expectRecords(w.end(), "7401", "7402", "7403")
}

// procedureCheckpointKey replaces the key that signs the log. Afterwards, proofs must verify under the new key.
func procedureCheckpointKey(t *testing.T) {
	d := newGrownCluster(t)
	g := d.section("Changing the checkpoint key")
	g.runThrough("dcann policy submit")
	g.onEach("install", "n1", "n2", "n3")
	g.end()
	for _, name := range []string{"n1", "n2", "n3"} {
		d.stop("D/" + name + "/node.yaml")
		d.start("D/" + name + "/node.yaml")
	}
	d.awaitHealthy("D/n1", 3)
	d.mustRun("dcann trust --key next-key.pem --origin registry.example/xa > next.txt")
	d.expectProof("7402", "next.txt")
}

// procedureRollingRestart restarts the nodes in turn, while clients write. No acknowledged write may be lost.
func procedureRollingRestart(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("7401", "7402", "7403")

	g := d.section("Rolling restart")
	g.onEach("until curl", "n1", "n2", "n3")
	w.awaitMore(5)
	d.awaitHealthy("D/n1", 3)
	d.transfer(g.next("dcann cluster transfer"), "n1")
	w.awaitMore(5)
	g.end()
	d.expectRecords(w.end(), "7401", "7402", "7403")
}

// procedureRollingUpgrade upgrades the nodes in turn to a build of the same code with another version number.
func procedureRollingUpgrade(t *testing.T) {
	const release = "v9.9.9"
	d := newGrownCluster(t)
	if err := proc.Build(t.Context(), filepath.Join(d.dir, "dcann-new"), "", "-ldflags=-w -X main.version="+release); err != nil {
		t.Fatal(err)
	}
	w := d.startWriter("7401", "7402", "7403")
	g := d.section("Rolling upgrade")
	g.run("install") // the nodes share one file

	for _, name := range []string{"n1", "n2", "n3"} {
		d.section("Rolling restart").onEach("until curl", name)
		w.awaitMore(5)
		o := d.awaitHealthy("D/n1", 3)
		for _, n := range o.Nodes {
			if upgraded := n.Version == release; upgraded != (n.Name <= name) {
				t.Errorf("after the upgrade of %s, %s runs release %s, want %s on exactly the restarted nodes", name, n.Name, n.Version, release)
			}
		}
	}

	// Both releases know the same level. So there is nothing to raise, which is no error.
	if out := g.run("dcann cluster upgrade"); !strings.Contains(out, "the cluster version is") || !strings.Contains(out, "all members know no higher one") {
		t.Errorf("cluster upgrade printed %q, want it to say that there is no higher version", out)
	}
	if o, _ := d.overview("D/n2"); o.Level != state.MaxLevel {
		t.Errorf("the cluster version is %d, want %d", o.Level, state.MaxLevel)
	}
	g.end()
	d.expectRecords(w.end(), "7401", "7402", "7403")
}

// procedureMoving changes the address of n4, which only joined, and then that of n3, which all nodes' settings list.
func procedureMoving(t *testing.T) {
	d := newGrownCluster(t)
	d.section("Listing the voters").all()
	d.section("Rolling restart").onEach("until curl", "n1", "n2", "n3")
	join := d.section("Replacing a machine by one with a new name")
	for range 3 {
		join.run("")
	}

	d.awaitHealthy("D/n1", 4)
	w := d.startWriter("7401", "7402", "7403", "7405")
	g := d.section("Moving a node to another address")
	g.runThrough("dcann cluster join")
	w.awaitMore(5)

	expectAddress := func(name, address string) {
		t.Helper()
		for _, n := range d.awaitHealthy("D/n1", 4).Nodes {
			if n.Name == name && n.Address != d.withTestAddresses(address) {
				t.Errorf("%s is at %s, want %s", name, n.Address, d.withTestAddresses(address))
			}
		}
	}

	expectAddress("n4", "127.0.0.1:7506")
	d.expectRefusal("dcann cluster join --config D/n1/node.yaml n3=127.0.0.1:7507", "change its address in the setting 'node' on all nodes")
	g.all()
	d.section("Rolling restart").onEach("until curl", "n1", "n2")
	g.do("systemctl restart dcann # on n4")
	w.awaitMore(5)
	expectAddress("n3", "127.0.0.1:7507")
	d.expectRecords(w.end(), "7401", "7402", "7403", "7405")
}

// procedureListing moves all voters at once. They find each other only when the settings list them, as the refusal advises.
func procedureListing(t *testing.T) {
	d := newGrownCluster(t)
	ids := d.startWriter("7401", "7402", "7403").end()
	d.awaitStatus("n1", "it lists only n0")

	restartAll := func() {
		for _, step := range []func(string){d.stop, d.start} {
			for _, name := range []string{"n1", "n2", "n3"} {
				step("D/" + name + "/node.yaml")
			}
		}
	}

	for _, i := range []string{"1", "2", "3"} {
		d.mustRun("sed -i s/127.0.0.1:750" + i + "/127.0.0.1:752" + i + "/ D/*/node.yaml")
	}
	restartAll()
	d.expectRefusal("dcann cluster join --config D/n1/node.yaml n2=127.0.0.1:7522", "list all voters with their new addresses in the setting 'node'")
	d.listVotersOffline(":750", ":752")
	restartAll()
	d.expectRecords(ids, "7401", "7402", "7403")
}

// listVotersOffline lists the voters without a running cluster. pairs replace texts in the command.
func (d *workspace) listVotersOffline(pairs ...string) {
	d.t.Helper()
	g := d.section("Listing the voters").with(pairs...)
	g.next("dcann cluster update-config --config")
	g.all()
}
