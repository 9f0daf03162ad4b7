package repocheck

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

var fence = regexp.MustCompile("(?m)^( *)```(.*)$")

// Each code block must name its language. Shell blocks must not be indented, because TestPages skips indented ones.
func TestMarkdownCodeBlocksAreWellFormed(t *testing.T) {
	t.Parallel()
	kinds := []string{"sh", "text", "go", "yaml", "json", "js", "html", "python", "toml", "apache"}
	for _, page := range e2e.DocPagePaths(t) {
		for i, f := range fence.FindAllStringSubmatch(e2e.ReadFile(t, page), -1) {
			indent := f[1]
			kind := f[2]
			if opening := i%2 == 0; opening && !slices.Contains(kinds, kind) {
				t.Errorf("%s: block %d is of kind %q, want one of %v; sh is run", page, i/2+1, kind, kinds)
			}
			if kind == "sh" && indent != "" {
				t.Errorf("%s: shell block %d is indented, so no test types it", page, i/2+1)
			}
		}
	}
}

// The manual's index must link to every page. The README must link to every page at the top level of docs/.
func TestManualIndexLinksToEveryPage(t *testing.T) {
	t.Parallel()
	const index = "docs/README.md"
	readme := e2e.ReadFile(t, "README.md")

	for _, page := range e2e.DocPagePaths(t)[1:] {
		if path.Dir(page) == "docs" && !strings.Contains(readme, "]("+page+")") {
			t.Errorf("README.md has no link to %s", page)
		}

		target := strings.TrimPrefix(page, path.Dir(index)+"/")
		if page != index && !strings.Contains(e2e.ReadFile(t, index), "]("+target+")") {
			t.Errorf("%s has no link to %s", index, page)
		}
	}
}

// TestEveryRouteIsDocumented checks that the manual's table of routes lists every path of openapi.yaml.
func TestEveryRouteIsDocumented(t *testing.T) {
	t.Parallel()
	page := e2e.ReadFile(t, "docs/reference/http.md")
	paths := regexp.MustCompile(`(?m)^  (/\S+):$`).FindAllStringSubmatch(e2e.ReadFile(t, "internal/lookup/openapi.yaml"), -1)
	for _, route := range paths {
		if !regexp.MustCompile("(?m)^\\| [^|]*[` ]" + regexp.QuoteMeta(route[1]) + "`").MatchString(page) {
			t.Errorf("docs/reference/http.md: the table of routes has no row for %s", route[1])
		}
	}
	if len(paths) < 20 {
		t.Fatalf("found %d paths in openapi.yaml, want at least 20", len(paths))
	}
}

// The manual describes the current product, so it must not refer to a release by its commit hash.
func TestManualMentionsNoCommitHashes(t *testing.T) {
	t.Parallel()
	releases := regexp.MustCompile(`(?m)^[0-9a-f]{7}`).FindAllString(e2e.ReadFile(t, "scripts/released/commits"), -1)
	if len(releases) == 0 {
		t.Fatal("scripts/released/commits lists no release")
	}

	for _, page := range e2e.DocPagePaths(t) {
		text := e2e.ReadFile(t, page)
		for _, commit := range releases {
			if strings.Contains(text, commit) {
				t.Errorf("%s names the release %s: use its number, such as 0.14.0", page, commit)
			}
		}
	}
}
