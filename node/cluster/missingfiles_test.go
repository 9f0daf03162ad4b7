package cluster

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry"
)

// A node exits when its state or log directory is deleted. If it kept writing to the unlinked files, the writes that it
// acknowledged would vanish with the process.
func TestNodeExitsWhenItsFilesAreDeleted(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"state", "raft"} {
		runInBubble(t, name, func(t *testing.T) {
			dir := t.TempDir()
			stateDir, err := fsm.OpenDir(vfs.Default, dir)
			if err != nil {
				t.Fatal(err)
			}

			st, err := stateDir.Open(smallState)
			if err != nil {
				t.Fatal(err)
			}

			cfg := Config{Dir: filepath.Join(dir, "raft"), Name: "a", MinFree: 1, Clock: steadyClock{}, OpenLog: openQuickLog}
			c, err := Open(t.Context(), cfg, st, stateDir, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = errors.Join(c.Close(), st.Close()) }() // errors are expected: the files are gone
			if err := c.WaitReady(t.Context()); err != nil {
				t.Fatal(err)
			}

			path := filepath.Join(dir, name)
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}

			select {
			case <-c.Done():
			case <-time.After(90 * time.Second):
				t.Fatal("the node still runs 90s after its files were deleted")
			}
			if err := c.Err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), path) ||
				!strings.Contains(err.Error(), boltlog.ResetAdvice) {
				t.Errorf("the node exited with %v, want Invalid with the missing path and the advice to wipe", err)
			}
			if c.CheckReady() == nil {
				t.Error("Ready after the exit: got nil, want an error")
			}
		})
	}
}

// Unlike Pebble's own message, the error for a missing or damaged state file names the directory and says what to do.
func TestErrorForMissingStateFileIncludesAdvice(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		_, op := newPassport()
		n.mustSubmit(t, op)
		if err := n.close(); err != nil {
			t.Fatal(err)
		}

		// Each case deletes, truncates or overwrites the matching files in a fresh copy of the node's directory.
		for _, tt := range []struct {
			files   string
			corrupt func(path string) error
		}{
			{"*.sst", os.Remove},
			{"MANIFEST-*", os.Remove},
			{"*.sst", func(path string) error { return os.Truncate(path, 100) }},
			{"MANIFEST-*", func(path string) error { return os.WriteFile(path, []byte(strings.Repeat("x", 1000)), 0o600) }},
		} {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(n.dir)); err != nil {
				t.Fatal(err)
			}

			files, err := filepath.Glob(filepath.Join(dir, "state", tt.files))
			if err != nil || len(files) == 0 {
				t.Fatalf("files matching %s: got %v, %v, want at least one", tt.files, files, err)
			}

			for _, path := range files {
				if err := tt.corrupt(path); err != nil {
					t.Fatal(err)
				}
			}

			stateDir, err := fsm.OpenDir(vfs.Default, dir)
			if err != nil {
				t.Fatal(err)
			}

			st, err := stateDir.Open(smallState)
			if err == nil {
				t.Errorf("damaged %s: Open succeeded (Close: %v), want an error", tt.files, st.Close())
				continue
			}
			if text := err.Error(); !strings.Contains(text, dir) || !strings.HasSuffix(text, boltlog.ResetAdvice) ||
				strings.ContainsAny(text, "\n<") {
				t.Errorf("%s: got %s, want one line that ends with what to do", tt.files, text)
			}
		}
	})
}
