//go:build e2e && linux

package runbook

import (
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// This file runs the runbook's procedures for lost nodes and disks.

func (d *workspace) makeLeader(name string) {
	d.t.Helper()
	d.transfer(dcannOn("n1", "cluster transfer --to "+name), name)
}

// The method transfer repeats the given command until n2 reports the target node as the leader. An election may undo a leadership
// transfer at any time.
func (d *workspace) transfer(line, to string) {
	d.t.Helper()
	d.await(to+" leads", func() bool {
		d.mustRun(line)
		o, _ := d.overview("n2")
		return o.Leader == to
	})
}

// statusWithLeader repeats the given status command until the cluster has a leader, and returns the output. It strips the
// warnings from the output, because words in a warning could be mistaken for node roles.
func (d *workspace) statusWithLeader(line string) (out string) {
	d.t.Helper()
	d.await("a status with a leader", func() bool {
		out = d.mustRun(line)
		return !strings.Contains(out, "no leader: ") && !strings.Contains(out, "there is no leader")
	})
	out, _, _ = strings.Cut(out, "\nWARNING: ")
	return out
}

// procedureMinority kills the leader of three nodes. Writes go on, status and metrics report the loss, and the node comes
// back.
func procedureMinority(t *testing.T) {
	d := newGrownCluster(t)
	d.makeLeader("n3")
	w := d.startWriter("n1", "n2", "n3")

	g := d.section("Losing a minority")
	d.kill("n3")
	w.awaitMore(5)
	g.run("dcann cluster status")
	d.awaitStatus("n1", "no healthy majority of the voters is left (not healthy: n3)")
	d.await("the leader misses n3", func() bool { return d.checkMetric(d.leader(), `dcann_member_healthy{member="n3"}`, "0") == nil })
	g.run("systemctl start")
	g.end()
	d.awaitHealthy("n1", 3)
	d.expectRecords(w.end(), "n1", "n2", "n3")
}

// leader returns the leader's name according to n1.
func (d *workspace) leader() string {
	o, _ := d.overview("n1")
	return o.Leader
}

// checkMetric returns nil if the node's metric has the given value.
func (d *workspace) checkMetric(node, name, value string) error {
	got, err := d.metricValue(node, name)
	if err == nil && got != value {
		err = notYet(name + " " + got)
	}
	return err
}

func (d *workspace) metricValue(node, name string) (string, error) {
	res, err := http.Get(d.url(node) + "/metrics")
	if err != nil {
		return "", err
	}
	defer res.Body.Close()

	text, err := io.ReadAll(res.Body)
	if err != nil {
		return "", err
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return value, nil
		}
	}
	return "", notYet(name + " is missing")
}

// sumMetric returns the sum of a counter over several nodes.
func (d *workspace) sumMetric(name string, nodes ...string) (sum float64) {
	d.t.Helper()
	for _, node := range nodes {
		got, err := d.metricValue(node, name)
		if err != nil {
			d.t.Fatal(err)
		}
		n, err := strconv.ParseFloat(got, 64)
		if err != nil {
			d.t.Fatalf("%s of %s: %v", name, node, err)
		}
		sum += n
	}
	return sum
}

// notYet is the error for a metric that is missing or does not have the expected value yet.
type notYet string

func (n notYet) Error() string { return string(n) }

// procedureDeadDisk replaces n2's disk, and resets n3 right afterwards. The reset must wait until n2 is a voter again, because n1
// alone is not a quorum.
func procedureDeadDisk(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("n1", "n2", "n3")
	d.loseDisk("n2")
	w.awaitMore(5)
	d.section("Replacing a dead disk").all()

	g := d.section("Resetting a node").with("n2", "n3")
	g.run("--without n3")
	if logs := d.log("n1") + d.log("n3"); !strings.Contains(logs, "node n2 has lost its data") {
		t.Error("neither n1 nor n3 has logged that n2 lost its data")
	}
	g.runThrough("systemctl start")
	if out := g.run("--purge"); !strings.Contains(out, "deleted the old data in /var/lib/dcann/old-data-") {
		t.Errorf("the old data of n3 were not kept until the purge:\n%s", out)
	}
	g.end()
	d.awaitHealthy("n1", 3)
	d.expectRecords(w.end(), "n2", "n3")
}

// A single node has bootstrapped the registry. That node loses its disk while the other nodes are down. It must wait until it can
// rejoin them. If it bootstrapped again, there would be two registries.
func TestWipedFirstNodeDoesNotBootstrapAgain(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newWorkspace(t)
	d.growTo("n1", "n2")
	ids := d.startWriter("n0").end()
	d.kill("n1", "n2")
	d.loseDisk("n0")

	g := d.section("Replacing a dead disk").with("n2", "n0")
	g.next("--without n0") // skip this command, because no running node could respond to it
	g.all()
	d.awaitUnready("founds no second registry", "n0")
	d.start("n1", "n2")
	d.awaitHealthy("n1", 3)
	d.expectRecords(ids, "n0")
}

// procedureAddVoter replaces the dead n3 with a new node n4, while clients write.
func procedureAddVoter(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("n1", "n2", "n3")
	d.kill("n3")
	w.awaitMore(5)

	d.boot("n4")
	d.section("Adding a voter").all()
	d.section("Removing a node").all()
	o := d.awaitHealthy("n1", 3)
	for _, n := range o.Nodes {
		if n.Name == "n3" {
			t.Error("n3 is still a member")
		}
	}

	// The new node counts towards the quorum, so the registry survives the loss of another voter.
	d.kill("n2")
	w.awaitMore(5)
	d.expectRecords(w.end(), "n1", "n4")
}

// procedureRemoveNode removes n3 from the cluster. The removal is rejected while n2 is down. With n2 up it succeeds, even if n3
// is the leader.
func procedureRemoveNode(t *testing.T) {
	d := newGrownCluster(t)
	g := d.section("Removing a node")
	removeAndStop := g.next("dcann cluster remove")
	d.kill("n2")
	d.expectRefusal(removeAndStop, "expected a majority")

	d.start("n2")
	d.awaitHealthy("n1", 3)
	d.makeLeader("n3")
	w := d.startWriter("n1", "n2")
	remove, stop, _ := strings.Cut(removeAndStop, "&&")
	expectNoWarning := d.watchWarnings()
	g.mustRun(remove)
	d.awaitHealthy("n1", 2)
	d.await("n3 is not ready, since it is no member", func() bool { return d.status(d.url("n3")+"/readyz") == http.StatusServiceUnavailable })
	g.mustRun(stop)
	g.end()
	w.awaitMore(5)
	expectNoWarning()

	// With an empty disk, the removed node can join again.
	d.mustRun(dcannOn("n3", "cluster reset"))
	d.start("n3")
	d.mustRun(dcannOn("n1", "cluster join n3=n3.fr.example:7500"))
	d.awaitHealthy("n1", 3)
	d.expectRecords(w.end(), "n1", "n2", "n3")

	// A removed follower usually does not receive the Raft entry for its own removal. The follower then keeps starting elections
	// until it is stopped.
	d.makeLeader("n1")
	expectNoWarning = d.watchWarnings()
	before := len(d.log("n3"))
	g.mustRun(remove)
	d.await("n3 has lost an election, or knows that it has no vote", func() bool {
		log := d.log("n3")[before:]
		return strings.Contains(log, "Election timeout reached") || strings.Contains(log, "not triggering a leader election") ||
			strings.Contains(log, "aborting election")
	})
	g.mustRun(stop)
	expectNoWarning()
}

// procedureMajority simulates the loss of two of three voters. The surviving voter, n3, is recovered with all its data as a
// cluster of one, and the others rejoin.
func procedureMajority(t *testing.T) {
	d := newGrownCluster(t)
	ids := d.startWriter("n1", "n2", "n3").end()
	d.expectRecords(ids, "n3") // wait until n3 has every write
	d.kill("n1")
	d.kill("n2")
	d.await("n3 finds that nobody leads", func() bool {
		o, ok := d.overview("n3")
		return ok && o.Leader == ""
	})

	// Without a quorum, n3 serves only stale reads.
	op, _, err := newCreateOp()
	if err != nil {
		t.Fatal(err)
	}
	res, err := http.Post(d.url("n3")+wire.PathOperations, wire.TypeOperation, strings.NewReader(string(op.Bytes())))
	if err != nil {
		t.Fatal(err)
	}

	res.Body.Close()
	if res.StatusCode != http.StatusServiceUnavailable || res.Header.Get("Retry-After") == "" {
		t.Errorf("a write without a majority: %s, Retry-After %q, want 503 with one", res.Status, res.Header.Get("Retry-After"))
	}

	record := d.url("n3") + "/v1/records/" + string(ids[0])
	d.await("bounded reads are refused", func() bool { return d.status(record) == http.StatusServiceUnavailable })
	if status := d.status(record + "?consistency=stale"); status != http.StatusOK {
		t.Errorf("a stale read: got %d, want 200", status)
	}

	g := d.section("Losing the majority")
	if out := g.run("dcann cluster status"); !regexp.MustCompile(`(?m)^NAME +ADDRESS +ROLE +LAST .*(\n.*)*\nn3 +\S+ +voter +[1-9][0-9]*/[1-9][0-9]* `).MatchString(out) {
		t.Errorf("status does not tell how far n3 is:\n%s", out)
	}

	g.run("systemctl stop")
	g.run("dcann cluster recover")
	g.run("dcann health")
	d.expectRecords(ids, "n3")
	w := d.startWriter("n3")
	g.onEach("dcann cluster join", "n1", "n2")
	if out := d.mustRun(dcannOn("n3", "cluster check")); !strings.Contains(out, "equal: hashes of 3 nodes") {
		t.Errorf("the nodes are not equal:\n%s", out)
	}
	g.end()
	d.awaitHealthy("n3", 3)
	d.expectRecords(append(ids, w.end()...), "n1", "n2", "n3")
}

// TestReplicaCanRestoreClusterIfAllVotersAreLost recovers from a replica, which has writes that no backup has.
func TestReplicaCanRestoreClusterIfAllVotersAreLost(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newGrownCluster(t)
	d.addReplica()
	ids := d.startWriter("n1").end()
	d.expectRecords(ids, "r1")
	d.loseDisk(voters...)

	d.section("Making a read replica vote").runThrough("chown")
	g := d.section("Losing the majority").with("n3", "r1")
	g.runThrough("dcann health")
	g.onEach("dcann cluster join", "n1", "n2")
	g.end()

	d.section("Updating the voter list").onEach("update-config --config", "r1", "n1", "n2")
	d.awaitHealthy("r1", 3)
	d.expectRecords(ids, "r1", "n1", "n2")
	d.mustRun("dcann trust --registry https://r1.fr.example > recovered.txt")
	d.expectProof("n1", "recovered.txt")
}
