package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

const dependenciesPage = "DEPENDENCIES.md"

var namedRow = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| [^|]+ \\|$")

// tableNames returns the cells in the first column of each table in a page's section, in order. It includes subsections.
func tableNames(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	_, section, _ := strings.Cut(e2e.ReadFile(t, page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, row := range namedRow.FindAllStringSubmatch(section, -1) {
		names = append(names, row[1])
	}
	if rows := strings.Count(section, "\n| `"); len(names) != rows || rows < 10 {
		t.Fatalf("%s, %s: %d of %d rows have the form | `name` | what for |", page, heading, len(names), rows)
	}
	return names
}

// TestDependencyTableMatchesGoMod compares the table in DEPENDENCIES.md with the direct requirements in go.mod, including those
// that only tests import.
func TestDependencyTableMatchesGoMod(t *testing.T) {
	t.Parallel()
	var required []string
	for _, line := range regexp.MustCompile(`(?m)^\t(\S+) v\S+$`).FindAllStringSubmatch(e2e.ReadFile(t, "go.mod"), -1) {
		required = append(required, line[1]) // lines that end in "// indirect" do not match
	}

	listed := tableNames(t, dependenciesPage, "Modules")
	for _, m := range required {
		if !slices.Contains(listed, m) {
			t.Errorf("%s: go.mod requires %s, and the table of dependencies has no row that says what for", dependenciesPage, m)
		}
	}

	for _, m := range listed {
		if !slices.Contains(required, m) {
			t.Errorf("%s: %s is in the table of dependencies, and go.mod does not require it directly", dependenciesPage, m)
		}
	}
}
