package repocheck

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
)

const (
	packagesPage     = "docs/reference/packages.md"
	dependenciesPage = "docs/reference/dependencies.md"
)

var namedRow = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| [^|]+ \\|$")

// tableNames returns the first column of the tables in a section of a page, subsections included, in their order.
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

// packageRows are the names in the table of packages. A package imports only packages above it.
type packageRows []string

func readPackageTable(t *testing.T) packageRows {
	t.Helper()
	return tableNames(t, packagesPage, "Packages")
}

// find returns the index of the first row that covers a package, or -1. A row that ends in /… also covers the
// packages below its own.
func (rows packageRows) find(name string) int {
	return slices.IndexFunc(rows, func(row string) bool {
		parent, below := strings.CutSuffix(row, "/…")
		return name == parent || below && strings.HasPrefix(name, parent+"/")
	})
}

// check compares the table with the code.
func (rows packageRows) check(t *testing.T, packages importGraph) {
	t.Helper()
	used := map[int]bool{}
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		at := rows.find(name)
		lowest := -1 // the last row in the table that this package imports
		used[at] = true
		for _, imported := range packages[name].imports {
			if packages[imported] != nil {
				lowest = max(lowest, rows.find(imported))
			}
		}

		switch {
		case at < 0 && lowest < 0:
			t.Errorf("%s: add the row | `%s` | its job | above the packages that import it", packagesPage, name)
		case at < 0:
			t.Errorf("%s: add the row | `%s` | its job | below the row of %s", packagesPage, name, rows[lowest])
		case lowest > at:
			t.Errorf("%s: %s imports %s, whose row is below its own. Remove the import, or move a row", packagesPage, name, rows[lowest])
		}
	}

	for at, row := range rows {
		if !used[at] {
			t.Errorf("%s: the row of %s covers no package. Remove it", packagesPage, row)
		}
	}
}

// TestDependencyTableMatchesGoMod compares the table of dependencies with what go.mod requires for this module's own imports,
// including the imports of tests.
func TestDependencyTableMatchesGoMod(t *testing.T) {
	t.Parallel()
	var required []string
	for _, line := range regexp.MustCompile(`(?m)^\t(\S+) v\S+$`).FindAllStringSubmatch(e2e.ReadFile(t, "go.mod"), -1) {
		required = append(required, line[1]) // indirect ones have a comment, and do not match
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
