package vfsutil

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/durable"
)

func TestNewFilesAndDirectoriesSurvivePowerFailure(t *testing.T) {
	t.Parallel()
	disk := vfs.NewCrashableMem()
	if err := MakeDir(disk, "a/b/c"); err != nil {
		t.Fatal(err)
	}

	for _, content := range []string{"old", "new"} {
		if err := ReplaceFileOnFS(disk, "a/b/c/file", []byte(content)); err != nil {
			t.Fatal(err)
		}
		f, err := disk.CrashClone(vfs.CrashCloneCfg{}).Open("a/b/c/file")
		if err != nil {
			t.Fatalf("after a crash: %v", err)
		}
		got, err := io.ReadAll(f)
		if err != nil || string(got) != content {
			t.Errorf("after a crash the file has %q, %v, want %q", got, err, content)
		}
	}
}

// A file can be created in a directory that is writable but not readable. Root can read any directory, so as root the test only
// shows that the file is created.
func TestFileCanBeCreatedInWriteOnlyDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o300); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
	if err := durable.Create(filepath.Join(dir, "key"), []byte("secret"), 0o600); err != nil {
		t.Errorf("Create in a write-only directory: got %v, want nil", err)
	}
}

// durable.Create never overwrites a file, but ReplaceFile does. RemoveTemporaryFiles deletes what an interrupted write left
// behind.
func TestReplaceFileOverwritesButCreateDoesNot(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "key")
	if err := durable.Create(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := durable.Create(path, []byte("other"), 0o600); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Create over an existing file: got %v, want ErrExist", err)
	}
	if err := ReplaceFile(path, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+TemporarySuffix, nil, 0o600); err != nil { // simulates a crash's leftover
		t.Fatal(err)
	}

	if err := RemoveTemporaryFiles(filepath.Dir(path)); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v, want 0600", info.Mode(), err)
	}

	content, err := os.ReadFile(path)
	left, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*"))
	if err != nil || string(content) != "new" || len(left) != 1 {
		t.Errorf("got %q, %v, and the files %s, want one file with the new content", content, err, strings.Join(left, " "))
	}
}
