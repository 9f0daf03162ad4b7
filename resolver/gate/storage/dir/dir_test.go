package dir

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/storagetest"
)

var must = storagetest.Must

func open(t testing.TB, dir string) *Store {
	s, err := Open(dir)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestContract(t *testing.T) { storagetest.Blobs(t, open(t, t.TempDir()), 256<<10) }

func TestOpenGivesAFile(t *testing.T) {
	s, name := open(t, filepath.Join(t.TempDir(), "new", "files")), storagetest.Name()
	must(t, s.Put(t.Context(), name, strings.NewReader("x")))
	f, err := s.Open(t.Context(), name)
	must(t, err)
	defer f.Close()
	if _, ok := f.(*os.File); !ok {
		t.Errorf("net/http cannot use sendfile with a %T", f)
	}
}

func TestLinksAreNotFollowed(t *testing.T) {
	dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "secret")
	s, other, link := open(t, dir), strings.Repeat("a", 26), "a"+strings.Repeat("b", 25)
	must(t, os.WriteFile(outside, []byte("secret"), 0o600))
	must(t, s.Put(t.Context(), other, strings.NewReader("secret")))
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
			t.Errorf("%s is now %q, %v", file, content, err)
		}
	}
	must(t, errors.Join(os.Remove(filepath.Join(dir, "b")), os.Symlink("a", filepath.Join(dir, "b"))))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "not a link") {
		t.Errorf("Open with a linked folder: %v", err)
	}
}

func TestOpenRemovesOnlyAbandonedUploads(t *testing.T) {
	dir := t.TempDir()
	s, done := open(t, dir), make(chan error)
	r, w := io.Pipe()
	go func() { done <- s.Put(t.Context(), storagetest.Name(), r) }()
	_, err := w.Write([]byte("the upload has begun"))
	must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, uploads, "crashed"), []byte("half"), 0o600)))
	open(t, dir)
	must(t, errors.Join(w.Close(), <-done))
	wantNoUploads(t, dir)
}

func wantNoUploads(t *testing.T, dir string) {
	t.Helper()
	if left, err := os.ReadDir(filepath.Join(dir, uploads)); err != nil || len(left) > 0 {
		t.Errorf("uploads has %v, %v", left, err)
	}
}

func TestNewerFormat(t *testing.T) {
	dir := t.TempDir()
	open(t, dir)
	if found, err := os.ReadFile(filepath.Join(dir, "format")); string(found) != "1\n" {
		t.Errorf("the format is %q, %v", found, err)
	}
	must(t, os.WriteFile(filepath.Join(dir, "format"), []byte("2\n"), 0o600))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "format 2, from a newer release") {
		t.Errorf("Open: %v", err)
	}
}
