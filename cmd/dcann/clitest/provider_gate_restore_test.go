package clitest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

func TestGateRestorePicksBackupAndJournalFromDirectory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		kept := c.mustDepositGrant()
		revoked := c.mustDepositGrant()

		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		f.backUpTo(dir, "verified", "--without-files")
		frozen, err := os.ReadFile(f.file("revocations"))
		f.check(err)
		writeText(t, dir+"/journal-20000101T000000Z", string(frozen))

		// The last revocation reaches the backup directory only after the gate has stopped.
		_, err = c.Revoke(t.Context(), revoked)
		f.check(err)
		f.stop(os.Interrupt)
		f.backUpTo(dir, "-piece-", "--journal", "--keep", "1")
		copied := time.Now()

		restore := func(text string, args ...string) {
			t.Helper()
			f.check(os.Remove(f.dataFile("gate.db"))) // the gate's advice for repeating a restore
			f.expectGate(program.ExitOK, text, append([]string{"restore", "-o", "json"}, args...)...)
		}
		f.check(os.RemoveAll(f.dataFile("files")))
		restore(`"paused": 0`, dir) // with the live journal

		f.check(os.Remove(f.file("revocations")))
		restore(`"paused": 1`, dir)
		restore("restore again with --accept-journal-copy", dir)
		restore(`"paused": 1`, dir, "--accept-journal-copy", copied.Add(time.Second).Format(time.RFC3339))

		// Scripts written for 0.14.0 pass --replay for each journal that "backup list" prints. Such scripts must still work.
		named := []string{f.mustRun("backup", "list", "--newest", dir)}
		for line := range strings.Lines(f.mustRun("backup", "list", dir)) {
			if fields := strings.Fields(line); fields[0] == "journal" {
				named = append(named, "--replay", fields[2])
			}
		}
		restore(`"revoked": 1`, named...)

		restore(`"files": true`, dir, "--accept-journal-copy", copied.Truncate(time.Second).Format(time.RFC3339))
		f.start()
		c.expectShopRead(kept, "")
		c.expectShopRead(revoked, grant.Revoked)
	})
}

// If a gate keeps its files in a bucket, a restore must choose the newest backup. For any other gate, it must choose the newest
// backup that includes file contents.
func TestRealAndTestRestoresChooseSameBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		f.onboardAlice("")

		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		withFiles := f.mustRun("backup", "list", "--newest", dir)
		time.Sleep(time.Minute)
		f.backUpTo(dir, "verified", "--without-files")
		withoutFiles, err := filepath.Glob(dir + "/*-without-files-*.backup")
		f.check(err)
		f.stop(os.Interrupt)

		expect := func(passes bool, settings ...string) (said string) {
			t.Helper()
			args := append([]string{"gate", "restore", "--rehearse", t.TempDir(), "--unattended", dir}, settings...)
			code, _, said := f.run(t.Context(), args...)
			if (code == program.ExitOK) != passes {
				t.Errorf("settings %q: exit code %d, want it to pass: %t\n%s", settings, code, passes, said)
			}
			return said
		}
		expect(true)

		// Of the two backups, only the one that includes file contents is older than --max-age.
		expect(false, "--max-age", "1m")
		f.check(os.WriteFile(f.file("backups.yaml"), []byte("upstream: http://127.0.0.1:1"), 0o600))
		expect(true, "--max-age", "1m", "--config", f.file("backups.yaml"))

		for _, damaged := range []string{withFiles, withoutFiles[0]} {
			content, err := os.ReadFile(damaged)
			f.check(err)
			f.check(os.WriteFile(damaged, content[:len(content)-200], 0o600))

			if said := expect(false); damaged == withFiles && strings.Contains(said, "stays unusable") {
				t.Errorf("the advice blames the intact backup: %s", said)
			}
			expect(damaged != withFiles, "--data", f.file("absent"))
			expect(damaged == withFiles, "--data", f.file("absent"), "--bucket", "s3://files", "--bucket-endpoint", "http://127.0.0.1:1")
			f.check(os.WriteFile(damaged, content, 0o600))
		}
	})
}

// The manual does not describe these cases, so the restore's messages must explain them.
func TestGateRestoreExplainsSkippedOrDamagedBackupFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		c.mustDepositGrant() // a live grant, which the restore will pause
		f.copyFile("revocations", "older")
		c.mustRevoke(c.mustDepositGrant())

		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		backup := f.mustRun("backup", "list", "--newest", dir)
		f.backUpTo(dir, "verified", "--without-files")
		f.stop(os.Interrupt)
		f.expectGate(program.ExitOK, "is passed over, because it lacks the content of files", "restore", "--plan", dir)

		// The directory "offsite" has no change files. It holds only a plain copy of the journal, and a backup with the suffix
		// .damaged.
		f.check(os.Mkdir(f.file("offsite"), 0o700))
		damaged := strings.Replace(filepath.Base(backup), ".backup", ".damaged.backup", 1)
		f.check(os.Link(backup, f.file("offsite/"+damaged)))
		f.copyFile("revocations", "offsite/journal-20000101T000000Z")
		f.expectGate(program.ExitOK, "some files were damaged when this backup was made", "restore", "--plan", f.file("offsite"))

		f.check(os.Remove(f.file("revocations")))
		f.expectGate(program.ExitOK, "does not pick the plain copy", "restore", "--plan", f.file("offsite"))

		f.copyFile("older", "revocations")
		f.expectGate(program.ExitOK, "at the backup, so it counts as missing", "restore", "--data", f.file("restored"),
			f.file("offsite/"+damaged))
	})
}

// A fast script can stop the gate, write the journal's last change file, restore the gate and back it up again, all within one
// second. Even then, the old and new timelines must not overlap.
func TestGateTimelinesDoNotOverlapAfterQuickRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		name := c.mustDepositGrant()
		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		c.mustRevoke(name)
		f.stop(os.Interrupt)

		nextSecond := time.Now().Truncate(time.Second).Add(time.Second)
		time.Sleep(time.Until(nextSecond))
		f.backUpTo(dir, "-piece-", "--journal")

		f.check(os.RemoveAll(f.file("data")))
		f.expectGate(program.ExitOK, "restored", "restore", dir)
		f.start()
		f.expectGate(program.ExitOK, "verified", "backup", "--dir", dir, "--min-free", "0")

		f.expectGate(program.ExitOK, "this is the latest timeline", "restore", "--plan", dir)
	})
}

// backUpTo waits a second, so that the file gets a new timestamp. It then runs "dcann gate backup", and expects the given text in
// the output.
func (f *gateFixture) backUpTo(dir, text string, flags ...string) {
	f.t.Helper()
	time.Sleep(time.Second)
	f.expectGate(program.ExitOK, text, append([]string{"backup", "--dir", dir, "--min-free", "0", "--retry", "0s"}, flags...)...)
}

func (f *gateFixture) copyFile(from, to string) {
	content, err := os.ReadFile(f.file(from))
	f.check(err)
	f.check(os.WriteFile(f.file(to), content, 0o600))
}

func (c *gateClient) mustRevoke(name grant.Name) {
	_, err := c.Revoke(c.fixture.t.Context(), name)
	c.fixture.check(err)
}

func TestGateRestoreCanSkipAbandonedTimeline(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		name := f.onboardAlice("").mustDepositGrant()
		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		f.stop(os.Interrupt)

		f.copyFile("revocations", "copied")
		f.copyFile("revocations.origin", "copied.origin")
		data := "--data=" + f.file("drill")
		journal := "--revocations=" + f.file("copied")
		f.expectGate(program.ExitOK, "restored", "restore", data, journal, dir)
		f.start(data, journal)
		f.backUpTo(dir, "-whole-", "--journal", journal)
		// Wait, because a gate rejects a sign-in that has the same timestamp as the restore.
		time.Sleep(3 * time.Second)
		f.client().mustRevoke(name)
		f.stop(os.Interrupt)

		// The production gate writes the newest full copy of the journal. Then the test gate's backup timer fires once more.
		f.start()
		f.backUpTo(dir, "verified")
		f.stop(os.Interrupt)
		f.backUpTo(dir, "-piece-", "--journal", journal)

		refusal := f.expectGate(program.ExitRefused, "If that was a test restore", "restore", "--plan", dir)
		flags := strings.Fields(refusal[strings.LastIndex(refusal, "--timeline"):])
		f.expectGate(program.ExitOK, "revocations replayed: 0", "restore", "--data", f.file("without"), "--timeline", flags[1], dir)
		f.expectGate(program.ExitOK, "revocations replayed: 1", "restore", "--data", f.file("with"), "--timeline", flags[1],
			"--replay", strings.Trim(flags[3], "'"), dir)
	})
}

func TestGateRestoreRecoversRevocationAfterDiskRollback(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		revived := c.mustDepositGrant()
		c.mustDepositGrant()
		f.stop(os.Interrupt)
		files := []string{"data/gate.db", "revocations", "revocations.seen"}
		for _, name := range files {
			f.copyFile(name, name+".snapshot")
		}

		dir := t.TempDir()
		f.start()
		c.mustRevoke(revived)
		f.backUpTo(dir, "verified")
		f.stop(os.Interrupt)
		for _, name := range files {
			f.copyFile(name+".snapshot", name)
		}

		f.start()
		for range 3 { // make the journal longer than it was before the rollback
			c.mustRevoke(c.mustDepositGrant())
		}
		copied := time.Now().Format(time.RFC3339)
		f.expectGate(program.ExitRefused, "no backup was made", "backup", "--dir", dir, "--min-free", "0", "--keep", "1")
		f.backUpTo(dir, "revoked grants may work now", "--journal")
		f.stop(os.Interrupt)

		f.expectGate(program.ExitOK, "all grants will be paused", "restore", "--plan", dir)
		f.expectGate(program.ExitOK, "1 grants are paused", "restore", "--data", f.file("paused"), dir)
		f.expectGate(program.ExitOK, `"paused": 0`, "restore", "--data", f.file("new"), "--accept-journal-copy", copied, "-o", "json", dir)
		f.start("--data", f.file("new"))
		// Wait, because a gate rejects a sign-in that has the same timestamp as the restore.
		time.Sleep(3 * time.Second)
		c.expectShopRead(revived, grant.Revoked)
	})
}

func TestUnattendedTestRestoreFailsIfJournalIsOld(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		f.onboardAlice("")
		dir := t.TempDir()
		f.backUpTo(dir, "verified")
		f.backUpTo(dir, "verified")
		f.stop(os.Interrupt)

		expectFailure := func(text string) {
			t.Helper()
			err := f.tryLine("gate restore --rehearse ./scratch --unattended %s", dir)
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("the rehearsal ends with %v: expected %q", err, text)
			}
		}
		f.runLine("gate restore --rehearse ./scratch --unattended %s", dir)

		time.Sleep(61 * time.Minute) // kept short, because virtual time is slow while the registry runs
		expectFailure("the recovery point of the journal")

		changeFiles, _ := filepath.Glob(dir + "/changes-journal-*")
		for _, file := range changeFiles {
			f.check(os.Remove(file))
		}
		expectFailure("no usable copy of the journal")

		// Damage the newest backup. An unattended run must fail, because falling back to the older backup would lose files.
		f.check(os.Truncate(f.mustRun("backup", "list", "--newest", dir), 200))
		expectFailure("restores the backup before it")
	})
}

// Production's backup directory holds two journals. Production's own journal revokes one of Alice's grants. The other journal
// erases Alice, and comes from a gate that was restored for a test. A restore must replay only production's journal.
func TestGateRestoreDoesNotGuessTimelineOfRenamedBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		revoked := c.mustDepositGrant()
		c.mustDepositGrant()
		dir := t.TempDir()
		backup := filepath.Join(dir, "manual.backup")
		f.expectGate(program.ExitOK, "verified", "backup", "--to", backup)
		c.mustRevoke(revoked)
		f.backUpTo(dir, "-whole-", "--journal")
		f.stop(os.Interrupt)
		own := admin.ReadJournalOrigin(f.file("revocations")).Timeline

		testGate := []string{"--data=" + f.file("drill"), "--revocations=" + f.file("drill-journal")}
		f.expectGate(program.ExitOK, "restored", append([]string{"restore", "--no-changes", backup}, testGate...)...)
		f.start(testGate...)
		f.expectGate(program.ExitOK, "erased", "customer", "erase", "--yes", testGate[0], string(f.alice))
		f.backUpTo(dir, "-whole-", append(testGate, "--journal")...)
		f.stop(os.Interrupt)

		restore := func(code int, text string, flags ...string) {
			t.Helper()
			f.expectGate(code, text, append([]string{"restore", "--data", t.TempDir(), backup}, flags...)...)
		}
		const onlyOwn = "later revocations replayed: 1; other acts: 0"
		restore(program.ExitRefused, "this gate has served "+own)
		restore(program.ExitOK, onlyOwn, "--timeline", own)
		restore(program.ExitOK, onlyOwn, "--no-changes")
		restore(program.ExitUsage, "leave out --timeline", "--no-changes", "--timeline", own)

		// The machine is lost, and the journal with it.
		f.check(os.Remove(f.file("revocations")))
		restore(program.ExitRefused, "--no-changes")
		restore(program.ExitOK, onlyOwn, "--timeline", own)
		restore(program.ExitOK, "later revocations replayed: 0; other acts: 0", "--no-changes")
	})
}
