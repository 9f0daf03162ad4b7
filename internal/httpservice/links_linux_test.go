package httpservice

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/durable"
)

// When root is about to write a file in another user's directory, that user could replace the file with a symlink.
func TestLockAndTempFileWritesDoNotFollowSymlinks(t *testing.T) {
	// Each key is the name of the file that its function writes. The test plants a link under that name.
	tests := map[string]func(dir string) error{
		"LOCK": func(dir string) error {
			_, err := LockDir(dir, slog.New(slog.DiscardHandler))
			return err
		},
		".lock": func(dir string) error {
			_, err := federation.Dir(dir).Lock(0o755)
			return err
		},
		".new": func(dir string) error { return durable.WriteFile(filepath.Join(dir, "file"), []byte("root's"), 0o644) },
	}
	for name, write := range tests {
		t.Run(name, func(t *testing.T) {
			elsewhere := t.TempDir()
			key := filepath.Join(elsewhere, "key")
			if err := os.WriteFile(key, []byte("secret"), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, target := range []string{key, filepath.Join(elsewhere, "missing")} {
				dir := t.TempDir()
				if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
					t.Fatal(err)
				}
				err := write(dir)
				if name == ".new" {
					if err != nil {
						t.Errorf("link to %s: got %v, want the temporary file to replace it", target, err)
					}
				} else if err == nil || !strings.Contains(err.Error(), "remove the link") {
					t.Errorf("link to %s: got %v, want the advice to remove the link", target, err)
				}
			}

			files, _ := os.ReadDir(elsewhere)
			if text, err := os.ReadFile(key); string(text) != "secret" || len(files) != 1 {
				t.Errorf("the key has %q, %v, among %v, want it alone and unchanged", text, err, files)
			}
		})
	}
}
