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

// TestGoAPI fails on each incompatible change that apidiff finds between a release and this tree.
func TestGoAPI(t *testing.T) {
	releases := needReleases(t)
	now := importable(t, root)
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) {
			var broken []string
			for name, before := range importable(t, tree(t, release)) {
				if now[name] == nil {
					broken = append(broken, name+": package removed")
					continue
				}
				for _, change := range apidiff.Changes(before, now[name]).Changes {
					if !change.Compatible {
						broken = append(broken, name+"."+strings.ReplaceAll(change.Message, module+"/", ""))
					}
				}
			}
			judge(t, release, "go", broken)
		})
	}
}

// importable returns the packages of the tree at dir that third parties can import, by their path below its root.
func importable(t *testing.T, dir string) map[string]*types.Package {
	t.Helper()
	var paths []string
	for path := range strings.FieldsSeq(goCommand(t, dir, "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")) {
		parts := strings.Split(strings.TrimPrefix(path, module+"/"), "/")
		if parts[0] != "scripts" && !slices.Contains(parts, "internal") {
			paths = append(paths, path)
		}
	}
	if len(paths) < 10 {
		t.Fatalf("%s has only the packages %q", dir, paths)
	}
	compiled := map[string]string{}
	args := append([]string{"list", "-trimpath", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)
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
		packages[strings.TrimPrefix(path, module+"/")] = loaded
	}
	return packages
}
