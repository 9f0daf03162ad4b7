//go:build e2e && linux

package runbook

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/node/state"
)

// This file runs the runbook's procedures for planned work.

// procedureFounding starts three new nodes, which wait for "dcann cluster found". They must then elect a leader and have equal
// states.
func procedureFounding(t *testing.T) {
	d := newWorkspace(t)
	d.boot(voters...)
	g := d.section("Founding a registry").withSetting("manual-founding=true") // the default for real countries, but not for test countries
	if out := g.run("dcann cluster init"); !strings.Contains(out, "accreditation.pem") {
		t.Errorf("init does not say which keys to keep away from the nodes:\n%s", out)
	}

	g.run("systemctl enable")
	d.await("n3 answers that it is not ready", func() bool { return d.status(d.url("n3")+"/readyz") == http.StatusServiceUnavailable })
	d.await("n3 says in its log what it waits for", func() bool { return strings.Contains(d.log("n3"), "cluster found") })
	g.run("dcann cluster found")
	g.end()

	g = d.section("Checking the cluster")
	d.awaitHealthy("n2", 3)
	if out := d.statusWithLeader(g.next("dcann cluster status")); strings.Count(out, " voter ") != 2 || strings.Count(out, " leader ") != 1 {
		t.Errorf("got this status, want a leader and two other voters:\n%s", out)
	}

	d.awaitStatus("n1", "survives the loss of any one machine: yes")
	if out := g.run("dcann cluster check"); !strings.Contains(out, "equal: hashes of 3 nodes") {
		t.Errorf("the nodes are not equal:\n%s", out)
	}
	if out := g.run("dcann health"); strings.Count(out, " yes ") != 3 {
		t.Errorf("got these rows, want three nodes that are ready:\n%s", out)
	}
	g.end()
	for _, node := range voters {
		d.await("a follower counts what it forwards", func() bool {
			d.expectRecords(nil, node)
			return d.sumMetric("dcann_raft_leader", node) == 1 || d.sumMetric("dcann_forwards_total", node) > 0
		})
	}
}

// procedureReplica adds the non-voting member r1, which must serve the passports that were written before it joined.
func procedureReplica(t *testing.T) {
	d := newGrownCluster(t)
	ids := d.startWriter("n1", "n2", "n3").end()

	d.boot("r1")
	g := d.section("Adding a read replica")
	g.runThrough("systemctl enable")
	d.await("the replica answers that it is not ready before it was joined", func() bool { return d.status(d.url("r1")+"/readyz") == http.StatusServiceUnavailable })
	g.run("dcann cluster join")
	g.run("dcann health")
	d.awaitHealthy("r1", 4)
	if out := d.statusWithLeader(dcannOn("n1", "cluster status")); strings.Count(out, " replica ") != 1 || strings.Count(out, " voter ") != 2 {
		t.Errorf("got this status, want a leader, two other voters and a replica:\n%s", out)
	}
	g.end()
	d.expectRecords(ids, "r1")
	if err := d.checkMetric("r1", "dcann_raft_nonvoters", "1"); err != nil {
		t.Errorf("non-voters at the replica: got %v, want 1", err)
	}
}

// procedurePromotion promotes the replica r1 to a voter. The promotion is rejected until r1 has the settings to sign checkpoints.
func procedurePromotion(t *testing.T) {
	d := newGrownCluster(t)
	d.addReplica()

	w := d.startWriter("n1", "n2", "n3")
	g := d.section("Making a read replica vote")
	g.run("sed -i")
	d.stop("r1")
	d.start("r1")

	// Deliberately run the section's last command, the join, before r1 has the settings to sign checkpoints.
	d.expectRefusal(g.left[len(g.left)-1], "r1 gets no vote: it lacks the checkpoint-key and log-host")
	d.awaitStatus("n1", "r1 gets no vote")
	g.runThrough("dcann cluster join")
	if out := d.statusWithLeader(dcannOn("n1", "cluster status")); strings.Count(out, " voter ") != 3 || strings.Contains(out, " replica ") {
		t.Errorf("got this status, want a leader and three other voters:\n%s", out)
	}
	g.end()

	// The new voter counts towards the quorum, so the cluster survives removing one old voter and losing another.
	d.mustRun(dcannOn("n1", "cluster remove --yes n3"))
	d.kill("n2")
	w.awaitMore(5)
	d.expectRecords(w.end(), "n1", "r1")
	d.mustRun(dcannOn("n1", "cluster transfer --to r1"))
	d.expectProof("r1", "D/trust.txt")
}

// expectProof creates a passport at a node, and verifies its proof against a trust file.
func (d *workspace) expectProof(node, trust string) {
	d.t.Helper()
	dcann := "dcann --registry https://" + node + domain
	d.mustRun("dcann key new --out holder.pem")
	d.mustRun(dcann + " prove $(" + dcann + " passport create --rotation holder.pem) | dcann verify --trust " + trust + " -")
}

// awaitStatus waits until the output of "dcann cluster status" on the given node contains the given text.
func (d *workspace) awaitStatus(node, text string) {
	d.t.Helper()
	d.await("status says "+text, func() bool {
		return strings.Contains(d.mustRun(dcannOn(node, "cluster status")), text)
	})
}

// procedurePolicy replaces the accreditation key through a new policy, while clients write.
func procedurePolicy(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("n1", "n2", "n3")

	g := d.section("Changing the policy")
	key := strings.Fields(g.run("dcann key new"))
	newKey := key[len(key)-1]
	g.run("dcann policy next")
	if out := g.run("dcann policy show"); !strings.Contains(out, newKey) {
		t.Errorf("the next policy does not name the key %s:\n%s", newKey, out)
	}

	g.runThrough("dcann policy submit")
	showPolicy := g.next("curl")
	d.await("n2 goes by the next policy", func() bool { return strings.Contains(g.mustRun(showPolicy), newKey) })
	g.end()

	// n3 must use the new policy after a restart, although its config file still names the first policy.
	d.stop("n3")
	d.start("n3")
	d.awaitHealthy("n1", 3)

	// The first key is stolen, and used to accredit a fake bank.
	const accredit = "dcann --registry https://n1.fr.example org status --accreditation-key D/accreditation.pem --status active $(cat bank)"
	d.mustRun("dcann key new --out bank.pem")
	d.mustRun("dcann --registry https://n1.fr.example org create --rotation bank.pem --name 'False Bank' --role recipient > bank")
	d.mustRun(accredit)

	withdrawal := d.section("Withdrawing an accreditation key").with("n1", "n3")
	if out := withdrawal.runThrough("dcann org signed-by"); !strings.Contains(out, "False Bank") {
		t.Errorf("the list of the stolen key's statuses lacks the false bank:\n%s", out)
	}
	withdrawal.end()
	d.expectRefusal(accredit+" --reason again", "accreditation key")
	d.await("n2 goes by the third policy", func() bool { return strings.Contains(g.mustRun(showPolicy), `"version":3`) })
	d.expectRefusal("dcann policy next --registry https://n2.fr.example --key D/accreditation.pem --per-hour 20 --out xa-4.jwt", newKey)
	d.expectRecords(w.end(), "n1", "n2", "n3")
}

// procedureCheckpointKey replaces the key that signs the log. Afterwards, proofs must verify under the new key.
func procedureCheckpointKey(t *testing.T) {
	d := newGrownCluster(t)
	d.section("Changing the checkpoint key").all()
	d.section("Rolling restart").onEach("dcann health", voters...)
	d.awaitHealthy("n1", 3)
	d.mustRun("dcann trust --key next-key.pem --origin registry.fr.example/xa > next.txt")
	d.expectProof("n2", "next.txt")
}

// procedureRollingRestart restarts the nodes in turn, while clients write. No acknowledged write may be lost.
func procedureRollingRestart(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("n1", "n2", "n3")

	// While n3 is down, the procedure's commands must refuse to stop n1.
	d.kill("n3")
	before := d.servers["n1"].process()
	restart := d.section("Rolling restart").with("--retry 2m", "--retry 0s").next("systemctl restart")
	d.await("the check refuses", func() bool {
		r := d.shell(restart)
		if r.Code == 0 || d.servers["n1"].process() != before {
			t.Fatalf("n1 was restarted while n3 was down:\n%s", r.Stdout)
		}
		// During an election, the command fails with a different message, so retry until it prints the expected message.
		return strings.Contains(r.Stdout, "do not stop n1 now")
	})
	d.start("n3")
	d.awaitHealthy("n1", 3)

	expectNoWarning := d.watchWarnings()
	stopProbes := d.probeReadiness(voters...)
	g := d.section("Rolling restart")
	g.onEach("dcann health", "n1", "n2", "n3")
	stopProbes()
	w.awaitMore(5)
	d.awaitHealthy("n1", 3)
	expectNoWarning()

	d.transfer(g.next("dcann cluster transfer"), "n1")
	w.awaitMore(5)
	g.end()
	d.expectRecords(w.end(), "n1", "n2", "n3")
}

// procedureUpgrade upgrades the nodes in turn to a build of the same code with another version number.
func procedureUpgrade(t *testing.T) {
	const release = "v9.9.9"
	d := newGrownCluster(t)
	deb := filepath.Join(d.dir, "dcann_9.9.9_linux_amd64.deb")
	if err := proc.BuildDcann(t.Context(), deb, "", "-ldflags=-w -X main.version="+release); err != nil {
		t.Fatal(err)
	}
	w := d.startWriter("n1", "n2", "n3")
	g := d.section("The usual upgrade")
	g.runThrough("systemctl restart dcann")

	w.awaitMore(5)
	for _, n := range d.awaitHealthy("n1", 3).Nodes {
		if n.Version != release {
			t.Errorf("%s runs release %s, want %s", n.Name, n.Version, release)
		}
	}

	// Both builds support the same cluster version, so there is nothing to raise. That is not an error.
	if out := g.run("dcann cluster upgrade"); !strings.Contains(out, "the cluster version is") || !strings.Contains(out, "all members know no higher one") {
		t.Errorf("cluster upgrade printed %q, want it to say that there is no higher version", out)
	}
	if o, _ := d.overview("n2"); o.ClusterVersion != state.MaxClusterVersion {
		t.Errorf("the cluster version is %d, want %d", o.ClusterVersion, state.MaxClusterVersion)
	}
	g.end()
	d.expectRecords(w.end(), "n1", "n2", "n3")
}

// procedureMoving first changes the address of the voter n3, which every node's config file lists. It then changes the address of
// a replica.
func procedureMoving(t *testing.T) {
	d := newGrownCluster(t)
	listing := d.section("Updating the voter list")
	listing.onEach("update-config --config", voters...)
	listing.all()
	d.section("Rolling restart").onEach("dcann health", voters...)
	w := d.startWriter(voters...)

	expectMoved := func(name string, members int) {
		t.Helper()
		w.awaitMore(5)
		want := name + ".dc2.fr.example:7500"
		for _, n := range d.awaitHealthy("n1", members).Nodes {
			if n.Name == name && n.Address != want {
				t.Errorf("%s is at %s, want %s", name, n.Address, want)
			}
		}
	}

	d.expectRefusal(dcannOn("n1", "cluster join n3=n3.dc2.fr.example:7500"), "change its address in the setting 'node' on all nodes")
	g := d.section("Moving a node to another address")
	d.leaveFirstAddress("n3")
	g.runThrough("--without n3")
	g.run("for n in n1 n2")
	expectMoved("n3", 3)

	d.mustRun("sed -i s/n3.fr.example:7500/n3.dc2.fr.example:7500/ D/*/node.yaml")
	d.addReplica()
	d.leaveFirstAddress("r1")
	g.all()
	expectMoved("r1", 4)
	d.expectRecords(w.end(), "n1", "n2", "n3", "r1")
}

// leaveFirstAddress makes a node listen for peers only at its second address, NAME.dc2.fr.example. This takes effect at its next
// start.
func (d *workspace) leaveFirstAddress(name string) {
	d.t.Helper()
	d.mustRun(on(name, "sed -i /^node-listen/s/:7500/"+d.secondIP(name)+":7500/ /etc/dcann/node.yaml"))
}

// procedureVoterList changes the addresses of all voters at once. The voters reconnect only after their config files list the new
// addresses. Until then, "dcann cluster join" must fail with advice to update that list.
func procedureVoterList(t *testing.T) {
	d := newGrownCluster(t)
	ids := d.startWriter(voters...).end()
	d.awaitStatus("n1", "it lists only n0")

	d.stop(voters...)
	for _, name := range voters {
		d.leaveFirstAddress(name)
		d.mustRun(on(name, "sed -i /^node-address/s/.fr.example/.dc2.fr.example/ /etc/dcann/node.yaml"))
	}
	d.start(voters...)
	d.expectRefusal(dcannOn("n1", "cluster join n2=n2.dc2.fr.example:7500"),
		"list all voters with their new addresses in the setting 'node'")

	d.listVotersOffline(domain, ".dc2"+domain)
	d.stop(voters...)
	d.start(voters...)
	d.expectRecords(ids, voters...)
}

// listVotersOffline updates the voter list in each voter's config file, without a running cluster. The arguments are pairs of old
// and new strings to replace in the command.
func (d *workspace) listVotersOffline(pairs ...string) {
	d.t.Helper()
	g := d.section("Updating the voter list").with(pairs...).with("D/*/node.yaml", "/etc/dcann/node.yaml")
	g.next("update-config --config")
	command := g.next("update-config --node")
	for _, name := range voters {
		d.mustRun(on(name, command))
	}
}
