package durable

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
)

// wantOnly checks that path is the only file in its directory, and has the given content.
func wantOnly(t *testing.T, path, content string) {
	t.Helper()
	files, _ := os.ReadDir(filepath.Dir(path))
	if got, err := os.ReadFile(path); err != nil || string(got) != content || len(files) != 1 {
		t.Errorf("got content %.40q, %v and files %v, want one file with %.40q", got, err, files, content)
	}
}

// A second Create, or a write that fails halfway, must not change the file or leave a temporary file behind.
func TestFailedWriteKeepsOldFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "f")
	if err := Create(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Create(path, []byte("new"), 0o600); !errors.Is(err, fs.ErrExist) {
		t.Errorf("second Create: got %v, want ErrExist", err)
	}

	half := io.MultiReader(strings.NewReader("ne"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := WriteViaTempFile(path+".tmp", path, half, 0o600); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("WriteViaTempFile with a failing reader: got %v, want ErrUnexpectedEOF", err)
	}
	wantOnly(t, path, "old")
}

func TestWriteFileIgnoresLeftoverTempFile(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a", "b")
	path := filepath.Join(dir, "f")

	// A crash has left a temporary file with longer content and a wider mode.
	if err := MakeDir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, ".new"), []byte("a longer text"), 0o644); err != nil {
		t.Fatal(err)
	}

	if err := WriteFile(path, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, "new")
	if info, _ := os.Stat(path); runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, want 0600", info.Mode())
	}
}

func TestReplaceIsSafeForConcurrentWriters(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "f")
	content := strings.Repeat("x", 1<<16)

	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			if err := Replace(path, []byte(content), 0o600); err != nil {
				t.Errorf("Replace: %v", err)
			}
		})
	}

	writers.Wait()
	wantOnly(t, path, content)
}

// If SyncDir ignored errors, callers would consider a rename durable although a power failure could still undo it.
func TestSyncDirReportsErrors(t *testing.T) {
	t.Parallel()
	syncs := runtime.GOOS != "windows" // Windows does not sync directories
	if err := SyncDir(filepath.Join(t.TempDir(), "gone")); syncs && !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("SyncDir of a missing directory: got %v, want ErrNotExist", err)
	}
}
