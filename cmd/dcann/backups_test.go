package main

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

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/outbound"
)

// TestEncryptedBackupsOfEachServer runs what a timer runs for three nights, and restores the last backup.
func TestEncryptedBackupsOfEachServer(t *testing.T) {
	virtually(t, func(t *testing.T) {
		w := newFileWorld(t, t.TempDir())
		for _, name := range []string{"wrongIdentity", "identity"} {
			identity, err := age.GenerateX25519Identity()
			w.check(err)
			w.vars[name] = w.alice.saves(name, identity.String())
			w.vars["recipient"] = identity.Recipient().String()
		}
		w.vars["settings"] = w.alice.saves("node.yaml", "data: restored-node\nadmin: off\n")

		// All three share the directory, so each must leave the others' files alone.
		var kept []string
		for _, server := range []struct{ name, backup, restore, file string }{
			{"connector", "connector backup", "connector restore --data $home/restored-connector", `connector-\w{8}-\w+Z-\w{12}\.empty`},
			{"gate", "gate backup", "gate restore --data $home/restored-gate", `gate-\w{8}-\w+Z-\w{12}\.empty`},
			{"node", "backup", "restore --config $settings", `registry-x\w-.+-\w+Z-\w{12}[\w-]*`},
		} {
			backup := server.backup + " --admin $" + server.name + "Admin --dir $dir --keep 2 --recipient $recipient --min-free "
			w.refuses(cli.ExitRefused, "is too full", backup+"1000TiB")
			if last := w.lastBackup(server.name); last != 0 {
				t.Errorf("the %s counts a failed backup, at %d", server.name, last)
			}

			w.must(backup + "0")
			began := time.Now().Unix()
			second := w.must(backup + "0")
			newest := w.must(backup + "0")
			kept = append(kept, second, newest)

			if !regexp.MustCompile(`/` + server.file + `\.backup\.age$`).MatchString(newest) {
				t.Errorf("the backup is %s: expected a name like %s", newest, server.file)
			}
			if last := w.lastBackup(server.name); last < began {
				t.Errorf("the last backup of the %s is of %d: expected %d or later", server.name, last, began)
			}
			w.restoresEncrypted(server.restore, newest)
		}

		w.vars["plain"] = w.alice.saves("plain", "not encrypted")
		if _, said := w.try("backup show --identity $identity $plain"); !strings.Contains(said, "--identity was not tried") {
			t.Errorf("an identity for a file that is not encrypted: %s: expected a warning", said)
		}

		if files, _ := filepath.Glob(w.vars["dir"] + "/*"); !slices.Equal(files, kept) {
			t.Errorf("the directory has %q: expected %q", files, kept)
		}
		if stored := lastbackup.Open(w.alice.file("g")).Seconds(); int64(stored) != w.lastBackup("gate") {
			t.Errorf("after a restart, the gate's last backup would be of %.0f", stored)
		}
	})
}

func (w *fileWorld) restoresEncrypted(restore, path string) {
	whole, err := os.ReadFile(path)
	w.check(err)
	w.vars["backup"] = path
	w.vars["cut"] = w.alice.saves("cut", string(whole[:len(whole)-1]))

	for _, command := range []string{"backup show", restore + " --rehearse $fresh", restore} {
		w.refuses(cli.ExitUsage, "is encrypted", command+" $backup")
		w.refuses(cli.ExitRefused, "does not open this backup", command+" --identity $wrongIdentity $backup")
		w.refuses(cli.ExitRefused, "damaged or cut off", command+" --identity $identity $cut")
		w.must(command + " --identity $wrongIdentity --identity $identity $backup")
	}
}

func (w *fileWorld) refuses(code int, text, line string) {
	w.t.Helper()
	if got, said := w.try(line); got != code || !strings.Contains(said, text) {
		w.t.Errorf("dcann %s: exit code %d, %s: expected %d and %q", line, got, said, code, text)
	}
}

// lastBackup returns the metric of a server.
func (w *fileWorld) lastBackup(server string) int64 {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return outbound.Dial(new(net.Dialer), ctx, "unix", filepath.Join(w.vars["sockets"], server))
	}
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}

	answer, err := client.Get("http://localhost/metrics")
	w.check(err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	w.check(err)

	_, rest, _ := strings.Cut(string(metrics), "\n"+lastbackup.Metric+" ")
	value, _, _ := strings.Cut(rest, "\n")
	seconds, err := strconv.ParseFloat(value, 64)
	w.check(err)
	return int64(seconds)
}
