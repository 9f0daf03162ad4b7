package clitest

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/outbound"
)

// TestEveryServerCanRestoreEncryptedBackup takes three encrypted backups of each server with --keep 2, and restores the last.
func TestEveryServerCanRestoreEncryptedBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newWriterFixture(t, t.TempDir())

		// Commands can use each entry of f.vars as $NAME. After this loop, $recipient is the public key of $identity.
		for _, name := range []string{"wrongIdentity", "identity"} {
			identity, err := age.GenerateHybridIdentity() // the other tests use X25519 keys
			f.check(err)
			f.vars[name] = f.alice.writeFile(name, identity.String())
			f.vars["recipient"] = identity.Recipient().String()
		}
		f.vars["settings"] = f.alice.writeFile("node.yaml", "data: restored-node\nadmin: off\n")

		// The three servers share one backup directory, so each must leave the others' files alone.
		var kept []string
		for _, server := range []struct{ name, backup, restore, file string }{
			{
				name:    "connector",
				backup:  "connector backup",
				restore: "connector restore --data $home/restored-connector",
				file:    `connector-\w{8}-\w+Z-\w{12}\.empty`,
			},
			{
				name:    "gate",
				backup:  "gate backup",
				restore: "gate restore --data $home/restored-gate",
				file:    `gate-\w{8}-\w+Z-\w{12}\.empty`,
			},
			{name: "node", backup: "backup", restore: "restore --config $settings --unverified", file: `registry-x\w-.+-\w+Z-\w{12}[\w-]*`},
		} {
			// The command line ends in --min-free, and each run below appends the value. The first run demands 1000 TiB, so it
			// fails.
			backup := server.backup + " --admin $" + server.name + "Admin --dir $dir --keep 2 --recipient $recipient --min-free "
			f.expectExit(program.ExitRefused, "is too full", backup+"1000TiB")
			if last := f.lastBackup(server.name); last != 0 {
				t.Errorf("after a failed backup, the %s reports a last backup at %d: expected 0", server.name, last)
			}

			// Of three successful backups, the last two must stay.
			f.mustRun(backup + "0")
			began := time.Now().Unix()
			second := f.mustRun(backup + "0")
			newest := f.mustRun(backup + "0")
			kept = append(kept, second, newest)

			if !regexp.MustCompile(`/` + server.file + `\.backup\.age$`).MatchString(newest) {
				t.Errorf("the backup is %s: expected a name like %s", newest, server.file)
			}
			if last := f.lastBackup(server.name); last < began {
				t.Errorf("the last backup of the %s is of %d: expected %d or later", server.name, last, began)
			}
			f.checkEncryptedRestore(server.restore, newest)
		}

		f.vars["plain"] = f.alice.writeFile("plain", "not encrypted")
		_, output := f.try("backup show --identity $identity $plain")
		if !strings.Contains(output, "--identity was not tried") {
			t.Errorf("an identity for a file that is not encrypted: %s: expected a warning", output)
		}

		if files, _ := filepath.Glob(f.vars["dir"] + "/*"); !slices.Equal(files, kept) {
			t.Errorf("the directory has %q: expected %q", files, kept)
		}

		// The time of the last backup is also on disk. "g" is the gate's data directory.
		if stored := lastbackup.Open(f.alice.file("g")).UnixSeconds(); int64(stored) != f.lastBackup("gate") {
			t.Errorf("after a restart, the gate's last backup would be of %.0f: expected %d", stored, f.lastBackup("gate"))
		}
	})
}

// checkEncryptedRestore checks that "backup show", a test restore and a real restore each need the right age identity and the
// complete file.
func (f *writerFixture) checkEncryptedRestore(restore, path string) {
	whole, err := os.ReadFile(path)
	f.check(err)
	f.vars["backup"] = path
	f.vars["cut"] = f.alice.writeFile("cut", string(whole[:len(whole)-1]))

	for _, command := range []string{"backup show", restore + " --rehearse $fresh", restore} {
		f.expectExit(program.ExitUsage, "is encrypted", command+" $backup")
		f.expectExit(program.ExitRefused, "does not open this backup", command+" --identity $wrongIdentity $backup")
		f.expectExit(program.ExitRefused, "damaged or cut off", command+" --identity $identity $cut")
		f.mustRun(command + " --identity $wrongIdentity --identity $identity $backup")
	}
}

// expectExit runs a command line. It checks the exit code, and that stderr contains the given text.
func (f *writerFixture) expectExit(code int, text, line string) {
	f.t.Helper()
	if got, output := f.try(line); got != code || !strings.Contains(output, text) {
		f.t.Errorf("dcann %s: exit code %d, %s: expected %d and %q", line, got, output, code, text)
	}
}

// lastBackup returns the Unix time of a server's last backup, as its metrics report it.
func (f *writerFixture) lastBackup(server string) int64 {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, "unix", filepath.Join(f.vars["sockets"], server))
	}
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}

	answer, err := client.Get("http://localhost/metrics")
	f.check(err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	f.check(err)

	_, rest, _ := strings.Cut(string(metrics), "\n"+lastbackup.Metric+" ")
	value, _, _ := strings.Cut(rest, "\n")
	seconds, err := strconv.ParseFloat(value, 64)
	f.check(err)
	return int64(seconds)
}
