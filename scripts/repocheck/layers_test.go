package repocheck

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// layer is one box in the layer diagram of ARCHITECTURE.md.
type layer struct {
	name  string
	depth int // 0 for the top layer
}

// The type layers maps each path in the diagram of ARCHITECTURE.md to its layer.
type layers map[string]layer

func readLayers(t *testing.T) layers {
	t.Helper()
	_, section, _ := strings.Cut(e2e.ReadFile(t, "ARCHITECTURE.md"), "\n## The layers\n")
	_, picture, _ := strings.Cut(section, "```text\n")
	picture, _, _ = strings.Cut(picture, "```")

	all := layers{}
	current := layer{depth: -1}
	for line := range strings.Lines(picture) {
		cells := strings.Split(line, "|")
		if len(cells) < 3 {
			continue
		}
		if name := strings.TrimSpace(cells[1]); name != "" {
			current = layer{name, current.depth + 1}
		}
		for path := range strings.FieldsSeq(cells[2]) {
			all[path] = current
		}
	}

	if current.depth < 5 {
		t.Fatalf("ARCHITECTURE.md has %d layers, want its picture of about eight", current.depth+1)
	}
	return all
}

// longestMatch returns the longest key of paths that is the named package or one of its parent directories, or "".
func longestMatch[V any](paths map[string]V, name string) (longest string) {
	for path := range paths {
		if below(name, path) && len(path) > len(longest) {
			longest = path
		}
	}
	return longest
}

func TestImportsFollowLayers(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	picture := readLayers(t)

	unused := maps.Clone(picture)
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		if isHarness(name) || below(name, "internal/testkit") || below(name, "docs") {
			continue
		}
		path := longestMatch(picture, name)
		if path == "" {
			t.Errorf("%s is in no layer: move it below a path of the picture in ARCHITECTURE.md", name)
			continue
		}
		delete(unused, path)

		if !packages[name].described {
			t.Errorf("%s has no package comment that says its job", name)
		}
		own := picture[path]
		for _, imported := range packages[name].imports {
			if other := picture[longestMatch(picture, imported)]; packages[imported] != nil && other.depth < own.depth {
				t.Errorf("%s (%s) imports %s, which is in the higher layer %s", name, own.name, imported, other.name)
			}
			if below(name, "cmd/dcann/internal/cli") && strings.HasSuffix(imported, "cmd") {
				t.Errorf("%s imports %s: what commands share must not know a command", name, imported)
			}
		}
	}

	for path := range unused {
		t.Errorf("the picture in ARCHITECTURE.md has %s, which contains no package", path)
	}
}

// Only packages under cmd may import the flag libraries, so that each subsystem can be tested without a command line.
func TestOnlyCommandsParseFlags(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	parsesFlags := func(name string) bool { return below(name, "github.com/spf13") }
	if packages.chainTo("cmd/dcann", parsesFlags, map[string]bool{}) == nil {
		t.Fatal("the program imports neither cobra nor pflag, so this test would find nothing")
	}

	for name, p := range readPackages(t, e2e.RepoRoot(), func(string) bool { return true }) {
		if i := slices.IndexFunc(p.imports, parsesFlags); i >= 0 && !below(name, "cmd") {
			t.Errorf("%s or its tests import %s: only cmd may, so pass the value in an Env", name, p.imports[i])
		}
	}
}

// The resolver must not import the node packages, even indirectly, because they bring in the database and Raft.
func TestResolverDoesNotImportNodePackages(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	if packages["resolver/server"] == nil {
		t.Fatal("there is no package resolver/server")
	}

	isNode := func(name string) bool { return below(name, "node") }
	for name := range packages {
		if chain := packages.chainTo(name, isNode, map[string]bool{}); chain != nil && below(name, "resolver") {
			t.Errorf("the resolver depends on a node (%s): move what they share to internal/lookup", strings.Join(chain, " -> "))
		}
	}
}

// The variable "optional" lists the directories of the applications, their commands and their client library.
var optional = []string{"apps", "cmd/dcann/internal/apps", "cmd/example-shop", "resolver/company"}

// The core must not import an application, even indirectly, so that a maintainer can read and change the registry on its own.
func TestCoreImportsNoApplication(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	isApplication := func(name string) bool {
		return slices.ContainsFunc(optional, func(dir string) bool { return below(name, dir) })
	}

	for _, name := range slices.Sorted(maps.Keys(packages)) {
		if isHarness(name) || below(name, "internal/testkit") || below(name, "docs") || isApplication(name) ||
			name == "cmd/dcann" || name == "cmd/dcann/internal/root" {
			continue
		}
		if chain := packages.chainTo(name, isApplication, map[string]bool{}); chain != nil {
			t.Errorf("the core depends on an application (%s): move what they share into the core", strings.Join(chain, " -> "))
		}
	}
}

// Each of the gate's internal packages may import only those that come after it in the layer table of apps/gate/DESIGN.md.
func TestGateImportsFollowDocumentedLayers(t *testing.T) {
	t.Parallel()
	const dir = "apps/gate/internal/"
	_, table, _ := strings.Cut(e2e.ReadFile(t, "apps/gate/DESIGN.md"), "\n| layer | packages |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	position := func(name string) int { return strings.Index(table, "`"+strings.TrimPrefix(name, dir)+"`") }

	for name, p := range readImportGraph(t, e2e.RepoRoot()) {
		if !strings.HasPrefix(name, dir) {
			continue
		}
		if position(name) < 0 {
			t.Errorf("the table in apps/gate/DESIGN.md lacks %s", name)
		}
		for _, imported := range p.imports {
			if strings.HasPrefix(imported, dir) && position(imported) < position(name) {
				t.Errorf("%s imports %s, which comes before it in apps/gate/DESIGN.md", name, imported)
			}
		}
	}
}
