package repocheck

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

var (
	designSection = regexp.MustCompile(`(?m)^## ([0-9]+)\. `)
	designRule    = regexp.MustCompile(`(?m)^([0-9]+)\. `)
	citation      = regexp.MustCompile(`DESIGN ([0-9]+)(?:,\s+(?://\s+)?rules? ([0-9]+))?`)
)

// TestCitedDesignSectionsExist checks that registry/DESIGN.md has every section and rule that a comment cites, as in
// (DESIGN 6, rule 3).
func TestCitedDesignSectionsExist(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(e2e.Root(), "registry", "DESIGN.md"))
	if err != nil {
		t.Fatal(err)
	}
	has := map[string]bool{} // "6", and "6.3" for its rule 3
	heads := designSection.FindAllStringSubmatchIndex(string(text), -1)

	for i, head := range heads {
		end := len(text)
		if i+1 < len(heads) {
			end = heads[i+1][0]
		}
		section := string(text[head[2]:head[3]])
		has[section] = true
		for _, rule := range designRule.FindAllStringSubmatch(string(text[head[1]:end]), -1) {
			has[section+"."+rule[1]] = true
		}
	}

	// Check the citations in every Go file.
	cited := 0
	err = filepath.WalkDir(e2e.Root(), func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git") {
			return filepath.SkipDir
		}
		if err != nil || entry.IsDir() || !strings.HasSuffix(file, ".go") {
			return err
		}

		src, err := os.ReadFile(file)
		for _, c := range citation.FindAllStringSubmatch(string(src), -1) {
			cited++
			section := c[1]
			rule := c[2]
			if !has[section] || rule != "" && !has[section+"."+rule] {
				t.Errorf("%s cites %q, which registry/DESIGN.md does not have", file, c[0])
			}
		}
		return err
	})

	if err != nil {
		t.Fatal(err)
	}

	// Guard against patterns that no longer match anything.
	if len(heads) < 16 || cited < 100 {
		t.Fatalf("found %d sections and %d citations, want 16 and hundreds", len(heads), cited)
	}
}
