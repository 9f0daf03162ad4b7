//go:build e2e && linux

package life

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// stateVersion identifies a registry state by the index and hash that "dcann restore" prints.
type stateVersion struct {
	Index     uint64
	StateHash string
}

// loseAll destroys the data of all nodes, and returns the state that they had.
func (a *archive) loseAll() stateVersion {
	lost := a.saveLastChanges()
	for _, n := range a.Nodes() {
		a.must(n.WipeData())
	}

	a.logf("all disks are lost at index %d", lost.Index)
	return lost
}

// checkOlderBackup checks that the lost state can also be restored from an older backup plus the change files. By default, a
// restore would choose a newer backup.
func (a *archive) checkOlderBackup(backup string, lost stateVersion) {
	n := a.Nodes()[0]
	a.restore(n, lost, "--changes", backupDir, backup)
	a.must(n.WipeData())
}

// checkRefusal checks that a restore without --timeline fails. Its error must list two timelines: that of production, and that of
// the test restore.
func (a *archive) checkRefusal() {
	result := proc.Run(a.t, a.restoreCommand(a.Nodes()[0]))

	wanted := []string{"side by side", "--timeline"}
	for _, f := range a.list() {
		wanted = append(wanted, f.Timeline)
	}
	for _, text := range wanted {
		if result.Err() == nil || !strings.Contains(result.Stderr, text) {
			a.must(fmt.Errorf("a restore without --timeline says %q: expected a refusal with %q", result.Stderr, text))
		}
	}
	a.logf("the restore refuses: %s", strings.TrimSpace(result.Stderr))
}

// restoreAll restores the country with one command on each voter, while the bucket returns errors.
func (a *archive) restoreAll(lost stateVersion) {
	for _, n := range a.VoterNodes() {
		a.restoreThroughFaults(n, lost)
		a.must(n.Start())
	}
	for _, n := range a.VoterNodes() {
		a.must(a.awaitReady(n))
	}
	a.must(a.replaceDisk(a.Replica()))

	a.publishNewLog()
	a.logf("the country is restored with the hash %s", lost.StateHash)
}

// saveLastChanges stops the timers, writes a last change file, and returns the newest state that the archive can restore. The
// hash comes from "dcann cluster check".
func (a *archive) saveLastChanges() stateVersion {
	for _, timer := range a.timers {
		timer.stop()
	}

	n := a.Nodes()[0]
	var report wire.CheckReport
	a.must(a.await(func() error {
		out, err := proc.ExecOutput(a.ctx, a.site.Command("cluster check -o json --config "+n.ConfigFile()))
		if err != nil {
			return err
		}
		if err := json.Unmarshal([]byte(out), &report); err != nil {
			return err
		}
		if err := a.save(n, "--changes"); err != nil {
			return err
		}

		applied, err := a.metric(n, "dcann_raft_applied_index")
		if err == nil && uint64(applied) != report.Index { // a seal was applied after the check
			return fmt.Errorf("%s has applied index %.0f: expected %d, as in the check", n.Name, applied, report.Index)
		}
		return err
	}))
	return stateVersion{report.Index, report.Nodes[0].Hash}
}

// restore restores the production timeline on one voter, and checks that the voter reaches the expected state.
func (a *archive) restore(n *fleet.Node, want stateVersion, args ...string) {
	cmd := a.restoreCommand(n)
	cmd.Args = append(cmd.Args, "--timeline", a.timeline, "-o", "json")
	cmd.Args = append(cmd.Args, args...)

	var got stateVersion
	a.must(json.Unmarshal([]byte(proc.Output(a.t, cmd)), &got))
	if got != want {
		a.must(fmt.Errorf("%v has restored %+v: expected %+v", cmd, got, want))
	}
}

func (a *archive) restoreCommand(n *fleet.Node) *exec.Cmd {
	return a.site.Command("restore --config " + n.ConfigFile() + " --identity " + identityFile)
}

var logLine = regexp.MustCompile(`(?m)^log .*\n`)

// publishNewLog adds the restored registry's log to the shared trust file, and restarts the cosigners.
func (a *archive) publishNewLog() {
	stated := a.site.Run("trust --registry %s --retry 90s", registryFlag(a.VoterNodes()))
	trust, err := os.ReadFile(a.trustFile())
	a.must(err)
	a.must(durable.Replace(a.trustFile(), append([]byte(logLine.FindString(stated)), trust...), 0o600))

	for _, s := range a.cosigners {
		s.process.SignalAndWait(syscall.SIGTERM)
		s.start(a.country)
	}
}
