package pemfile

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A changed file is noticed even if it has the old modification time. That happens when a file is copied with its
// timestamps, or when a symbolic link is repointed.
func TestChangeIsDetectedWithSameModTime(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	modTime := time.Unix(1_700_000_000, 0)

	writeFile := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, modTime, modTime); err != nil {
			t.Fatal(err)
		}
		return path
	}

	file := writeFile("file", "old")
	link := filepath.Join(dir, "link")
	pointLinkAt := func(to string) {
		if err := os.Symlink(to, link+".new"); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(link+".new", link); err != nil {
			t.Fatal(err)
		}
	}

	pointLinkAt(writeFile("a", "aaa"))
	var s ChangeDetector
	tests := []struct {
		name   string
		change func()
		want   bool
	}{
		{"the first look", func() {}, true},
		{"nothing", func() {}, false},
		{"other contents of the same time and size", func() { writeFile("file", "new") }, true},
		{"a link to a file of the same time and size", func() { pointLinkAt(writeFile("b", "bbb")) }, true},
		{"the same contents, written anew", func() {
			_ = os.Remove(file)
			writeFile("file", "new")
		}, false},
		{"another mode", func() { _ = os.Chmod(file, 0o640) }, true},
	}

	for _, tt := range tests {
		tt.change()
		if changed, err := s.Changed(file, link); changed != tt.want || err != nil {
			t.Errorf("%s: Changed = %v, %v, want %v", tt.name, changed, err, tt.want)
		}
	}
}
