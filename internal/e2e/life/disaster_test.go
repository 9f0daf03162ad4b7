//go:build e2e && linux

package life

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/dcann/dcann/internal/e2e"
	"github.com/dcann/dcann/internal/e2e/chaos/fleet"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/wire"
)

// stateVersion names a state, as dcann restore prints it.
type stateVersion struct {
	Index     uint64
	StateHash string
}

// loseAllAndRestore destroys the data of all nodes, and follows docs/disaster.md.
func (a *archive) loseAllAndRestore() {
	lost := a.saveLastChanges()
	for _, n := range a.Nodes() {
		a.must(n.Wipe())
	}
	a.logf("all disks are lost at index %d", lost.Index)

	// The oldest backup must lead to the same state as the newest, which the page takes.
	backups := a.fullBackups()
	first := a.Nodes()[0]
	a.restore(first, backups[0], lost)
	a.must(first.Wipe())

	for _, n := range a.VoterNodes() {
		a.restore(n, backups[len(backups)-1], lost)
	}
	for _, n := range a.VoterNodes() {
		a.must(a.awaitReady(n))
	}
	a.must(a.replaceDisk(a.Replica()))

	a.publishNewLog()
	a.logf("the country is restored with the hash %s", lost.StateHash)
}

// saveLastChanges stops the timers, and returns the state up to which the archive reaches. The hash is that of dcann cluster check.
func (a *archive) saveLastChanges() stateVersion {
	for _, stop := range a.stopTimers {
		stop()
	}

	n := a.Nodes()[0]
	var report wire.CheckReport
	a.must(a.await(func() error {
		out, err := proc.Check(a.ctx, a.command("cluster", "check", "--config", n.ConfigFile(), "-o", "json"))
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
		if err == nil && uint64(applied) != report.Index { // a seal came between
			return fmt.Errorf("%s has applied index %.0f: expected %d, as in the check", n.Name, applied, report.Index)
		}
		return err
	}))
	return stateVersion{report.Index, report.Nodes[0].Hash}
}

// restore types the page's commands for one voter.
func (a *archive) restore(n *fleet.Node, backup string, want stateVersion) {
	names := strings.NewReplacer("D/n1", filepath.Dir(n.ConfigFile()), "NEWEST.backup.age", backup)
	var got stateVersion

	for _, line := range e2e.Procedures(a.t)["Restoring a registry"] {
		command, onVoter := strings.CutSuffix(line, " # on n1")
		switch words := strings.Fields(names.Replace(command)); {
		case !onVoter, words[0] == "mv": // for new machines, and for old disks
		case e2e.Systemctl.MatchString(command):
			a.must(n.Start())
		default:
			out := a.dcann(append(words[1:], "-o", "json")...)
			a.must(json.Unmarshal([]byte(out), &got))
		}
	}

	if got != want {
		a.must(fmt.Errorf("%s has restored %s to %+v: expected %+v", n.Name, backup, got, want))
	}
}

var logLine = regexp.MustCompile(`(?m)^log .*\n`)

// publishNewLog adds the restored registry's log to the trust file, which everybody reads, and restarts the cosigners.
func (a *archive) publishNewLog() {
	stated := a.dcann("trust", "--registry", registryFlag(a.VoterNodes()), "--retry", "90s")
	trust, err := os.ReadFile(a.trustFile())
	a.must(err)
	a.must(durable.Replace(a.trustFile(), append([]byte(logLine.FindString(stated)), trust...), 0o600))

	for _, s := range a.cosigners {
		s.process.Stop(syscall.SIGTERM)
		s.start(a.country)
	}
}
