package clitest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// expectRestoreOf restores from the whole backup directory, and checks that the result is the state at the end of changeFile.
func (n *backedUpNode) expectRestoreOf(changeFile string, flags ...string) {
	n.t.Helper()
	want := n.stateHash("backup", "show", changeFile)
	if got := n.stateHash(n.restoreArgs(append(flags, n.backups)...)...); got != want {
		n.t.Errorf("restore %s gives the hash %s: expected %s, of %s", flags, got, want, filepath.Base(changeFile))
	}
}

// expectRefusalWithoutLoss checks that a restore fails with an error that contains the given cause. The error must not suggest
// --until, which would discard writes.
func (n *backedUpNode) expectRefusalWithoutLoss(cause string, args ...string) {
	n.t.Helper()
	code, _, output := n.run(n.t.Context(), n.restoreArgs(args...)...)
	if code == program.ExitOK || !strings.Contains(output, cause) || strings.Contains(output, "add --until") {
		n.t.Errorf("exit code %d, %s: expected a refusal with %q, and without --until", code, output, cause)
	}
}

func TestRestoreChoosesNewestUsableBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		n.backup()
		first := n.writeAndBackUpChanges().File
		then := time.Now().Format(time.RFC3339Nano)
		between := n.writeAndBackUpChanges().File
		newest := n.backup()
		last := n.writeAndBackUpChanges().File

		if plan := n.mustRun("restore", "--plan", n.backups); !strings.Contains(plan, "backup: "+newest+"\nchange files: 1\n") {
			t.Errorf("the plan is %q: expected %s and one change file", plan, newest)
		}
		n.expectRestoreOf(last)
		n.expectRestoreOf(first, "--until", then)
		n.expectRefusalWithoutLoss("oldest backup", "--plan", "--until", "1999-01-01T00:00Z", n.backups)

		// If the newest backup is damaged, the restore falls back to the older one. It does so only if the older backup and its
		// change files lead to the same state.
		n.check(os.Truncate(newest, 2000))
		n.expectRestoreOf(last)
		n.check(os.Remove(between))
		n.expectRefusalWithoutLoss("No other backup", n.backups)
	})
}

// A backup made with --stale may lack recent writes. Its file name has no Raft index, and the timestamp in the name says nothing
// about the age of the data. The restore may use such a backup only if it has newer data than all others.
func TestRestoreUsesStaleBackupOnlyIfItsDataIsNewest(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		var paths []string
		for range 3 {
			n.writeAndBackUpChanges()
			paths = append(paths, n.backup())
		}
		stale := regexp.MustCompile(`-\d+\.backup$`).ReplaceAllString(paths[2], ".stale.backup")

		for content, best := range map[string]string{paths[0]: paths[1], paths[2]: paths[2]} {
			dir := n.dirWith(paths[1], n.forged(stale, n.read(content)))
			if got, want := n.stateHash(n.restoreArgs(dir)...), n.stateHash(n.restoreArgs("--no-changes", best)...); got != want {
				t.Errorf("with %s as the stale backup: got the hash %s: expected that of %s", content, got, best)
			}
		}
	})
}

func TestRestoreDoesNotSuggestDiscardingRecoverableWrites(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()
		plain := n.writeAndBackUpChanges().File

		var keys [2]*age.X25519Identity
		for i := range keys {
			var err error
			//lint:ignore SA1019 X25519 keys are supported
			keys[i], err = age.GenerateX25519Identity()
			n.check(err)
		}
		n.flags = append(n.flags, "--recipient", keys[0].Recipient().String())
		encrypted := n.writeAndBackUpChanges().File
		n.expectRefusalWithoutLoss("is encrypted", n.backups)
		n.expectRefusalWithoutLoss("does not open", "--identity", n.writeFile("other", keys[1].String()), n.backups)

		n.expectRefusalWithoutLoss("does not open", "--plan", "--identity", n.file("other"),
			n.dirWith(n.forged(fullBackup, n.read(encrypted))))

		// A broken symlink simulates an unreadable file, because root ignores file permissions.
		n.check(os.Remove(encrypted))
		n.check(os.Symlink("unmounted", encrypted))
		n.expectRefusalWithoutLoss("no such file", n.backups)

		// Add the backups of a second registry, which was bootstrapped after the first one's last backup.
		second := newBackedUpNode(t).writeAndBackUpChanges()
		n.backups = n.dirWith(fullBackup, plain, second.Backup, second.File)
		n.expectRefusalWithoutLoss("may be abandoned", "--changes", n.backups, filepath.Join(n.backups, filepath.Base(fullBackup)))
		n.expectRefusalWithoutLoss("does not continue the timeline", n.backups)

		timeline := regexp.MustCompile(`Z-(\w{12})-`).FindStringSubmatch(plain)[1]
		n.expectRestoreOf(plain, "--timeline", " "+strings.ToUpper(timeline))
	})
}

func TestBackupReplacesTruncatedFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()

		for _, size := range []int64{0, 100} {
			n.check(os.Truncate(n.writeAndBackUpChanges().File, size))
			n.expectRestoreOf(n.backup("--changes"))
		}

		n.check(os.Truncate(fullBackup, 100))
		n.expectRestoreOf(n.writeAndBackUpChanges().File)
	})
}

// A truncated change file makes the restore fail, and the error suggests a time for --until. That time is earlier than the newest
// backup's timestamp, because a backup is taken some time after its last entry. A restore to the suggested time must still use
// the newest backup.
func TestRestoreUsesNewestBackupWhenStoppingBeforeDamagedFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		for range 2 { // in round 2, an older backup exists, but its change files have a gap
			n.mustRun("passport", "create", "--rotation", n.file("key"))
			time.Sleep(3 * time.Second)
			want := n.stateHash(n.restoreArgs(n.backup())...)
			n.check(os.Truncate(n.writeAndBackUpChanges().File, 100))

			code, _, output := n.run(t.Context(), n.restoreArgs(n.backups)...)
			if code != program.ExitRefused {
				t.Errorf("exit code %d, %s: expected a refusal", code, output)
			}
			_, until, _ := strings.Cut(output, "add --until ")
			if got := n.stateHash(n.restoreArgs("--until", until, n.backups)...); got != want {
				t.Errorf("--until %s gives the hash %s: expected %s, of the last backup", until, got, want)
			}
		}
	})
}

func TestRestoreFallsBackToOtherBackupsAndChangeFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		older := n.backup()
		first := n.writeAndBackUpChanges().File
		newest := n.backup()
		last := n.writeAndBackUpChanges().File
		want := n.stateHash("backup", "show", last)

		//lint:ignore SA1019 X25519 keys are supported
		own, err := age.GenerateX25519Identity()
		n.check(err)
		//lint:ignore SA1019 X25519 keys are supported
		other, err := age.GenerateX25519Identity()
		n.check(err)
		identity := n.writeFile("identity", own.String())
		encrypted := func(path string, content []byte, key *age.X25519Identity) string {
			var sealed bytes.Buffer
			w, err := age.Encrypt(&sealed, key.Recipient())
			n.check(err)
			_, err = w.Write(content)
			n.check(errors.Join(err, w.Close()))
			return n.forged(path+".age", sealed.Bytes())
		}

		// This change file has a valid checksum, but a state hash that does not match its entries.
		whole := n.read(last)
		body := bytes.Replace(whole[:len(whole)-sha256.Size], []byte(want), bytes.Repeat([]byte("0"), 64), 1)
		sum := sha256.Sum256(body)
		misfit := append(body, sum[:]...)

		// Each case is an expected message, with the files available to the restore. The restore tries an encrypted file first.
		for text, files := range map[string][]string{
			"trying another backup":         {older, first, encrypted(newest, n.read(newest), other), last},
			"Other files had its changes":   {newest, last, encrypted(last, whole, other)},
			"beginning anew with other":     {newest, last, encrypted(last, misfit, own)},
			filepath.Base(older) + ".age\n": {encrypted(older, n.read(older), own), first, newest, last},
			"trying a later backup":         {encrypted(older, n.read(older), own), n.forged(first, nil), newest, last},
		} {
			code, _, output := n.run(t.Context(), n.restoreArgs("--identity", identity, n.dirWith(files...))...)
			if code != program.ExitOK || !strings.Contains(output, text) || !strings.Contains(output, "state hash "+want) {
				t.Errorf("exit code %d, %s: expected %q, and the hash %s", code, output, text, want)
			}
		}
	})
}

func TestConfigCheckWarnsIfBucketBackupsAreUnencrypted(t *testing.T) {
	p := newPerson(t, "")
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}

	const settings = "country: xz\ndev: true\ndata: data\nbackup-dir: s3://backups\n"
	for text, warns := range map[string]bool{settings: true, settings + "backup-recipients: " + identity.Recipient().String(): false} {
		code, _, output := p.run(t.Context(), "config", "check", p.writeFile("node.yaml", text))
		if code != program.ExitOK || strings.Contains(output, "backup-recipients is not set") != warns {
			t.Errorf("%q: exit code %d, %s: expected a good file, and a warning: %t", text, code, output, warns)
		}
	}
}
