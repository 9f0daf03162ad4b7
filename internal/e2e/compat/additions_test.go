//go:build e2e

package compat

import (
	"go/types"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

// TestGoAPIGrowsOnlyOnPurpose fails for a new public package, and for a new exported name in a package that is not meant
// for import, unless additions.txt gives the reason.
func TestGoAPIGrowsOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	if *releaseToStore != "" {
		return
	}

	lastTree := releaseTree(t, released.Last())
	before := publicPackages(t, lastTree)
	now := publicPackages(t, repoRoot)

	var added []string
	for path := range now {
		if before[path] == nil {
			added = append(added, path)
		}
	}

	// The last release decides too, so that a package cannot escape by changing its comment.
	details := append(implementationDetails(t, lastTree), implementationDetails(t, repoRoot)...)
	for _, path := range details {
		if before[path] == nil || now[path] == nil {
			continue // a new package is reported as a whole, and TestGoAPI reports a lost one
		}
		known := exportedNames(path, before[path])
		for name := range exportedNames(path, now[path]) {
			if !known[name] {
				added = append(added, name)
			}
		}
	}
	slices.Sort(added)
	added = slices.Compact(added)

	for _, subject := range readAdditions(t) {
		covers := func(name string) bool { return name == subject || strings.HasPrefix(name, subject+".") }
		if !slices.Contains(added, subject) {
			t.Errorf("additions.txt: %s is not new since %s: remove its line", subject, released.Last())
		}
		added = slices.DeleteFunc(added, covers)
	}

	if len(added) > 0 {
		t.Errorf("each later release would have to keep these names. Make them unexported or internal, "+
			"or give the reason in additions.txt:\n%s", strings.Join(added, "\n"))
	}
}

// implementationDetails returns the packages of the tree at dir whose comment says that they are not meant for import.
func implementationDetails(t *testing.T, dir string) (paths []string) {
	t.Helper()
	const sources = `{{$p := .ImportPath}}{{$dir := .Dir}}{{range .GoFiles}}{{$p}} {{$dir}}/{{.}}` + "\n{{end}}"
	for line := range strings.Lines(goCommand(t, dir, "list", "-f", sources, "./...")) {
		path, file, found := strings.Cut(strings.TrimSpace(line), " ")
		if !found {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "// This package is an implementation detail of dcann") {
			paths = append(paths, trimModule(path))
		}
	}

	if len(paths) < 20 {
		t.Fatalf("%s has only the implementation details %q: expected at least 20", dir, paths)
	}
	return paths
}

// exportedNames returns a package's exported names, fields and methods, as PATH.Name and PATH.Type.Member.
func exportedNames(path string, p *types.Package) map[string]bool {
	withoutPointer := strings.NewReplacer("(*", "", ")", "")
	names := map[string]bool{}
	for fact := range exportedAPI(map[string]*types.Package{path: p}) {
		subject, _, _ := strings.Cut(fact, ": ")
		names[withoutPointer.Replace(subject)] = true
	}
	return names
}

// readAdditions returns the subjects of additions.txt.
func readAdditions(t *testing.T) (subjects []string) {
	t.Helper()
	text, err := os.ReadFile("additions.txt")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) == 1 {
			t.Errorf("additions.txt: %s has no reason: say why it cannot be internal", words[0])
		}
		subjects = append(subjects, words[0])
	}
	return subjects
}
