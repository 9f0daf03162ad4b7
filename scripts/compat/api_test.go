//go:build e2e

package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

const module = "github.com/dcann/dcann"

// TestGoAPI fails on each incompatible change that apidiff finds between a release and this tree, and on the
// changes of members that apidiff does not look at.
func TestGoAPI(t *testing.T) {
	releases := needReleases(t)
	now := importable(t, root)
	moved := movedTypes(now)
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) {
			var broken []string
			for name, before := range importable(t, tree(t, release)) {
				if now[name] == nil {
					broken = append(broken, name+": package removed")
					continue
				}
				for _, change := range apidiff.Changes(before, now[name]).Changes {
					message := short(change.Message)
					if !change.Compatible && !moved.explains(name, message) {
						broken = append(broken, name+"."+message)
					}
				}
				broken = append(broken, moved.changedMembers(before, now[name])...)
			}
			judge(t, release, "go", broken)
		})
	}
}

// short removes the module's path from the names in text.
func short(text string) string { return strings.ReplaceAll(text, module+"/", "") }

// importable returns the packages of the tree at dir that third parties can import, by their path below its root.
func importable(t *testing.T, dir string) map[string]*types.Package {
	t.Helper()
	var paths []string
	const libraries = `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`
	for path := range strings.FieldsSeq(goCommand(t, dir, "list", "-f", libraries, "./...")) {
		parts := strings.Split(short(path), "/")
		if parts[0] != "scripts" && !slices.Contains(parts, "internal") {
			paths = append(paths, path)
		}
	}
	if len(paths) < 10 {
		t.Fatalf("%s has only the packages %q", dir, paths)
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
		packages[short(path)] = loaded
	}
	return packages
}
