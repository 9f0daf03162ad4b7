//go:build e2e

package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"github.com/dcann/dcann/internal/e2e/released"
)

const module = "github.com/dcann/dcann"

var valueMethod = regexp.MustCompile(`^([\w/]+)\.(\w+)\.(\w+: func)`)

// TestGoAPI fails if an exported name of any release is gone or has another type. It also runs apidiff against the last
// release, which finds incompatibilities that the golden lists cannot express.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	if updateGoldenIfAsked(t, "go", func(r released.Release) facts { return exportedAPI(publicPackages(t, releaseTree(t, r))) }) {
		return
	}

	packages := publicPackages(t, repoRoot)
	moved := findAliases(packages)
	current := moved.resolveAll(exportedAPI(packages))
	for fact := range maps.Clone(current) { // a pointer has the methods of its value
		current[valueMethod.ReplaceAllString(fact, "$1.(*$2).$3")] = true
	}

	for _, release := range released.All() {
		reportUnlessExcepted(t, release, "go", moved.resolveAll(addedIn(t, release, "go")).missingFrom(current))
	}

	var broken []string
	for name, before := range publicPackages(t, releaseTree(t, released.Last())) {
		if packages[name] == nil {
			continue // the lists have reported that
		}
		for _, change := range apidiff.Changes(before, packages[name]).Changes {
			if message := trimModule(change.Message); !change.Compatible && !moved.explains(name, message) {
				broken = append(broken, name+"."+message)
			}
		}
	}
	reportUnlessExcepted(t, released.Last(), "go", broken)
}

// trimModule removes the module's path from the names in text.
func trimModule(text string) string { return strings.ReplaceAll(text, module+"/", "") }

// publicPackages returns the packages of the tree at dir that third parties can import, by their path below its root.
func publicPackages(t *testing.T, dir string) map[string]*types.Package {
	t.Helper()
	var paths []string
	const libraries = `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`
	for path := range strings.FieldsSeq(goCommand(t, dir, "list", "-f", libraries, "./...")) {
		parts := strings.Split(trimModule(path), "/")
		if parts[0] != "scripts" && !slices.Contains(parts, "internal") {
			paths = append(paths, path)
		}
	}

	if len(paths) < 10 {
		t.Fatalf("%s has only the packages %q: expected at least 10", dir, paths)
	}

	compiled := map[string]string{}
	args := append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)
	for line := range strings.Lines(goCommand(t, dir, args...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}

	loader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	packages := map[string]*types.Package{}
	for _, path := range paths {
		loaded, err := loader.Import(path)
		if err != nil {
			t.Fatalf("load %s of %s: %v", path, dir, err)
		}
		packages[trimModule(path)] = loaded
	}
	return packages
}
