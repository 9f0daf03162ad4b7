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

// backupTarget is a server of startGate or storeConnector. command is the word before "backup" or "restore" on the command
// line, and is empty for a node.
type backupTarget struct{ name, command, settings, data string }

var backupTargets = []backupTarget{
	{"connector", "connector", "connector/connector.yaml", "connector/data"},
	{"gate", "gate", "gate.yaml", "gate"},
	{"xa/n1", "", "xa/n1/node.yaml", "xa/n1/data"},
}

func (b backupTarget) dir() string { return b.command + "backups" }

// nightlyBackup runs the command of a server's timer, with a lower --keep. It returns the new file and the messages.
func (s *site) nightlyBackup(b backupTarget) (file, stderr string) {
	s.t.Helper()
	s.must(os.MkdirAll(s.path(b.dir()), 0o700))
	result := proc.Run(s.t, s.command(fmt.Sprintf("%s backup --config %s --dir %s --keep 7 --retry 5m --keep 2 --min-free 1MiB",
		b.command, b.settings, b.dir())))
	s.must(result.Err())
	return s.path(strings.TrimSpace(result.Stdout)), result.Stderr
}

func (s *site) expectBackups(b backupTarget, when string, want ...string) {
	s.t.Helper()
	got, _ := filepath.Glob(s.path(b.dir() + "/*"))
	got = slices.DeleteFunc(got, func(path string) bool { return strings.HasSuffix(path, ".journal") })
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s, %s has the backups %q, want %q", when, b.name, got, want)
	}
}

// --keep 2 must go on expiring a server's backups after an upgrade, but must spare those from before a restore. The test
// begins with the last release whose backups do not name the history of their store.
func TestNightlyBackupsAcrossUpgradeAndRestore(t *testing.T) {
	forReleases(t, func(_ *testing.T, s *site) {
		s.startGate()
		s.save("gate.yaml", "data: gate\nrevocations: revocations")
		s.storeConnector()

		for _, b := range backupTargets {
			s.restoreKeepsBackups(b, s.upgradeExpiresBackups(b))
		}
	}, released.All()[releaseIndex("a74ec59")])
}

// upgradeExpiresBackups makes two backups with the old release and three with today's. Only the newest two may stay, and it
// returns them. A copy of the old release's last one is in old.backup.
func (s *site) upgradeExpiresBackups(b backupTarget) []string {
	s.dcann = s.old
	s.nightlyBackup(b)
	previous, _ := s.nightlyBackup(b)
	s.must(os.RemoveAll(s.path("old.backup")))
	s.must(os.Link(previous, s.path("old.backup")))

	s.dcann = s.current
	lost := regexp.MustCompile(`-\d{8}T`).ReplaceAllString(previous, "-20200101T") // of an earlier disk
	s.must(os.WriteFile(lost, nil, 0o600))

	var left []string
	for night := range 3 {
		s.start(b.name, "%s", s.stopServer(b.name, syscall.SIGTERM))
		file, stderr := s.nightlyBackup(b)
		if night == 0 {
			s.must(os.Remove(lost)) // it must still exist
		} else if strings.Contains(stderr, "WARNING") {
			s.t.Errorf("after the upgrade, the backup of %s says %q, want no warning", b.name, stderr)
		}

		left = []string{previous, file}
		s.expectBackups(b, "after the upgrade", left...)
		previous = file
	}

	// The old release can still read today's backup.
	s.dcann = s.old
	s.expectOutput("verified", "backup show %s", previous)
	s.dcann = s.current
	return left
}

// restoreKeepsBackups restores a server. Its earlier backups must outlast --keep, until the operator runs the advised command.
func (s *site) restoreKeepsBackups(b backupTarget, earlier []string) {
	s.expectOutput("the test restore passed", "%s restore --config %s --rehearse %sscratch old.backup", b.command, b.settings, b.command)
	line := s.stopServer(b.name, syscall.SIGKILL)
	s.must(os.Rename(s.path(b.data), s.path(b.data+".lost")))
	s.run("%s restore --config %s old.backup", b.command, b.settings)
	s.start(b.name, "%s", line)

	s.nightlyBackup(b)
	second, _ := s.nightlyBackup(b)
	third, stderr := s.nightlyBackup(b)
	s.expectBackups(b, "after the restore", append(earlier, second, third)...)

	_, advice, _ := strings.Cut(stderr, "no longer need them: ")
	advice, _, _ = strings.Cut(advice, "\n")
	remove := exec.Command("sh", "-c", advice)
	remove.Dir = s.dir
	proc.Output(s.t, remove)
	s.expectBackups(b, "after "+advice, second, third)
}
