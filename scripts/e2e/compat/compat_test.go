//go:build e2e

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/released"
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// A version is one side of the comparison.
type version struct {
	name    string
	tree    string // source directory
	program string // path of this version's dcann binary
}

// TestEachRemovedFeatureHasUpgradeStepInChangelog fails if the previous release offers something that this tree lacks, unless an
// upgrade step names it.
func TestEachRemovedFeatureHasUpgradeStepInChangelog(t *testing.T) {
	before := previousVersion(t)
	after := version{name: "today", tree: e2e.RepoRoot(), program: proc.DcannBinaryPath(t)}
	changelog := e2e.ReadFile(t, "CHANGELOG.md")

	for name, findRemovals := range map[string]func(t *testing.T, before, after version) []item{
		"libraries": removedFromLibraries,
		"commands":  comparing(commands),
		"openapi":   comparing(routes),
		"metrics":   comparing(metricNames),
		"output":    removedFromOutput,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, message := range unannounced(changelog, findRemovals(t, before, after)) {
				t.Error(message)
			}
		})
	}
}

// comparing turns a function that reads one version's surface into a function that compares two versions. The comparison returns
// the items that only the old version has.
func comparing(read func(*testing.T, version) surface) func(t *testing.T, before, after version) []item {
	return func(t *testing.T, before, after version) []item {
		promised := read(t, before)
		if len(promised) == 0 {
			t.Fatalf("found nothing to compare in release %s", before.name)
		}
		return removed(promised, read(t, after))
	}
}

func previousVersion(t *testing.T) version {
	release := released.Latest()
	tree, err := release.SourceDir(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	program, err := release.BinaryPath(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return version{name: release.String(), tree: tree, program: program}
}

func (v version) read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(v.tree, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// productFiles returns the paths of the version's files that end with suffix, excluding tests and tools. It searches the tree
// because files may move between releases.
func (v version) productFiles(t *testing.T, suffix string) []string {
	t.Helper()
	var names []string
	err := filepath.WalkDir(v.tree, func(file string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := strings.TrimPrefix(file, v.tree+"/")
		switch entry.Name() {
		case ".git", "node_modules", "testdata", "scripts", "e2e":
			if entry.IsDir() {
				return filepath.SkipDir
			}
		}
		if strings.HasSuffix(name, suffix) && !strings.HasSuffix(name, "_test.go") {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
