//go:build e2e

package runbook

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"
)

// procedureBackup backs up under writes, and restores to a single node and to a new cluster. Nodes are addressed by their ports in
// the runbook: 7401 is n1.
func procedureBackup(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("7401", "7402", "7403")
	d.expectRecords(w.acknowledged(), "7402")
	before := w.acknowledged()
	d.expectRecords(before, "7402") // n2 makes the backup; after this read it has everything
	g := d.section("Backup")
	if out := g.run("dcann backup"); !strings.Contains(out, "verified") {
		t.Errorf("backup printed %q, want \"verified\"", out)
	}

	g.all()
	newest := d.backUpEncrypted("n2")
	w.awaitMore(5)
	all := w.end()
	d.backUpChanges("n2")
	for _, name := range []string{"n1", "n2", "n3"} {
		d.stop("D/" + name + "/node.yaml")
	}

	// A single node is restored from the full backup, and must have the writes from before it.
	g = d.section("Restoring to a single node")
	g.run("printf")
	d.expectDamagedBackupsRefused("single.yaml", "S/data")
	g.runThrough("until curl")
	g.end()
	d.expectRecords(before, "7408")

	// A new cluster in the directory E also gets the incremental backup, so it must have all writes.
	g = d.section("Restoring a registry").with(newestBackup, newest)
	g.left = g.left[1:] // new machines have no old data; procedureClock restores in place
	restore := g.next("dcann restore")
	g.next("systemctl start")
	g.run("dcann cluster init")
	for _, node := range []string{"E/n1", "E/n2", "E/n3"} {
		line := strings.Replace(restore, "D/n1", node, 1)
		g.do(line)
		d.expectRefusal(line, "expected no data")
		d.start(node + "/node.yaml")
	}

	d.awaitHealthy("E/n1", 3)
	if out := d.mustRun("dcann cluster check --config E/n1/node.yaml --full"); !strings.Contains(out, "equal: hashes and all rows of 3 nodes") {
		t.Errorf("the nodes are not equal:\n%s", out)
	}
	g.end()
	d.expectRecords(all, "7411", "7412", "7413")

	// The log of a restored registry does not reach back to its beginning. So a wiped node is sent the whole
	// state.
	d.stop("E/n3/node.yaml")
	d.mustRun("rm -rf E/n3/data")
	d.start("E/n3/node.yaml")
	d.awaitHealthy("E/n1", 3)
	d.expectRecords(all, "7413")
	if d.sumMetric("dcann_raft_states_sent_total", "7411", "7412") == 0 {
		t.Error("no node counted the state that it sent")
	}
	if d.sumMetric("dcann_raft_states_installed_total", "7413") == 0 {
		t.Error("n3 did not count the state that it took")
	}
}

// newestBackup stands for a backup's path in the guide.
const newestBackup = "copies/NEWEST.backup.age"

const toCopies = " --dir copies --min-free 0 --recipients-file recipient.txt"

// backUpEncrypted makes the key, the directory and the backup that a restore needs. It returns the backup's path.
func (d *workspace) backUpEncrypted(node string) string {
	d.t.Helper()
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		d.t.Fatal(err)
	}
	d.mustRun("mkdir copies; echo " + identity.String() + " >backup-key.txt; echo " + identity.Recipient().String() + " >recipient.txt")

	d.mustRun("dcann backup --config D/" + node + "/node.yaml" + toCopies)
	return strings.TrimSpace(d.mustRun("ls copies/*"))
}

func (d *workspace) backUpChanges(node string) {
	d.t.Helper()
	d.mustRun("dcann backup --changes --config D/" + node + "/node.yaml" + toCopies)
}

// procedureSurvivor loses all voters. A replica has writes that no file has.
func procedureSurvivor(t *testing.T) {
	d := newGrownCluster(t)
	d.section("Adding a read replica").all()
	d.backUpEncrypted("n1")
	d.backUpChanges("n1")
	ids := d.startWriter("7401").end()
	d.expectRecords(ids, "7404")
	for _, name := range []string{"n1", "n2", "n3"} {
		d.kill(name)
	}

	d.section("Saving a survivor's data").all()
	d.stop("D/r1/node.yaml")
	d.mustRun("rm -r D/r1")
	d.listVotersOffline()
	d.section("Restoring a registry").with(newestBackup, "survivor.backup").onEach("systemctl start", "n1", "n2", "n3")
	d.awaitHealthy("D/n1", 3)
	d.expectRecords(ids, "7401", "7402", "7403")

	// The restored registry has a new log, whose key must be in the country's entry for the root zone.
	d.section("The board's decision").all()
	trust := d.mustRun("dcann trust --registry http://127.0.0.1:7401")
	key := regexp.MustCompile(`registry\.example/xa/\d+\+\S+`).FindString(trust)
	if entry := d.mustRun("cat xa.json"); key == "" || !strings.Contains(entry, key) {
		t.Errorf("the entry is\n%s\nexpected the new log of\n%s", entry, trust)
	}
}

// expectDamagedBackupsRefused expects that an archive is refused if it is cut off, extended or altered. The refusal must leave
// nothing behind.
func (d *workspace) expectDamagedBackupsRefused(settings, data string) {
	d.t.Helper()
	whole, err := os.ReadFile(filepath.Join(d.dir, "xa.backup"))
	if err != nil {
		d.t.Fatal(err)
	}
	bad := map[string][]byte{"empty": nil, "longer": append(whole[:len(whole):len(whole)], 'x')}

	for name, at := range map[string]int{
		"in the middle": len(whole) / 2,
		"near the end":  len(whole) - 2,
		"in the header": 40,
	} {
		bad["cut "+name] = whole[:at]
		altered := append([]byte(nil), whole...)
		altered[at] ^= 1
		bad["altered "+name] = altered
	}

	for name, content := range bad {
		if err := os.WriteFile(filepath.Join(d.dir, "bad.backup"), content, 0o600); err != nil {
			d.t.Fatal(err)
		}
		if r := d.shell("dcann restore --config " + settings + " bad.backup"); r.Code == 0 {
			d.t.Fatalf("an archive that is %s was restored:\n%s", name, r.Stdout)
		}

		left, err := filepath.Glob(filepath.Join(d.dir, data, "*"))
		if err != nil {
			d.t.Fatal(err)
		}
		for _, path := range left {
			if filepath.Base(path) != "LOCK" {
				d.t.Errorf("an archive that is %s was refused, and left %s", name, path)
			}
		}
	}
}
