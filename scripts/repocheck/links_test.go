package repocheck

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

var (
	link       = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading    = regexp.MustCompile(`^#+ (.*)`)
	notAnchors = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestMarkdownLinksResolve checks the links between this repository's documents. The target file must exist, and so must the
// heading if the link names one.
func TestMarkdownLinksResolve(t *testing.T) {
	t.Parallel()
	documents := map[string]document{} // by path
	err := filepath.WalkDir(e2e.RepoRoot(), func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git") {
			return filepath.SkipDir
		}
		if err != nil || filepath.Ext(file) != ".md" {
			return err
		}
		text, err := os.ReadFile(file)
		documents[file] = parseDocument(string(text))
		return err
	})

	if err != nil {
		t.Fatal(err)
	}
	links := 0
	for from, d := range documents {
		for _, l := range d.links {
			if strings.Contains(l, "://") {
				continue
			}
			links++
			path, anchor, _ := strings.Cut(l, "#")
			to := from
			if path != "" {
				to = filepath.Join(filepath.Dir(from), path)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s: the link %s leads to no file", from, l)
			} else if anchor != "" && !slices.Contains(documents[to].anchors, anchor) {
				t.Errorf("%s: the link %s names a heading that %s does not have", from, l, to)
			}
		}
	}

	if links < 20 {
		t.Fatalf("found %d links, want those of registry/DESIGN.md and registry/FORMAT.md at least", links)
	}
}

// document holds a page's link targets, and the anchors that GitHub generates for its headings.
type document struct{ links, anchors []string }

// parseDocument collects the links and headings of a Markdown page, skipping code blocks.
func parseDocument(text string) (d document) {
	code := false
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "```") {
			code = !code
		}
		if code {
			continue
		}
		for _, l := range link.FindAllStringSubmatch(line, -1) {
			d.links = append(d.links, l[1])
		}
		if h := heading.FindStringSubmatch(line); h != nil {
			d.anchors = append(d.anchors, anchorOf(h[1]))
		}
	}
	return d
}

func anchorOf(title string) string {
	return strings.ReplaceAll(notAnchors.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}
