package clitest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The job that copies backups off the server stopped early. The server's own backup directory (the setting "backup-dir")
// therefore has later writes than the copies. A restore from the copies must fail until the operator chooses to include or ignore
// the later writes. It must not matter how the command line names the copies.
func TestRestoreFailsIfServerBackupDirHasLaterWrites(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		full := n.backup()
		copied := n.writeAndBackUpChanges().File
		copiedAt := time.Now().Truncate(time.Second).Format(time.RFC3339)
		time.Sleep(5 * time.Second)
		last := n.writeAndBackUpChanges().File
		lastFull := n.backup()
		time.Sleep(5 * time.Second)
		now := time.Now().Format(time.RFC3339)

		copies := n.dirWith(full, copied)
		named := filepath.Join(copies, filepath.Base(full))
		onlyFull := n.dirWith(full)
		withChanges := n.dirWith(full, copied, last)
		timeline := regexp.MustCompile(`Z-(\w{12})-`).FindStringSubmatch(filepath.Base(full))[1]
		withOtherTimeline := filepath.Dir(n.forged(strings.Replace(lastFull, timeline, "0123456789ab", 1), nil))

		argsWith := func(backupDir string, args ...string) []string {
			args = n.restoreArgs(args...)
			writeText(t, args[2], textOf(args[2])+"backup-dir: "+backupDir+"\n")
			return args
		}
		restore := func(backupDir string, args ...string) commandResult {
			code, stdout, stderr := n.run(t.Context(), argsWith(backupDir, args...)...)
			return commandResult{t: t, code: code, stdout: stdout, stderr: stderr}
		}

		ofCopies := n.stateHash("backup", "show", copied)
		ofLast := n.stateHash("backup", "show", last)
		for form, args := range map[string][]string{
			"a directory":             {copies},
			"two directories":         {onlyFull, "--changes", copies},
			"a directory, by time":    {copies, "--until", now},
			"a directory, by name":    {copies, "--timeline", timeline},
			"a backup":                {named},
			"a backup and its change": {filepath.Join(onlyFull, filepath.Base(full)), "--changes", copies},
			"a backup, by time":       {named, "--until", now},
		} {
			t.Log(form)
			restore(withChanges, args...).expect(program.ExitRefused, "nothing was restored", filepath.Base(last),
				"--changes "+withChanges, "--ignore-backup-dir")
			if got := n.stateHash(argsWith(withChanges, slices.Concat(args, []string{"--changes", withChanges})...)...); got != ofLast {
				t.Errorf("%s with --changes: got the hash %s, want %s", form, got, ofLast)
			}
			if got := n.stateHash(argsWith(withChanges, slices.Concat(args, []string{"--ignore-backup-dir"})...)...); got != ofCopies {
				t.Errorf("%s with --ignore-backup-dir: got the hash %s, want %s", form, got, ofCopies)
			}
		}

		// Later writes may also be in a full backup, or in the timeline of a later restore.
		for _, backupDir := range []string{n.dirWith(lastFull), withOtherTimeline} {
			restore(backupDir, copies).expect(program.ExitRefused, "--changes "+backupDir)
			restore(backupDir, named).expect(program.ExitRefused, "name "+backupDir+" in place of this backup")
		}

		// The other timeline may belong to a test copy of the registry, so the refusal names the flag that excludes it.
		restore(withOtherTimeline, named).expect(program.ExitRefused, "if a test copy wrote it, add --timeline "+timeline)
		restore(withOtherTimeline, named, "--timeline", timeline).expect(program.ExitOK, "!later changes")
		restore(withChanges, named).expect(program.ExitRefused, "!test copy")

		bothFull := n.dirWith(full, lastFull)
		restore(bothFull, filepath.Join(bothFull, filepath.Base(full))).expect(program.ExitRefused, filepath.Base(lastFull))
		restore(bothFull, filepath.Join(bothFull, filepath.Base(lastFull))).expect(program.ExitOK, "!later changes")

		// These restores are not refused. Each is a dry run, loses no known write, or has a flag that states the operator's
		// choice.
		restore(withChanges, copies, "--plan").expect(program.ExitOK, "WARNING: backup-dir has later changes")
		restore(withChanges, copies, "--rehearse", t.TempDir()).expect(program.ExitOK, "WARNING: backup-dir has later changes")
		restore(withChanges, copies, "--until", copiedAt).expect(program.ExitOK, "!later changes")
		restore(withOtherTimeline, copies, "--timeline", timeline).expect(program.ExitOK, "!later changes")
		restore(copies, withChanges).expect(program.ExitOK, "!later changes")
		restore(n.file("unmounted"), copies).expect(program.ExitOK, "backup-dir cannot be listed")
		restore(withChanges, "--ignore-backup-dir").expect(program.ExitUsage, "needs another SOURCE")
	})
}
