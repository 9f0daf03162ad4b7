//go:build e2e && linux

package runbook

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// procedureBackup backs up to a directory while clients write, and restores to a new cluster and to a single node.
func procedureBackup(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter(voters...)
	g := d.section("Backing up before a change")
	expectText(t, g.run("dcann backup"), "verified")
	expectText(t, g.run("dcann backup list"), ".backup.age")
	g.end()

	w.awaitMore(5)
	ids := w.end()
	d.backUpChanges("n2")
	d.mustRun(on("n2", "dcann backup --to $PWD/xa.backup --admin unix:/var/lib/dcann/admin.sock"))
	d.stop(voters...)

	d.boot("m1", "m2", "m3")
	d.section("Restoring with new keys").all()
	g = d.section("Restoring from directories").with("n1 n2 n3", "m1 m2 m3")
	expectText(t, g.runThrough("--rehearse"), "the test restore passed")
	restore := g.next("dcann restore")
	g.end()
	d.expectRefusal(restore, "--trust FILE")
	restore = strings.Replace(restore, "dcann restore", "dcann restore --trust /etc/dcann/trust.txt", 1)
	d.mustRun(restore)
	d.expectRefusal(restore, "expected no data")

	d.section("Start the nodes").with("n1", "m1", "n2", "m2", "n3", "m3").all()
	d.awaitHealthy("m1", 3)
	expectText(t, d.mustRun(dcannOn("m1", "cluster check --full")), "equal: hashes and all rows of 3 nodes")
	d.expectRecords(ids, "m1", "m2", "m3")

	// A restored registry's Raft log does not start at the first entry, so a wiped node receives a snapshot of the whole state.
	d.section("Resetting a node").with("n1", "m1", "n2", "m3").all()
	d.awaitHealthy("m1", 3)
	d.expectRecords(ids, "m3")
	if d.sumMetric("dcann_raft_states_sent_total", "m1", "m2") == 0 {
		t.Error("no node counted the state that it sent")
	}
	if d.sumMetric("dcann_raft_states_installed_total", "m3") == 0 {
		t.Error("m3 did not count the state that it took")
	}

	d.boot("spare")
	g = d.section("Restoring to a single node")
	g.run("printf")
	d.expectDamagedBackupsRefused("spare")
	g.all()
	d.expectRecords(ids, "spare")
}

func expectText(t *testing.T, output, want string) {
	t.Helper()
	if !strings.Contains(output, want) {
		t.Errorf("got this output, want %q in it:\n%s", want, output)
	}
}

func (d *workspace) backUpChanges(node string) {
	d.t.Helper()
	d.mustRun(dcannOn(node, "backup --changes"))
}

// procedureBucket simulates the loss of two voters' disks. The third voter was already down, so it lacks the newest writes. The
// bucket has those writes, and the registry must therefore be restored from the bucket.
func procedureBucket(t *testing.T) {
	d := newGrownCluster(t)
	d.useBucket()
	d.section("Backing up before a change").all()
	d.kill("n3")
	ids := d.startWriter("n1", "n2").end()
	d.backUpChanges("n2")
	d.loseDisk("n1", "n2")
	d.expectRefusal(dcannOn("n3", "cluster recover"), "has writes that this node lacks")

	d.listVotersOffline()
	g := d.section("Empty the old servers")
	tested := g.run("--rehearse")
	timeline := regexp.MustCompile(`timeline: (\w+)\nbackup: s3://`).FindStringSubmatch(tested)
	if timeline == nil {
		t.Fatalf("the test restore names no timeline with a backup in the bucket:\n%s", tested)
	}
	g.all()

	g = d.section("Restoring from a bucket")
	expectText(t, g.run("dcann restore"), "reached the recovery point")
	g.end()
	d.section("Start the nodes").all()
	d.awaitHealthy("n1", 3)
	d.expectRecords(ids, voters...)

	d.section("Before you reopen").all()

	// The restored registry has a new log, whose key must be in the country's entry for the root zone.
	d.section("Your zone entry").all()
	trust := d.mustRun("dcann trust --registry https://n1.fr.example")
	key := regexp.MustCompile(`registry\.fr\.example/xa/\d+\+\S+`).FindString(trust)
	if entry := d.mustRun("cat fr.json"); key == "" || !strings.Contains(entry, key) {
		t.Errorf("the entry is\n%s\nexpected the new log of\n%s", entry, trust)
	}

	g = d.section("Cleaning up")
	expectText(t, g.run("--purge"), "deleted the old data")
	g.end()

	// The bucket now holds two timelines: the original one, and the restored registry's.
	g = d.section("Choosing a timeline").with("3f9c01d27ab4", timeline[1])
	expectText(t, g.run("--timeline"), timeline[0])
	g.end()
}

// procedureNewServers simulates the loss of all servers. It restores from the bucket onto new servers at other addresses. It uses
// no local files except those in the operator's directory, "D".
func procedureNewServers(t *testing.T) {
	d := newGrownCluster(t)
	d.useBucket()
	d.section("Backing up before a change").all()
	ids := d.startWriter(voters...).end()
	d.backUpChanges("n2")
	d.kill(voters...)
	for _, name := range voters {
		d.mustRun(on(name, "find /etc/dcann /var/lib/dcann /var/lib/dcann-founded /var/backups/dcann -mindepth 1 -delete"))
		d.mustRun("sed -i /^node-listen/s/:7500/" + d.secondIP(name) + ":7500/ D/" + name + "/node.yaml") // the old address is dead
	}

	d.mustRun("touch known_hosts")
	g := d.section("Set up new servers").with(".fr.example:7500", ".dc2.fr.example:7500", "ssh-keygen", "ssh-keygen -f known_hosts")
	g.run("ssh-keygen")
	if install := g.next("apt-get"); !strings.Contains(e2e.ReadFile(t, e2e.RunningPage), install) {
		t.Errorf("%s lacks these commands, so no test runs them with real packages:\n%s", e2e.RunningPage, install)
	}
	g.all()
	for _, title := range []string{"Restoring from a bucket", "Start the nodes", "Before you reopen", "The new log"} {
		d.section(title).all()
	}
	d.awaitHealthy("n1", 3)
	d.expectRecords(ids, voters...)
	d.expectProof("n2", "D/trust.txt")

	g = d.section("Checking the result")
	status := d.statusWithLeader(g.next("dcann cluster status"))
	for _, want := range []string{"n3.dc2.fr.example:7500", "\nlast backup: ", "ended the log registry.fr.example/xa; no witness"} {
		expectText(t, status, want)
	}
	expectText(t, g.run("--full"), "equal: hashes and all rows of 3 nodes")
	g.end()
	d.mustRun(dcannOn("n1", "cluster status --check"))
}

// useBucket starts MinIO, and sets its bucket as the backup target in the voters' config files and in their copies in D.
func (d *workspace) useBucket() {
	d.t.Helper()
	d.mustRun("mkdir -p objects/backups")
	cmd := d.command(testkit.ToolPath(d.t, "minio"), "server", "--quiet", "--certs-dir", "tls", "--address", d.ip("laptop")+":9000", "objects")
	cmd.Env = append(cmd.Env, "HOME="+d.dir, "MINIO_ROOT_USER=registry", "MINIO_ROOT_PASSWORD=only-for-this-test",
		"MINIO_BROWSER=off", "MINIO_UPDATE=off")
	proc.Start(d.t, cmd)
	d.mustRun("until curl -sf https://laptop.fr.example:9000/minio/health/cluster; do sleep 1; done")

	write(d.t, filepath.Join(d.dir, "D", "backup-credentials"),
		"[default]\naws_access_key_id = registry\naws_secret_access_key = only-for-this-test\n")
	const settings = "backup-dir: s3://backups/fr\nbackup-endpoint: https://laptop.fr.example:9000\n" +
		"backup-credentials: backup-credentials"
	for _, name := range voters {
		d.mustRun("sed -i /^backup-dir:/d D/" + name + "/node.yaml; echo '" + settings + "' >> D/" + name + "/node.yaml")
		d.mustRun(on(name, "install -o dcann -m 600 $PWD/D/backup-credentials $PWD/D/"+name+"/node.yaml /etc/dcann/"))
	}
}

// expectDamagedBackupsRefused checks that a restore rejects a backup that is truncated, extended or altered, and leaves no files
// behind.
func (d *workspace) expectDamagedBackupsRefused(server string) {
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
		if err := os.WriteFile(filepath.Join(d.dir, "bad.backup"), content, 0o644); err != nil {
			d.t.Fatal(err)
		}
		if r := d.shell(dcannOn(server, "restore $PWD/bad.backup")); r.Code == 0 {
			d.t.Fatalf("an archive that is %s was restored:\n%s", name, r.Stdout)
		}

		left, err := filepath.Glob(filepath.Join(d.servers[server].dir, "lib", "dcann", "*"))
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
