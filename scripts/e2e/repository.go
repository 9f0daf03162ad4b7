package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// RepoRoot returns the repository's root: the nearest directory at or above the working directory that has a go.mod. It panics
// outside a checkout, where no suite can run.
func RepoRoot() string {
	dir, err := os.Getwd()
	if err != nil {
		panic(err)
	}

	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			panic("no go.mod at or above the working directory: run the tests in a checkout")
		}
		dir = parent
	}
}

// ReadFile returns the content of a file, whose path is relative to the repository's root.
func ReadFile(t *testing.T, pathFromRepoRoot string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(RepoRoot(), filepath.FromSlash(pathFromRepoRoot)))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
