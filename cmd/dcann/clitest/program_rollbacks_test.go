package clitest

import (
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/vault"
)

const willHold = "will be held"

// plantBackupFromClone imitates a backup from a clone that is ahead of the original server. It creates an empty file, because
// servers read only a backup's name. The file is named like the given backup, but with a later time and position.
func plantBackupFromClone(t *testing.T, like string) {
	time.Sleep(time.Minute)
	name := regexp.MustCompile(`\d{8}T\d{6}Z`).ReplaceAllString(filepath.Base(like), time.Now().UTC().Format("20060102T150405Z"))
	name = regexp.MustCompile(`Z(-\w{12})-\d+\.backup`).ReplaceAllString(name, "Z$1-99999.backup")
	name = regexp.MustCompile(`\d+(-\w+-\d+\.journal)`).ReplaceAllString(name, "99999$1")
	writeText(t, filepath.Join(filepath.Dir(like), name), "")
	time.Sleep(time.Minute)
}

func checkCloneBackupCausesNoHold(t *testing.T, name string) {
	c := newRealCountry(t)
	s := c.server(name)
	s.addSetting("backup-recipients: none")
	s.start()
	backUp := func() { c.runLine("%s --config %s --min-free 0 --retry 1m", backupWords[name], s.config) }
	backUp()
	// For a gate, the first file is one of the journal's change files.
	plantBackupFromClone(t, rogue.Must(filepath.Glob(s.backups + "/*"))[0])

	for range 2 {
		s.stop()
		c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
		s.start()
		backUp()
	}
}

// The backup job's clock is a minute fast, so the backup appears to have been taken after the server stopped.
func checkFastBackupClockCausesNoHold(t *testing.T, name string) {
	c := newRealCountry(t)
	s := c.server(name)
	s.addSetting("backup-recipients: none")
	c.clockOffset = time.Minute

	for range 2 {
		s.start()
		c.runLine("%s --config %s --min-free 0 --retry 1m", backupWords[name], s.config)
		s.stop()
		time.Sleep(2 * time.Minute)
		c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
	}
}

func TestBackupClockSkewIsNotMistakenForRollback(t *testing.T) {
	t.Parallel()
	for name := range backupWords {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { checkFastBackupClockCausesNoHold(t, name) })
		})
	}
}

// The server's settings name no backup directory, so the server cannot detect at startup that its data was rolled back. The next
// backup command, which is given the directory, must detect the rollback.
func checkBackupNoticesNodeRollback(t *testing.T, _ string) {
	for _, job := range []string{"--keep 1", "--changes"} {
		c := newRealCountry(t)
		s := c.node
		s.addSetting("backup-recipients: none")
		dir := t.TempDir()
		backUp := func(flags string) commandResult {
			return c.resultOf("backup --config %s --dir %s --min-free 0 %s", s.config, dir, flags)
		}
		id := c.runLine("passport create --rotation ./owner.pem")
		c.runLine("--retry 1m prove %s", id)
		backUp("").expect(program.ExitOK)
		s.stop()
		rollBack := snapshot(t, s.data)

		s.start()
		c.runLine("passport create --rotation ./sign.pem")
		backUp("--changes").expect(program.ExitOK)
		s.stop()
		rollBack()

		s.start()
		for range 5 { // add Raft entries, so that the node's index overtakes the backup's
			c.resultOf("cluster check --config %s", s.config)
		}
		files := rogue.Must(filepath.Glob(dir + "/*"))
		backUp(job).expect(program.ExitRefused, "later writes")
		if now := rogue.Must(filepath.Glob(dir + "/*")); !slices.Equal(now, files) {
			t.Errorf("%s: the directory has %q, want %q", job, now, files)
		}
		c.resultOf("--retry 0s prove %s", id).expect(program.ExitUnavailable, "later writes")
		c.resultOf("--retry 0s passport create --rotation ./log.pem").expect(program.ExitUnavailable, "later writes")
		s.stop()
		c.resultOf("config check %s", s.config).expect(program.ExitOK, willHold)
	}
}

func checkBackupNoticesGateRollback(t *testing.T, _ string) {
	g := newBackedUpGate(t)
	g.backUp("--min-free 0")
	g.stop(syscall.SIGTERM)
	rollBack := snapshot(t, g.file("data"))
	g.start()
	g.revokeAndBackUp()
	g.stop(syscall.SIGTERM)

	for _, job := range []func(){
		func() { g.backUp("--journal --min-free 0") },
		func() { g.expectGate(program.ExitRefused, "no backup was made", "backup", "--min-free", "0") },
	} {
		rollBack()
		g.start("--backup-dir", g.file("unmounted"))
		job()
		g.alice.expectShopRead(g.grant, vault.Unavailable)
		g.stop(syscall.SIGTERM)
	}
}

func checkConnectorRollback(t *testing.T, _ string)              { rollBackConnector(t, true) }
func checkBackupNoticesConnectorRollback(t *testing.T, _ string) { rollBackConnector(t, false) }

func rollBackConnector(t *testing.T, seesBackups bool) {
	c := newRealCountry(t)
	s := c.server("connector")
	s.addSetting("backup-recipients: none")
	backUp := func() commandResult {
		return c.resultOf("connector backup --config %s --min-free 0 --retry 1m", s.config)
	}
	expectStatus := func(want int) {
		t.Helper()
		time.Sleep(10 * time.Second)
		for _, setting := range []string{"http", "api"} {
			address := regexp.MustCompile(`(?m)^` + setting + `: (.*)`).FindStringSubmatch(textOf(s.config))[1]
			err := getWithToken("http://"+address+"/unknown", "")
			if isHeld := err != nil && strings.HasPrefix(err.Error(), "503"); isHeld != (want == http.StatusServiceUnavailable) {
				t.Errorf("%s responds with %v, want %d", setting, err, want)
			}
		}
	}

	s.start()
	backUp().expect(program.ExitOK)
	s.stop()
	rollBack := snapshot(t, s.data)
	s.start()
	backUp().expect(program.ExitOK)
	s.stop()
	s.start()
	expectStatus(http.StatusNotFound)
	s.stop()

	rollBack()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, willHold)
	if seesBackups {
		s.start()
		expectStatus(http.StatusServiceUnavailable)
	} else {
		s.start("--backup-dir=")
		expectStatus(http.StatusNotFound)
	}
	refusal := backUp().expect(program.ExitRefused, "no backup was made", "connector restore")
	s.stop()

	s.start("--backup-dir=") // the detected rollback survives a restart
	expectStatus(http.StatusServiceUnavailable)
	s.stop()

	c.resultOf("connector --config %s --accept-loss 2999-01-01T00:00:00Z", s.config).expect(program.ExitUsage, "in the future")
	s.start(strings.Fields(acceptLoss.FindString(refusal.stderr))...)
	expectStatus(http.StatusNotFound)
	s.stop()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
	s.start()
	backUp().expect(program.ExitOK)
}
