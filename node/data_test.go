package node

import (
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// openNode opens a node without running it, and closes it when the test ends.
func openNode(t *testing.T, c Config) (*Node, error) {
	t.Helper()
	n, err := Open(t.Context(), c, "test", slog.New(slog.DiscardHandler))
	if err == nil {
		t.Cleanup(func() {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	return n, err
}

// Other users must not be able to read a node's files, which contain private strands. The node also tightens the permissions of
// existing files and directories.
func TestDataFilesAreUnreadableByOtherUsers(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	if err := os.Chmod(data, 0o755); err != nil {
		t.Fatal(err)
	}

	c := Config{Data: data, HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, Dev: true, MinFree: 1 << 20}

	// The node starts twice. After the first start, the test loosens the permissions of all files and directories. The second
	// start must reset the directories to mode 0700.
	for _, first := range []bool{true, false} {
		n, err := openNode(t, c)
		if err != nil {
			t.Fatal(err)
		}

		for _, dir := range []string{"state", raftDir} {
			info, err := os.Stat(filepath.Join(data, dir))
			if err != nil || info.Mode().Perm() != 0o700 {
				t.Errorf("first %v: %s has mode %v, %v, want 0700", first, dir, info.Mode(), err)
			}
		}

		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		seen := 0
		if err := filepath.WalkDir(data, func(path string, d fs.DirEntry, err error) error {
			if err != nil || path == data || filepath.Base(path) == "LOCK" || filepath.Base(path) == CheckpointKeyFile {
				return err
			}
			seen++
			if first { // set the modes that an older version might have left
				if d.IsDir() {
					return os.Chmod(path, 0o755)
				}
				return os.Chmod(path, 0o644)
			}
			return nil
		}); err != nil || seen < 4 {
			t.Fatalf("walked %d files (%v), want at least 4", seen, err)
		}
	}

	// restrictDir also corrects the files inside a directory.
	optionFiles, err := filepath.Glob(filepath.Join(data, "state", "OPTIONS-*"))
	if err != nil || len(optionFiles) == 0 {
		t.Fatalf("found no OPTIONS file in the state: %v", err)
	}
	if err := os.Chmod(optionFiles[0], 0o644); err != nil {
		t.Fatal(err)
	}
	if err := restrictDir(filepath.Join(data, "state")); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(optionFiles[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("a file that others could read has mode %v, %v, want 0600", info.Mode(), err)
	}
}

// A node is not ready until its registry has a policy, because it would reject all requests.
func TestNodeIsNotReadyWithoutPolicy(t *testing.T) {
	t.Parallel()
	n, err := openNode(t, Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, Dev: true, MinFree: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	testkit.RetryUntilOK(t, n.current.Load().cluster.CheckStalenessWithinLimit)

	status := func() int {
		w := httptest.NewRecorder()
		n.current.Load().api.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, wire.PathReady, nil))
		return w.Code
	}
	if got := status(); got != http.StatusServiceUnavailable {
		t.Errorf("/readyz says %d before there is a policy, want 503", got)
	}
	if err := n.ensurePolicy(t.Context(), n.current.Load()); err != nil {
		t.Fatal(err)
	}
	if got := status(); got != http.StatusOK {
		t.Errorf("/readyz says %d, want 200", got)
	}
}

// If the Raft log or the accreditation key is missing, the error says so. The node must neither create nor ask for a new key or
// policy.
func TestStartFailsIfRaftLogIsMissing(t *testing.T) {
	t.Parallel()
	c := Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, Dev: true, MinFree: 1 << 20}
	n, err := openNode(t, c)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.ensurePolicy(t.Context(), n.current.Load()); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	key := filepath.Join(c.Data, AccreditationKeyFile)
	for _, path := range []string{key, filepath.Join(c.Data, raftDir)} {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}

	for _, c.Dev = range []bool{true, false} {
		if _, err := openNode(t, c); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "but its Raft log") {
			t.Errorf("dev %v: got %v, want an error that says that the Raft log is missing", c.Dev, err)
		}
	}

	if _, err := devKey(c.Data); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "is missing") {
		t.Errorf("got %v, want an error that says that the key is missing", err)
	}
	if _, err := os.Stat(key); !errors.Is(err, fs.ErrNotExist) {
		t.Error("a new accreditation key was made for a registry that would not know it")
	}
}

// devKey creates a test registry's accreditation key, and later loads it. The file may be accessible to its group, but not to
// others.
func TestWorldReadableAccreditationKeyIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := devKey(dir); err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(dir, AccreditationKeyFile)
	if err := os.Chmod(path, 0o660); err != nil { // Kubernetes sets this mode on a volume with fsGroup
		t.Fatal(err)
	}
	if _, err := devKey(dir); err != nil {
		t.Errorf("key with mode 0660: got %v, want nil", err)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := devKey(dir); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "chmod 600 "+path) {
		t.Errorf("key with mode 0644: got %v, want Invalid with the chmod command", err)
	}
}
