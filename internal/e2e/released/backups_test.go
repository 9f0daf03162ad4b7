//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// backedUp is a server of startGate or storeConnector.
type backedUp struct{ name, command, settings, data string }

var backedUpServers = []backedUp{
	{"connector", "connector", "connector/connector.yaml", "connector/data"},
	{"gate", "gate", "gate.yaml", "gate"},
	{"xa/n1", "", "xa/n1/node.yaml", "xa/n1/data"},
}

func (b backedUp) dir() string { return b.command + "backups" }

// nightly runs the command of a server's timer, with a lower --keep. It returns the new file and the messages.
func (s *site) nightly(b backedUp) (file, said string) {
	s.t.Helper()
	s.must(os.MkdirAll(s.path(b.dir()), 0o700))
	result := proc.Run(s.t, s.command(fmt.Sprintf("%s backup --config %s --dir %s --keep 7 --retry 5m --keep 2 --min-free 1MiB",
		b.command, b.settings, b.dir())))
	s.must(result.Err())
	return s.path(strings.TrimSpace(result.Stdout)), result.Stderr
}

func (s *site) hasBackups(b backedUp, when string, want ...string) {
	s.t.Helper()
	if got, _ := filepath.Glob(s.path(b.dir() + "/*")); !slices.Equal(got, want) {
		s.t.Fatalf("%s, %s has the backups %q, want %q", when, b.name, got, want)
	}
}

// TestNightlyBackupsAcrossUpgradeAndRestore begins with the last release whose backups have no history in their names.
func TestNightlyBackupsAcrossUpgradeAndRestore(t *testing.T) {
	with(t, func(_ *testing.T, s *site) {
		s.startGate()
		s.save("gate.yaml", "data: gate\nrevocations: revocations")
		s.storeConnector()

		for _, b := range backedUpServers {
			s.restoreKeepsBackups(b, s.upgradeExpiresBackups(b))
		}
	}, released.All()[position("a74ec59")])
}

// upgradeExpiresBackups returns the two backups that are left. A copy of the release's last one is in old.backup.
func (s *site) upgradeExpiresBackups(b backedUp) []string {
	s.dcann = s.old
	s.nightly(b)
	previous, _ := s.nightly(b)
	s.must(os.RemoveAll(s.path("old.backup")))
	s.must(os.Link(previous, s.path("old.backup")))

	s.dcann = s.today
	lost := regexp.MustCompile(`-\d{8}T`).ReplaceAllString(previous, "-20200101T") // of an earlier disk
	s.must(os.WriteFile(lost, nil, 0o600))

	var left []string
	for night := range 3 {
		s.start(b.name, "%s", s.end(b.name, syscall.SIGTERM))
		file, said := s.nightly(b)
		if night == 0 {
			s.must(os.Remove(lost)) // it must still exist
		} else if strings.Contains(said, "WARNING") {
			s.t.Errorf("after the upgrade, the backup of %s says %q, want no warning", b.name, said)
		}

		left = []string{previous, file}
		s.hasBackups(b, "after the upgrade", left...)
		previous = file
	}

	s.dcann = s.old
	s.prints("verified", "backup show %s", previous)
	s.dcann = s.today
	return left
}

// restoreKeepsBackups restores a server. Its earlier backups must outlast --keep, until the operator runs the advised command.
func (s *site) restoreKeepsBackups(b backedUp, earlier []string) {
	s.prints("the rehearsal passed", "%s restore --config %s --rehearse %sscratch old.backup", b.command, b.settings, b.command)
	line := s.end(b.name, syscall.SIGKILL)
	s.must(os.Rename(s.path(b.data), s.path(b.data+".lost")))
	s.run("%s restore --config %s old.backup", b.command, b.settings)
	s.start(b.name, "%s", line)

	s.nightly(b)
	second, _ := s.nightly(b)
	third, said := s.nightly(b)
	s.hasBackups(b, "after the restore", append(earlier, second, third)...)

	_, advice, _ := strings.Cut(said, "no longer need them: ")
	advice, _, _ = strings.Cut(advice, "\n")
	remove := exec.Command("sh", "-c", advice)
	remove.Dir = s.dir
	proc.Output(s.t, remove)
	s.hasBackups(b, "after "+advice, second, third)
}
