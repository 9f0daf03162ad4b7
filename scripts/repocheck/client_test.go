package repocheck

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestJavaScriptClientRunsInBrowsers fails if the client imports another package, or uses a feature that only Node.js has.
func TestJavaScriptClientRunsInBrowsers(t *testing.T) {
	t.Parallel()

	// The pattern matches a use of a Node.js global, or an import whose path is not relative.
	nodeOnly := regexp.MustCompile(`\b(Buffer|process|require|global|setImmediate)\b[.([]|([^'"]from|import\()\s*['"][^.'"]`)
	files, err := filepath.Glob("../../registry/client/js/*.js")
	if err != nil || len(files) < 5 {
		t.Fatalf("the package has the files %v, %v, want at least 5", files, err)
	}

	importers, err := filepath.Glob("../../apps/importer/*.js")
	if err != nil || len(importers) == 0 {
		t.Fatalf("the import has the files %v, %v, want at least 1", importers, err)
	}

	for _, file := range append(files, importers...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if found := nodeOnly.Find(text); found != nil {
			t.Errorf("%s: got %q, want only what browsers have, and no other package", file, found)
		}
	}
}
