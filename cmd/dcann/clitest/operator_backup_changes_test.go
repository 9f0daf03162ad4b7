package clitest

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// Restoring any retained backup and replaying the later change files must give the same state. The test runs three rounds with
// --keep 2. Each round writes an encrypted full backup and a change file.
func TestEveryRetainedBackupRestoresToSameState(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		//lint:ignore SA1019 X25519 keys are supported
		identity, err := age.GenerateX25519Identity()
		n.check(err)
		n.flags = append(n.flags, "--recipient", identity.Recipient().String())

		var fullBackups, changeFiles []string
		for range 3 {
			n.mustRun("passport", "create", "--rotation", n.file("key"))
			fullBackups = append(fullBackups, n.backup("--keep", "2"))
			changeFiles = append(changeFiles, n.writeAndBackUpChanges().File)
		}

		// The first round's files are pruned. The remaining files are encrypted, and the node has recorded when the last one was
		// written.
		want := slices.Concat(changeFiles[1:], fullBackups[1:])
		if got, _ := filepath.Glob(n.backups + "/*"); !slices.Equal(got, want) {
			t.Errorf("the directory has %q: expected %q", got, want)
		}
		if !bytes.HasPrefix(n.read(changeFiles[2]), []byte("age-encryption")) {
			t.Errorf("%s is not encrypted", changeFiles[2])
		}
		if last := lastbackup.OpenChangeFileTimestamp(n.data).UnixSeconds(); int64(last) != time.Now().Unix() {
			t.Errorf("the node has recorded the time %.0f: expected %d", last, time.Now().Unix())
		}

		// Both remaining backups must reach the state hash of the last change file.
		hash := n.stateHash("backup", "show", "--identity", n.writeFile("identity", identity.String()), changeFiles[2])
		for _, fullBackup := range fullBackups[1:] {
			var output strings.Builder
			args := n.restoreArgs("--identity", "-", "--changes", n.backups, fullBackup)
			code := run(t.Context(), args, strings.NewReader(identity.String()), &output, &output, nil)
			if code != program.ExitOK || !strings.Contains(output.String(), hash) {
				t.Errorf("from %s: exit code %d, %s: expected the hash %s", fullBackup, code, &output, hash)
			}
		}
	})
}

// "restore --until" may stop in the middle of a change file, and must produce the state that the node had at that time.
func TestPointInTimeRestoreCanStopInsideChangeFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()
		n.mustRun("passport", "create", "--rotation", n.file("key"))
		time.Sleep(5 * time.Second)

		// Take a reference backup between two writes. n.flags[1] is the node's admin socket.
		n.mustRun("backup", "--admin", n.flags[1], "--to", n.file("then"))
		then := time.Now().In(time.FixedZone("", 2*60*60))
		file := n.writeAndBackUpChanges().File

		want := n.stateHash(n.restoreArgs(n.file("then"))...)
		got := n.stateHash(n.restoreArgs("--changes", n.backups,
			"--until", then.Format("2006-01-02 15:04:05.000 -0700"), fullBackup)...)
		if got != want {
			t.Errorf("got the hash %s: expected %s, of a backup at that time", got, want)
		}

		// Restoring a named backup file also replays the change files in its directory.
		if got, want := n.stateHash(n.restoreArgs(fullBackup)...), n.stateHash("backup", "show", file); got != want {
			t.Errorf("a restore by name gives the hash %s: expected %s, of the change file", got, want)
		}
		if _, _, output := n.run(t.Context(), n.restoreArgs("--no-changes", fullBackup)...); strings.Contains(output, "replayed") ||
			!strings.Contains(output, "was restored") {
			t.Errorf("--no-changes says %s: expected a restore of the backup alone", output)
		}

		// Each case is an expected error text, with the arguments that cause it.
		for want, args := range map[string][]string{
			"take an earlier backup":  {"--changes", n.backups, "--until", "1999-01-01 12:00 UTC", fullBackup},
			"a time and its zone":     {"--changes", n.backups, "--until", "2026-07-01 14:30", fullBackup},
			"one backup alone":        {"--no-changes", n.backups},
			"there is no change file": {"--changes", t.TempDir(), fullBackup},
			"this is a change file":   {file},
		} {
			code, _, output := n.run(t.Context(), n.restoreArgs(args...)...)
			if code == program.ExitOK || !strings.Contains(output, want) {
				t.Errorf("restore %s: exit code %d, %s: expected a failure with %q", args, code, output, want)
			}
		}
	})
}

func TestRestoreFailsIfLatestCheckpointKeyIsUntrusted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		n.backup()
		n.writeAndBackUpChanges()
		trust := n.mustRun("trust")
		key := strings.Fields(trust[strings.Index(trust, "log "):])[1]
		ended := n.writeFile("ended.txt", "#dcann-former-log "+key+"\n"+newBackedUpNode(t).mustRun("trust"))
		other := n.writeFile("other.txt", newBackedUpNode(t).mustRun("trust"))
		metrics := n.file("rehearsal.prom")

		n.mustRun("key", "new", "--out", n.file("new.pem"))
		witness := "witness one " + strings.TrimSpace(n.mustRun("witness", "key", "--key", n.file("new.pem"), "--name", "w.example")) +
			" https://w.example\n"
		witnessed := n.writeFile("witnessed.txt", witness+strings.Replace(trust, "quorum none", "quorum one", 1))
		signer := "data: data\nadmin: off\nlog-host: xa.example\ncheckpoint-key: " + n.file("new.pem") + "\n"

		for _, test := range []struct {
			flags  string
			code   int
			says   string
			metric string
		}{
			{"--config CONFIG", program.ExitRefused, "--trust FILE", ""},
			{"--config CONFIG --trust " + other, program.ExitRefused, "does not know", ""},
			{"--config CONFIG --trust " + n.writeFile("trust.txt", trust), program.ExitOK, "was restored", ""},
			{"--config CONFIG --trust " + ended, program.ExitOK, "was restored", ""},
			{"--config CONFIG --trust " + key, program.ExitOK, "was restored", ""},
			{"--config CONFIG --unverified", program.ExitOK, "may be forged", ""},
			{"--config SIGNER --trust " + witnessed, program.ExitUsage, "quorum none", ""},
			{"--config SIGNER --trust " + n.writeFile("none.txt", witness+trust), program.ExitOK, "was restored", ""},
			{"--config WITNESSED --trust " + witnessed, program.ExitOK, "was restored", ""},
			// A spare server (CONFIG) signs no checkpoints, so it accepts a trust file with witnesses.
			{"--config CONFIG --trust " + witnessed, program.ExitOK, "was restored", ""},
			{"--config SIGNER --rehearse SCRATCH --trust " + witnessed, program.ExitOK, "passed", ""},
			{"--rehearse SCRATCH --trust " + other, program.ExitRefused, "does not know", ""},
			{"--rehearse SCRATCH --unattended --metrics-file " + metrics, program.ExitRefused, "--trust FILE", "0"},
			{"--rehearse SCRATCH --unverified", program.ExitOK, "key not checked", ""},
			{"--rehearse SCRATCH --unattended --metrics-file " + metrics + " --trust " + key, program.ExitOK, "passed", "1"},
		} {
			dir := t.TempDir()
			writeText(t, dir+"/node.yaml", "data: data\nadmin: off\n")
			writeText(t, dir+"/signer.yaml", signer)
			writeText(t, dir+"/witnessed.yaml", signer+"witnesses: "+witnessed+"\n")
			line := strings.NewReplacer("CONFIG", dir+"/node.yaml", "SIGNER", dir+"/signer.yaml", "WITNESSED", dir+"/witnessed.yaml",
				"SCRATCH", dir+"/scratch").Replace(test.flags)
			code, stdout, stderr := n.run(t.Context(), strings.Fields("restore "+line+" "+n.backups)...)
			if code != test.code || !strings.Contains(stdout+stderr, test.says) {
				t.Errorf("restore %s: exit code %d, %s%s: expected %d and %q", line, code, stdout, stderr, test.code, test.says)
			}

			if states, _ := filepath.Glob(dir + "/*/state*"); code != program.ExitOK && len(states) > 0 {
				t.Errorf("restore %s: the refusal has left %s", line, states)
			}
			want := `dcann_rehearsal_key_checked{server="registry"} ` + test.metric
			if test.metric != "" && !bytes.Contains(n.read(metrics), []byte(want)) {
				t.Errorf("restore %s: the metrics lack %s", line, want)
			}
		}
	})
}

func TestAllOutputsShowSameRecoveryPoint(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		n.backup()
		n.writeAndBackUpChanges()
		metrics := n.file("rehearsal.prom")
		rehearse := []string{"restore", "--rehearse", n.file("scratch"), "--unattended", "--metrics-file", metrics,
			"--trust", n.writeFile("trust.txt", n.mustRun("trust")), n.backups}

		var result struct {
			Found struct {
				Reached time.Time `json:"reached"`
				LeftOut *int      `json:"leftOut"`
			} `json:"found"`
		}
		if err := json.Unmarshal([]byte(n.mustRun(append(rehearse, "-o", "json")...)), &result); err != nil || result.Found.LeftOut == nil {
			t.Fatalf("the result is %+v, %v: expected the number of writes that are left out", result, err)
		}

		_, stdout, stderr := n.run(t.Context(), rehearse...)
		points := regexp.MustCompile(`recovery point:? (?:about )?([0-9]\S+Z)`).FindAllStringSubmatch(stdout+stderr, -1)
		for _, point := range points {
			if shown, _ := time.Parse(time.RFC3339, point[1]); !shown.Equal(result.Found.Reached) {
				t.Errorf("the text has the %s, but the JSON has %s", point[0], result.Found.Reached)
			}
		}
		if len(points) == 0 || !strings.Contains(stdout, "writes left out: 0") {
			t.Errorf("the text lacks the recovery point or the writes that are left out: %s%s", stdout, stderr)
		}

		for _, want := range []string{`writes_left_out{server="registry"} 0`,
			fmt.Sprint(`recovery_point_timestamp_seconds{server="registry"} `, result.Found.Reached.Unix())} {
			if !bytes.Contains(n.read(metrics), []byte(want)) {
				t.Errorf("the metrics lack %s", want)
			}
		}
	})
}

func TestInterruptedReplayLeavesNoDataAndIsRepeatable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()
		copies := n.dirWith(n.writeAndBackUpChanges().File)
		second := n.writeAndBackUpChanges().File

		// The second change file is a named pipe, so that the interrupt arrives after the first file has been applied.
		pipe := filepath.Join(copies, filepath.Base(second))
		n.check(syscall.Mkfifo(pipe, 0o600))
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		go func() {
			if writer, err := os.OpenFile(pipe, os.O_WRONLY, 0); err == nil {
				interrupt()
				writer.Close()
			}
		}()

		// Call the function run() directly. The method n.run would sleep, and virtual time cannot advance while the pipe waits
		// for its reader.
		var output strings.Builder
		args := n.restoreArgs("--changes", copies, filepath.Join(n.dirWith(fullBackup), filepath.Base(fullBackup)))
		code := run(ctx, args, strings.NewReader(""), &output, &output, nil)
		if code == program.ExitOK || !strings.Contains(output.String(), "interrupted: nothing was restored") {
			t.Fatalf("exit code %d, %s: expected an interrupted restore", code, &output)
		}

		// The data directory, which is next to the config file, must be empty.
		config := args[2]
		n.check(filepath.Walk(filepath.Join(filepath.Dir(config), "data"), func(path string, info os.FileInfo, err error) error {
			if err == nil && !info.IsDir() && info.Name() != "LOCK" && info.Size() > 0 {
				t.Errorf("%s has %d bytes: expected no data after the interrupt", path, info.Size())
			}
			return err
		}))

		// With the real file in place of the pipe, the same command succeeds.
		want := n.stateHash("backup", "show", second)
		n.check(os.Rename(second, pipe))
		if got := n.stateHash(args...); got != want {
			t.Errorf("the repeated restore gives the hash %s: expected %s", got, want)
		}
	})
}

func TestBackupReplacesDeletedChangeFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()
		deleted := n.writeAndBackUpChanges().File
		n.writeAndBackUpChanges()
		n.check(os.Remove(deleted))

		want := n.stateHash("backup", "show", n.backup("--changes"))
		if got := n.stateHash(n.restoreArgs("--changes", n.backups, fullBackup)...); got != want {
			t.Errorf("got the hash %s: expected %s", got, want)
		}
	})
}

// Each gap in the chain of change files triggers an extra full backup, but at most three are taken between two regular backups.
func TestChangeFileGapsTriggerAtMostThreeFullBackups(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := newBackedUpNode(t)
		fullBackup := n.backup()
		last := n.writeAndBackUpChanges()

		// breakChain appends a digit to the Raft term in the last change file's name, so that the node cannot continue from that
		// file.
		breakChain := func() {
			n.check(os.Rename(last.File, strings.TrimSuffix(last.File, ".changes")+"9.changes"))
		}

		for range 3 {
			breakChain()
			last = n.writeAndBackUpChanges()
			if !strings.HasSuffix(last.Backup, ".extra.backup") || last.File == "" {
				t.Fatalf("after a gap, the command wrote %+v: expected an extra backup, and a file that follows it", last)
			}
			last = n.writeAndBackUpChanges()
			if last.Backup != "" {
				t.Fatalf("one gap has led to a second backup, %s", last.Backup)
			}
		}

		// The fourth gap gets no extra backup.
		breakChain()
		code, _, output := n.run(t.Context(), n.backupArgs("--changes")...)
		for _, want := range []string{"no further one", "POST /scrub", "erase-within"} {
			if code == program.ExitOK || !strings.Contains(output, want) {
				t.Errorf("the fourth gap: exit code %d, %s: expected a refusal with %q", code, output, want)
			}
		}

		_, _, output = n.run(t.Context(), n.restoreArgs("--changes", n.backups, fullBackup)...)
		if !strings.Contains(output, "take a later backup") {
			t.Errorf("the restore of the first backup says %s: expected that it finds the gap", output)
		}

		// The next regular backup prunes all earlier files.
		n.mustRun("passport", "create", "--rotation", n.file("key"))
		time.Sleep(5 * time.Second)
		fullBackup = n.backup("--keep", "1")
		want := []string{n.backup("--changes"), fullBackup}
		if again := n.backup("--changes"); again != "" {
			t.Errorf("without a change, the command wrote %s: expected no file", again)
		}
		if got, _ := filepath.Glob(n.backups + "/*"); !slices.Equal(got, want) {
			t.Errorf("after the next regular backup, the directory has %q: expected %q", got, want)
		}
	})
}
