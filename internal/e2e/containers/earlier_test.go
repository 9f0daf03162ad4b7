//go:build e2e && linux

package containers

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/internal/e2e"
)

// This file deploys release 0.14.0 with its own page, files and image, and then follows docs/reference/older-releases.md.

const (
	earlierCommit = "f70fe3ca647bcded8e3603621353a115618f6632"

	// directorySection is typed only here. The other tests back up to a bucket.
	directorySection = "A directory in place of a bucket"
)

func TestComposeFromEarlierFiles(t *testing.T)    { testEarlierFiles(t, compose, moveCompose) }
func TestKubernetesFromEarlierFiles(t *testing.T) { testEarlierFiles(t, kubernetes, moveKubernetes) }

func testEarlierFiles(t *testing.T, e engine, move func(*operator)) {
	if !*allJobs {
		t.Skip("the suite containers-all runs this test")
	}
	if !*sandboxed {
		rerunInSandbox(t, e, buildEarlierRelease)
		return
	}

	runJobs(t, e, []job{
		{name: "check the sandbox", run: checkSandbox},
		{name: "deploy 0.14.0", run: deployEarlier},
		{name: "move to the new files", run: func(o *operator) { checkMove(o, move) }},
		{name: "lose all volumes and restore", run: loseAllAndRestore},
	})
}

func deployEarlier(o *operator) {
	present := o.sections
	o.sections = parsePage(o.shell("git -c safe.directory='*' show "+earlierCommit+":docs/containers.md"), o.engine)

	// A directory stands in for the network share.
	o.shell(`install -d -o 65532 -g 65532 -m 700 /srv/backups/{country,gate}
		sed -i 's/nfs: {server: backups.example, /hostPath: {/' /usr/share/dcann/storage/*.yaml`)

	o.follow("Prepare the files")
	o.prelude = o.commandsOf("Shell functions")
	o.follow("Start the nodes")
	o.follow("Found the registry")
	o.awaitFoundersVotes()
	o.follow("Backups")
	o.createPassports(10)
	o.deployOtherServers()

	o.shell(o.engine.gateCommand + "gate place add " + string(o.passports[0]) + " notes accounts/1")
	o.shell(o.engine.gateCommand + "gate backup --dir /var/backups/dcann --recipients-file /etc/dcann/recipients.txt")
	o.awaitChangeFile("/var/backups/dcann")
	o.wantMembers(3, 0)

	o.sections = present
	o.enterDeployment()
}

// checkMove checks that a move fails no request, and keeps the volumes and the backups.
func checkMove(o *operator, move func(*operator)) {
	volumes := o.shell(o.engine.volumes)
	passports := len(o.passports)
	before := o.shell("date -u +%FT%TZ; sleep 1")                                // no later write has this second
	o.shell("sha256sum /srv/backups/*/*.age | grep -v empty > ~/backups.sha256") // retention may delete an empty backup
	o.shell("install-release $NEXT_RELEASE")

	func() {
		defer o.startTraffic()()
		move(o)
	}()

	o.wantNodesUpgraded()
	o.wantProof()
	if got := o.shell(o.engine.volumes); got == "" || got != volumes {
		o.t.Errorf("the volumes are %q, want the same as before: %q", got, volumes)
	}
	o.wantOutput("the gate", o.shell(o.engine.gateCommand+"gate customer list"), string(o.passports[0]))
	o.shell(o.engine.gateCommand + "gate backup")
	o.follow("Verify a gate's backup")

	// Only the files of 0.14.0 lead to this time.
	o.shell("sha256sum --check ~/backups.sha256")
	rehearsal := o.shell(o.edited("Rehearse", "--identity", "--until "+before+" --identity"))
	o.wantOutput("the rehearsal", rehearsal, fmt.Sprintf("passports: %d;", passports))
}

func moveCompose(o *operator) {
	steps := o.upgradingSteps(1)
	o.shell(steps[0])
	o.follow(directorySection)
	o.follow("Upgrade")
	o.follow("Start them")
}

func moveKubernetes(o *operator) {
	steps := o.upgradingSteps(2)
	o.shell(steps[0])
	o.createBucket()
	o.nameBucket()
	o.shell(steps[1])
	o.follow("Start them")

	files, _ := filepath.Glob("/srv/backups/*/*.age")
	for _, file := range files {
		name := strings.TrimPrefix(file, "/srv/backups/")
		if _, err := o.bucket().FPutObject(o.t.Context(), bucketName, name, file, minio.PutObjectOptions{}); err != nil {
			o.t.Fatalf("copying %s to the bucket: %v", file, err)
		}
	}
}

// upgradingSteps returns the blocks of commands that docs/reference/older-releases.md has for the engine.
func (o *operator) upgradingSteps(want int) (steps []string) {
	o.t.Helper()
	_, section, _ := strings.Cut(e2e.ReadFile(o.t, e2e.OlderReleases), "# New files for "+o.engine.name+"\n")
	section, _, _ = strings.Cut(section, "\n#")

	for _, block := range e2e.ShellBlock.FindAllStringSubmatch(section, -1) {
		steps = append(steps, block[1])
	}
	if len(steps) != want {
		o.t.Fatalf("docs/reference/older-releases.md has %d blocks for %s, want %d", len(steps), o.engine.name, want)
	}
	return steps
}
