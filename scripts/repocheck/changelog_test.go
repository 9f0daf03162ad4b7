package repocheck

import (
	"regexp"
	"slices"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// firstGroups returns the first group of each match of pattern in text.
func firstGroups(pattern, text string) []string {
	var groups []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

// TestChangelogListsEveryRelease checks that the output of dcann version leads to a row of the changelog, and that the next
// release has an entry.
func TestChangelogListsEveryRelease(t *testing.T) {
	t.Parallel()
	changelog := e2e.ReadFile(t, "CHANGELOG.md")

	released := firstGroups(`(?m)^([0-9a-f]{12})`, e2e.ReadFile(t, "scripts/released/commits"))
	slices.Reverse(released)
	listed := firstGroups(`\| ([0-9a-f]{12}) \|`, changelog)
	if !slices.Equal(listed, released) {
		t.Errorf("the table of CHANGELOG.md has the commits %v, want those of scripts/released/commits: %v", listed, released)
	}

	rows := firstGroups(`(?m)^\| ([0-9.]+) \|`, changelog)
	if len(rows) != len(released)+1 {
		t.Fatalf("the table of CHANGELOG.md has %d rows, want %d: one for each release, and one for the next", len(rows), len(released)+1)
	}

	entries := firstGroups(`(?m)^## ([0-9.]+)$`, changelog)
	if !slices.Equal(entries, rows[:1]) {
		t.Errorf("CHANGELOG.md has the entries %v, want only that of the next release, %s", entries, rows[0])
	}

	// pip and npm tell an upgrade from the installed library by these numbers.
	for _, stamp := range []struct{ file, pattern string }{
		{"cmd/dcann/internal/root/version.go", `const release = "(.*)"`},
		{"registry/client/python/pyproject.toml", `(?m)^version = "(.*)"`},
		{"registry/client/js/package.json", `"version": "(.*)"`},
		{"registry/client/js/package-lock.json", `"name": "@dcann/client",\s+"version": "(.*)"`},
	} {
		numbers := slices.Compact(firstGroups(stamp.pattern, e2e.ReadFile(t, stamp.file)))
		if !slices.Equal(numbers, rows[:1]) {
			t.Errorf("%s has the release %v, want the changelog's newest, %s", stamp.file, numbers, rows[0])
		}
	}
}
