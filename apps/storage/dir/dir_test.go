package dir

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

var must = storagetest.Must

func open(t testing.TB, dir string) *Store {
	s, err := Open(dir)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestStoreSatisfiesBlobsContract(t *testing.T) {
	storagetest.RunBlobsConformanceTests(t, open(t, t.TempDir()), 256<<10)
}

func TestOpenedBlobSupportsSendfile(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "new", "files"))
	name := storagetest.NewBlobName()
	must(t, s.Put(t.Context(), name, strings.NewReader("x")))
	f, err := s.Open(t.Context(), name)
	must(t, err)
	defer f.Close()
	if _, ok := f.(*os.File); !ok {
		t.Errorf("Open returned a %T, want an *os.File so that net/http can use sendfile", f)
	}
}

// The store never reads or writes through a symbolic link, whether the link points outside the store or to another blob.
func TestSymlinksAreNotFollowed(t *testing.T) {
	dir := t.TempDir()
	outside := filepath.Join(t.TempDir(), "secret")
	s := open(t, dir)
	other := strings.Repeat("a", 26)
	link := "a" + strings.Repeat("b", 25)
	must(t, os.WriteFile(outside, []byte("secret"), 0o600))
	must(t, s.Put(t.Context(), other, strings.NewReader("secret")))

	// A blob is stored in the subdirectory named after its first letter. Put a symbolic link where a blob would be.
	for _, target := range []string{outside, other} {
		must(t, os.Symlink(target, filepath.Join(dir, "a", link)))
		if _, err := s.Open(t.Context(), link); err == nil {
			t.Errorf("the link to %s was followed", target)
		}
		must(t, s.Put(t.Context(), link, strings.NewReader("overwritten")))
		must(t, s.Delete(t.Context(), link))
	}

	for _, file := range []string{outside, filepath.Join(dir, "a", other)} {
		if content, err := os.ReadFile(file); string(content) != "secret" {
			t.Errorf("link target %s: got %q, %v; want it unchanged", file, content, err)
		}
	}

	// Open fails if one of the subdirectories is a symbolic link.
	must(t, errors.Join(os.Remove(filepath.Join(dir, "b")), os.Symlink("a", filepath.Join(dir, "b"))))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "not a link") {
		t.Errorf("Open with a linked folder: got %v, want a refusal of the link", err)
	}
}

func TestOpenRemovesOnlyAbandonedUploads(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	done := make(chan error)
	r, w := io.Pipe()
	go func() { done <- s.Put(t.Context(), storagetest.NewBlobName(), r) }()
	_, err := w.Write([]byte("the upload has begun"))
	must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, uploads, "crashed"), []byte("half"), 0o600)))

	// Opening the store a second time removes the crashed upload's file, but not the running upload's.
	open(t, dir)
	must(t, errors.Join(w.Close(), <-done))
	wantNoUploads(t, dir)
}

func wantNoUploads(t *testing.T, dir string) {
	t.Helper()
	if left, err := os.ReadDir(filepath.Join(dir, uploads)); err != nil || len(left) > 0 {
		t.Errorf("temporary uploads: got %v, %v; want none", left, err)
	}
}

// A new store records format 1, and a store with a higher format is refused.
func TestOpenRejectsNewerFormat(t *testing.T) {
	dir := t.TempDir()
	open(t, dir)
	if found, err := os.ReadFile(filepath.Join(dir, "format")); string(found) != "1\n" {
		t.Errorf("format file: got %q, %v; want 1", found, err)
	}

	must(t, os.WriteFile(filepath.Join(dir, "format"), []byte("2\n"), 0o600))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "format 2, from a newer release") {
		t.Errorf("Open of format 2: got %v, want an error about a newer release", err)
	}
}
