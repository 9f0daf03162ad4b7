package repocheck

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// shippedSources lists the directories with the sources of the programs, the Linux packages and the deployment files.
var shippedSources = []string{
	"cmd", "federation", "node", "registry", "resolver", "docs/deploy", "docs/recipes", "scripts/release",
	"apps", "internal",
}

// pageMention matches a reference to a manual page in any of these forms:
//
//	docs/guides/keys.md
//	guides/keys.md (only after a space)
//	runbook.md#a-full-disk
//	"A full disk" in docs/runbook.md
//
// The capture groups are the title, the path relative to docs/, and the anchor.
var pageMention = regexp.MustCompile(`(?:"([^"\\\n]+)\\?" in )?(?:\sdocs/|docs/|\s)((?:[a-z-]+/)*[a-z-]+\.md)\b(?:#([a-z0-9-]+))?`)

// TestCodeRefersOnlyToExistingManualPages checks the references to the manual in messages, help texts, packages and comments.
// Each page and section that they name must exist.
func TestCodeRefersOnlyToExistingManualPages(t *testing.T) {
	t.Parallel()
	root := os.DirFS(e2e.RepoRoot())
	mentions := 0

	for _, file := range shippedFiles(t, root) {
		for line := range strings.Lines(e2e.ReadFile(t, file)) {
			if !strings.Contains(line, ".md") {
				continue
			}
			for _, m := range pageMention.FindAllStringSubmatch(line, -1) {
				mentions++
				anchor := m[3]
				if m[1] != "" {
					anchor = anchorOf(m[1])
				}
				checkMention(t, root, file, "docs/"+m[2], anchor)
			}
		}
	}

	if mentions < 100 {
		t.Fatalf("found %d mentions of pages, want over 100", mentions)
	}
}

func checkMention(t *testing.T, root fs.FS, file, page, anchor string) {
	t.Helper()
	text, err := fs.ReadFile(root, page)
	if err != nil {
		t.Errorf("%s names %s, which does not exist", file, page)
	} else if anchor != "" && !slices.Contains(parseDocument(string(text)).anchors, anchor) {
		t.Errorf("%s names the section %s, which %s does not have", file, anchor, page)
	}
}

// shippedFiles lists the files of shippedSources, without tests and documents.
func shippedFiles(t *testing.T, root fs.FS) (files []string) {
	t.Helper()
	visit := func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains([]string{"node_modules", "testdata", "test"}, entry.Name()) && entry.IsDir():
			return fs.SkipDir
		case entry.Type().IsRegular() && !strings.HasSuffix(file, "_test.go") && !strings.HasSuffix(file, ".md"):
			files = append(files, file)
		}
		return nil
	}

	for _, dir := range shippedSources {
		if err := fs.WalkDir(root, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	return files
}
