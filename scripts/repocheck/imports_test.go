// Package repocheck checks repository-wide rules that no single package can check. It checks package names and the imports
// between packages. It also checks that the documentation matches the code, and that CI runs every test. It only reads files.
package repocheck

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

const module = "github.com/dcann/dcann/"

// The variable "light" lists the packages that third parties import. None of them may depend on a module in the "heavy" list.
var (
	light = []string{"registry/client", "registry/proof", "registry/wallet", "resolver", "resolver/company", "apps/gate"}
	heavy = []string{
		"github.com/hashicorp/raft", "github.com/cockroachdb/pebble", "go.etcd.io/bbolt", "github.com/labstack/echo",
		"github.com/theupdateframework/",
	}
)

var badNames = []string{"util", "utils", "common", "helper", "helpers", "types", "manager", "managers", "misc"}

// importGraph maps a path relative to the module root to the package there.
type importGraph map[string]*pkg

// pkg holds the facts that were parsed from a package's files.
type pkg struct {
	imports   []string // relative paths for this module's packages, full import paths for others
	described bool     // one of the package's files has a package comment
}

// No package may have a vague name such as "util", and the packages that third parties import must not pull in heavy modules.
func TestPackagesAvoidVagueNamesAndHeavyImports(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	if len(packages) < 10 {
		t.Fatalf("found %d packages, want at least 10", len(packages))
	}

	for _, name := range slices.Sorted(maps.Keys(packages)) {
		for part := range strings.SplitSeq(name, "/") {
			if slices.Contains(badNames, part) {
				t.Errorf("%s: the name %q does not say what is in the package", name, part)
			}
		}
	}

	for _, name := range light {
		packages.checkLight(t, name, name, map[string]bool{})
	}
}

// chainTo returns an import chain that starts at the named package, and ends at a package for which the callback returns true. It
// returns nil if there is no such chain.
func (h importGraph) chainTo(name string, wanted func(string) bool, seen map[string]bool) []string {
	if wanted(name) {
		return []string{name}
	}
	if h[name] == nil || seen[name] {
		return nil
	}

	seen[name] = true
	for _, imported := range h[name].imports {
		if chain := h.chainTo(imported, wanted, seen); chain != nil {
			return append([]string{name}, chain...)
		}
	}
	return nil
}

// The function "below" reports whether the named package is dir or is nested under it.
func below(name, dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }

func isHarness(name string) bool { return below(name, "scripts") }

// TestProductDoesNotImportTestCode checks that product code does not import the test kit, and that neither product code nor its
// tests import anything under scripts/.
func TestProductDoesNotImportTestCode(t *testing.T) {
	t.Parallel()
	const kit = "internal/testkit"
	isKit := func(name string) bool {
		return below(name, kit) || strings.HasSuffix(name, "/gatetest") || strings.HasSuffix(name, "/storagetest")
	}

	for name, p := range readPackages(t, e2e.RepoRoot(), func(string) bool { return true }) {
		for _, imported := range p.imports {
			if isHarness(imported) && !isHarness(name) {
				t.Errorf("%s or its tests import %s: move what they share to %s", name, imported, kit)
			}
		}
	}

	for name, p := range readImportGraph(t, e2e.RepoRoot()) {
		for _, imported := range p.imports {
			if isKit(imported) && !isKit(name) && !isHarness(name) {
				t.Errorf("%s imports %s: only tests and scripts/ may use the test kit", name, imported)
			}
		}
	}
}

// checkLight fails if the named package imports a heavy module, directly or indirectly.
func (h importGraph) checkLight(t *testing.T, root, name string, seen map[string]bool) {
	t.Helper()
	if h[name] == nil || seen[name] {
		return
	}

	seen[name] = true
	for _, imported := range h[name].imports {
		for _, prefix := range heavy {
			if strings.HasPrefix(imported, prefix) {
				t.Errorf("%s gets %s by way of %s: third parties import it without storage, Raft, web server or TUF", root, imported, name)
			}
		}
		h.checkLight(t, root, imported, seen)
	}
}

// readImportGraph reads all packages below root, without their tests.
func readImportGraph(t *testing.T, root string) importGraph {
	t.Helper()
	return readPackages(t, root, func(file string) bool { return !strings.HasSuffix(file, "_test.go") })
}

// readPackages parses the Go files under root. The callback selects the files to parse. readPackages does not run "go list",
// because Go's test cache would then miss changes to those files. The cache tracks the files that a test opens, but not those
// that a child process opens.
func readPackages(t *testing.T, root string, wanted func(file string) bool) importGraph {
	t.Helper()
	h := importGraph{}
	err := filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := entry.Name(); entry.IsDir() {
			if file != root && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") || name == "testdata" || name == "node_modules") {
				return filepath.SkipDir
			}
			return nil
		} else if !strings.HasSuffix(name, ".go") || !wanted(name) {
			return nil
		}

		dir, err := filepath.Rel(root, filepath.Dir(file))
		if err != nil {
			return err
		}
		name := filepath.ToSlash(dir)
		if h[name] == nil {
			h[name] = &pkg{}
		}
		return h[name].add(file)
	})

	if err != nil {
		t.Fatal(err)
	}
	return h
}

// The method add parses one file, and adds its imports to the package.
func (p *pkg) add(file string) error {
	src, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, src, parser.ImportsOnly|parser.ParseComments)
	if err != nil {
		return err
	}

	if parsed.Doc != nil {
		p.described = true
	}
	for _, spec := range parsed.Imports {
		imported, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return err
		}
		p.imports = append(p.imports, strings.TrimPrefix(imported, module))
	}
	return nil
}
