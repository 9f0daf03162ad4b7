package scripts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// shellBlock finds commands and, if a text block follows, the sample of their output.
	shellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?")

	fence = regexp.MustCompile("(?m)^( *)```(.*)$")
)

// firstDay needs a release and systemd. scripts/release/check-first-day.sh types its commands.
const firstDay = "docs/first-day.md"

// manual returns the paths of the README and of all pages under docs.
func manual(t *testing.T) []string {
	t.Helper()
	files, err := os.ReadDir(filepath.Join("..", "docs"))
	if err != nil {
		t.Fatal(err)
	}
	pages := []string{"README.md"}
	for _, f := range files {
		if filepath.Ext(f.Name()) == ".md" {
			pages = append(pages, "docs/"+f.Name())
		}
	}
	return pages
}

// TestFirstDayIsShort counts the commands of the first day. A line is one command, which may run through ssh or fill a
// variable. It must hide no other: no list, pipe, script or here-document. A loop may repeat it for servers or members.
func TestFirstDayIsShort(t *testing.T) {
	t.Parallel()
	var (
		assigned = regexp.MustCompile(`^\w+=\$\((.*)\)$`)
		loop     = regexp.MustCompile(`^(for (n|member) in [\w ]+; do|done)$`)
		single   = regexp.MustCompile("^(ssh \\S+ )?(dcann|apt-get|scp|tar|tee|systemctl|promtool) [^;&|`(]*$")
	)
	count := 0
	for _, block := range shellBlock.FindAllStringSubmatch(readDocument(t, firstDay), -1) {
		for line := range strings.Lines(strings.ReplaceAll(block[1], "\\\n", "")) {
			command := assigned.ReplaceAllString(strings.TrimSpace(line), "$1")
			if loop.MatchString(command) {
				continue
			}
			count++
			if !single.MatchString(command) || strings.Contains(strings.ReplaceAll(command, "<<<", ""), "<<") {
				t.Errorf("this is not one plain command: %s", line)
			}
		}
	}
	if size := len(readDocument(t, firstDay)); size > 8000 {
		t.Errorf("%s has %d bytes: expected at most 8000", firstDay, size)
	}
	if count != 20 {
		t.Errorf("%s has %d commands: it promises twenty, and must not have more", firstDay, count)
	}
}

// TestPagesHideNoCommands checks that each block names its language, and that TestPages finds every shell block.
func TestPagesHideNoCommands(t *testing.T) {
	t.Parallel()
	kinds := []string{"sh", "text", "go", "yaml", "json", "js", "html", "python", "toml", "apache"}
	for _, page := range manual(t) {
		for i, f := range fence.FindAllStringSubmatch(readDocument(t, page), -1) {
			indent, kind := f[1], f[2]
			if opening := i%2 == 0; opening && !slices.Contains(kinds, kind) {
				t.Errorf("%s: block %d is of kind %q: expected one of %v; sh is run", page, i/2+1, kind, kinds)
			}
			if kind == "sh" && indent != "" {
				t.Errorf("%s: shell block %d is indented, so no test types it", page, i/2+1)
			}
		}
	}
}

// TestReadmeListsPages checks that the README leads to every page.
func TestReadmeListsPages(t *testing.T) {
	t.Parallel()
	readme := readDocument(t, "README.md")
	for _, page := range manual(t)[1:] {
		if !strings.Contains(readme, "]("+page+")") {
			t.Errorf("README.md has no link to %s", page)
		}
	}
}

// TestRoutesPage checks that the table of routes has every path of openapi.yaml.
func TestRoutesPage(t *testing.T) {
	t.Parallel()
	page := readDocument(t, "docs/http.md")
	paths := regexp.MustCompile(`(?m)^  (/\S+):$`).FindAllStringSubmatch(readDocument(t, "node/api/openapi.yaml"), -1)
	for _, path := range paths {
		if !regexp.MustCompile("(?m)^\\| [^|]*[` ]" + regexp.QuoteMeta(path[1]) + "`").MatchString(page) {
			t.Errorf("docs/http.md: the table of routes has no row for %s", path[1])
		}
	}
	if len(paths) < 20 {
		t.Fatalf("found %d paths in openapi.yaml: expected at least 20", len(paths))
	}
}

// TestFirstPagesAreShort limits the README and the page with which each reader starts.
func TestFirstPagesAreShort(t *testing.T) {
	t.Parallel()
	const limit = 8000
	for _, page := range []string{"README.md", "docs/holders.md", "docs/companies.md", "docs/providers.md", firstDay} {
		if size := len(readDocument(t, page)); size > limit {
			t.Errorf("%s has %d bytes, and may have %d: move limits and rare cases to a later page", page, size, limit)
		}
	}
}

// TestPagesNameNoCommits keeps the history of releases out of the pages that describe today's product.
func TestPagesNameNoCommits(t *testing.T) {
	t.Parallel()
	releases := regexp.MustCompile(`(?m)^[0-9a-f]{7}`).FindAllString(readDocument(t, "scripts/released/commits"), -1)
	if len(releases) == 0 {
		t.Fatal("scripts/released/commits lists no release")
	}
	for _, page := range manual(t) {
		if page == "docs/upgrading.md" || page == "docs/performance.md" {
			continue
		}
		text := readDocument(t, page)
		for _, commit := range releases {
			if strings.Contains(text, commit) {
				t.Errorf("%s names the release %s: move that to docs/upgrading.md or CHANGELOG.md", page, commit)
			}
		}
	}
}
