package cluster

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/startup"
)

// After a restore is killed at any stage, its directory is recognised as incomplete, and the restore can be repeated. If the
// directory were not recognised, a node might bootstrap a new registry there, or both a start and a restore might refuse the
// directory.
func TestInterruptedRestoreCanBeRepeated(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 1, newNet(), nil, nil)
		all := f.createPassports("n1", 3)
		b, err := f.server("n1").node().Backup(timeoutContext(t), false)
		if err != nil {
			t.Fatal(err)
		}

		var backup bytes.Buffer
		_, err = b.WriteTo(&backup)
		if err := b.Close(); err != nil {
			t.Fatal(err)
		}
		if err != nil {
			t.Fatal(err)
		}

		n1 := f.server("n1")
		n1.halt()
		restore := func(r io.Reader) error {
			_, err := Restore(t.Context(), n1.config(n1.dir), n1.dir, r, f.founders, fsm.RestoreOptions{})
			return err
		}

		// Each case lists the files that a restore leaves if it is killed at that stage.
		for what, leftovers := range map[string][]string{
			"while it received": {"restoring", "state-0-0-1.partial/x"},
			"before the log":    {"restoring", "state-0-0-1/x", "state.current"},
			"in the log":        {"restoring", "state-0-0-1/x", "state.current", "raft/" + raftlog.FileName},
		} {
			n1.moveTo(t.TempDir())
			for _, name := range leftovers {
				path := filepath.Join(n1.dir, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte("cut off"), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			if !startup.WasRestoreInterrupted(n1.dir) {
				t.Errorf("killed %s: RestoreInterrupted = false, want true", what)
			}
			if err := restore(bytes.NewReader(backup.Bytes())); err != nil {
				t.Errorf("killed %s: second restore: got %v, want nil", what, err)
			}
			if startup.WasRestoreInterrupted(n1.dir) {
				t.Errorf("killed %s: RestoreInterrupted = true after the second restore, want false", what)
			}
		}

		// The node starts from the last restored directory, and has all data.
		n1.start()
		f.mustHavePassports("n1", all...)

		n1.halt()

		// A restore that fails with an error cleans up after itself.
		n1.moveTo(t.TempDir())
		if err := restore(bytes.NewReader(backup.Bytes()[:backup.Len()/2])); err == nil || startup.WasRestoreInterrupted(n1.dir) {
			t.Errorf("half a backup: got %v, want it to be refused, and nothing to be left", err)
		}
	})
}

// A backup fails if the state is corrupt, even in a block that no request has read. Otherwise corrupt backups would
// count as verified, and retention would delete the good ones.
func TestBackupOfCorruptStateIsRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 1, newNet(), nil, nil)
		f.createPassports("n1", 200)
		n1 := f.server("n1")
		n1.halt() // flushes the state to table files
		tables, err := filepath.Glob(filepath.Join(n1.dir, "state*", "*.sst"))
		if err != nil || len(tables) == 0 {
			t.Fatalf("got %v, %v, want tables of the state", tables, err)
		}

		// Flip one bit in the middle of each table of more than 32 KiB.
		for _, path := range tables {
			content, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if len(content) > 1<<15 {
				content[len(content)/2] ^= 1
			}
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
		}

		n1.start()
		testkit.Eventually(t, "a backup is refused", func() bool {
			n := n1.node()
			if n == nil {
				return false
			}
			b, err := n.Backup(timeoutContext(t), true)
			if err == nil {
				_ = b.Close()
				t.Fatal("a damaged state was backed up")
			}
			return strings.Contains(err.Error(), "no backup was made")
		})
		n1.crash(vfs.CrashCloneCfg{}) // a damaged state cannot be closed cleanly
	})
}
