//go:build e2e

package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"github.com/dcann/dcann/internal/testkit/proc"
)

var withoutReceiver = strings.NewReplacer("(*", "", ")", "")

// removedFromGo returns the incompatible changes that apidiff finds in these packages.
func removedFromGo(t *testing.T, before, after version, packages []string) []item {
	was := loadPackages(t, before, packages)
	is := loadPackages(t, after, packages)

	var removals []item
	for _, name := range packages {
		for _, change := range apidiff.Changes(was[name], is[name]).Changes {
			if change.Compatible {
				continue
			}
			// An apidiff message looks like "Strand.Endpoint: removed" or "(*Client).Get, method set of *Pool: changed from A to
			// B".
			subject, what, _ := strings.Cut(strings.ReplaceAll(change.Message, module+"/", ""), ": ")
			subject, _, _ = strings.Cut(subject, ",")
			removals = append(removals, dottedItem(name, withoutReceiver.Replace(subject), what))
		}
	}
	return removals
}

// loadPackages returns a version's packages, by their paths within the module.
func loadPackages(t *testing.T, v version, names []string) map[string]*types.Package {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}")
	list.Dir = v.tree
	for _, name := range names {
		list.Args = append(list.Args, "./"+name)
	}

	compiled := map[string]string{}
	for line := range strings.Lines(proc.Output(t, list)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}

	loader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	packages := map[string]*types.Package{}
	for _, name := range names {
		loaded, err := loader.Import(module + "/" + name)
		if err != nil {
			t.Fatalf("load %s of %s: %v", name, v.name, err)
		}
		packages[name] = loaded
	}
	return packages
}
