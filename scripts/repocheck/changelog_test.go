package repocheck

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// firstGroups returns the first capture group of each match of pattern in text.
func firstGroups(pattern, text string) []string {
	var groups []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

// nextRelease returns N, where 0.N.0 is the next release. According to the manual, release 0.N.0 is the Nth commit in
// scripts/released/commits. If the numbering scheme changes, the manual must change too.
func nextRelease(t *testing.T) int {
	t.Helper()
	return len(firstGroups(`(?m)^([0-9a-f]{40})`, e2e.ReadFile(t, "scripts/released/commits"))) + 1
}

// releaseRow matches a row of the manual's release table. It captures N from the row's first and last version, each 0.N.0.
var releaseRow = regexp.MustCompile(`(?m)^\| \d+ \| 0\.(\d+)\.0 \| 0\.(\d+)\.0 \|$`)

// Each version that "dcann version" can print must be in exactly one row of the manual's release table.
func TestManualListsEveryRelease(t *testing.T) {
	t.Parallel()
	var listed []int
	for _, row := range releaseRow.FindAllStringSubmatch(e2e.ReadFile(t, e2e.OlderDataPage), -1) {
		first, _ := strconv.Atoi(row[1]) // the pattern allows only digits
		last, _ := strconv.Atoi(row[2])
		for n := first; n <= last; n++ {
			listed = append(listed, n)
		}
	}
	slices.Sort(listed)

	var want []int
	for n := range nextRelease(t) {
		want = append(want, n+1)
	}
	if !slices.Equal(listed, want) {
		t.Errorf("the table of %s has the releases %v, want %v: those of scripts/released/commits, and the next", e2e.OlderDataPage, listed, want)
	}
}

// The changelog, the program and the libraries must all have the next release's version. pip and npm use the version to
// distinguish an upgrade from the installed library.
func TestNextReleaseVersionIsTheSameEverywhere(t *testing.T) {
	t.Parallel()
	want := []string{fmt.Sprintf("0.%d.0", nextRelease(t))}

	entries := firstGroups(`(?m)^## ([0-9.]+)$`, e2e.ReadFile(t, "CHANGELOG.md"))
	if !slices.Equal(entries, want) {
		t.Errorf("CHANGELOG.md has the entries %v, want only that of the next release, %v", entries, want)
	}

	for _, stamp := range []struct{ file, pattern string }{
		{"cmd/dcann/internal/root/version.go", `const release = "(.*)"`},
		{"registry/client/python/pyproject.toml", `(?m)^version = "(.*)"`},
		{"registry/client/js/package.json", `"version": "(.*)"`},
		{"registry/client/js/package-lock.json", `"name": "@dcann/client",\s+"version": "(.*)"`},
	} {
		numbers := slices.Compact(firstGroups(stamp.pattern, e2e.ReadFile(t, stamp.file)))
		if !slices.Equal(numbers, want) {
			t.Errorf("%s has the release %v, want the next release, %v", stamp.file, numbers, want)
		}
	}
}
