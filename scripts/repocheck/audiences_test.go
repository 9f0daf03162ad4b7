package repocheck

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

var testFunction = regexp.MustCompile(`(?m)^func (Test|Benchmark|Fuzz)`)

// TestCommandTestsAreNamedByAudience guarantees that the prefixes in cmd/README.md find every test of the commands.
func TestCommandTestsAreNamedByAudience(t *testing.T) {
	t.Parallel()
	prefixes := firstGroups("(?m)^\\| `([a-z]+)_\\*` \\|", e2e.ReadFile(t, "cmd/README.md"))
	files, err := fs.Glob(os.DirFS(e2e.Root()), "cmd/dcann/internal/root/*_test.go")
	if len(files) == 0 {
		t.Fatalf("found no test files: %v", err)
	}

	for _, file := range files {
		name := path.Base(file)
		prefix, _, _ := strings.Cut(name, "_")
		hasTests := testFunction.MatchString(e2e.ReadFile(t, file))

		switch {
		case name == "main_test.go":
		case !slices.Contains(prefixes, prefix):
			t.Errorf("%s: begin its name with one of %v, as cmd/README.md explains", file, prefixes)
		case prefix == "fixture" && hasTests:
			t.Errorf("%s has tests: move them to a file of their audience", file)
		case prefix != "fixture" && !hasTests:
			t.Errorf("%s has no tests: begin its name with fixture_", file)
		}
	}
}
