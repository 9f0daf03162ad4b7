package gate_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layersInDoc returns the position of each file in the list of a package's doc.go. The top line is 0.
func layersInDoc(t *testing.T, dir string) map[string]int {
	text, err := os.ReadFile(filepath.Join(dir, "doc.go"))
	if err != nil {
		t.Fatal(err)
	}
	layers := map[string]int{}

	for i, line := range regexp.MustCompile(`(?m)^//\t((?:\w+\.go )+)`).FindAllStringSubmatch(string(text), -1) {
		for name := range strings.FieldsSeq(line[1]) {
			layers[filepath.Join(dir, name)] = i
		}
	}
	return layers
}

// packageDirs returns the directory of this package, and those below internal.
func packageDirs() []string { return append(must(filepath.Glob("internal/*")), ".") }

// sourceFiles returns the Go files in a directory, without doc.go and the tests.
func sourceFiles(dir string) []string {
	return slices.DeleteFunc(must(filepath.Glob(filepath.Join(dir, "*.go"))), func(name string) bool {
		return filepath.Base(name) == "doc.go" || strings.HasSuffix(name, "_test.go")
	})
}

// Each doc.go lists its package's files in layers. A file may use names only from its own layer and those below it, and only
// handlers and backends may use an http.ResponseWriter. Package repocheck checks the imports between the packages.
func TestCallsGoDownwards(t *testing.T) {
	crossings := 0
	for _, dir := range packageDirs() {
		crossings += checkLayers(t, dir)
	}

	if crossings == 0 {
		t.Error("the type checker resolved no name across files")
	}
}

// checkLayers checks one package, and returns how often it uses a name from a lower layer.
func checkLayers(t *testing.T, dir string) int {
	layers := layersInDoc(t, dir)
	positions := token.NewFileSet()
	names := sourceFiles(dir)
	if len(names) == 1 { // a single file needs no list
		layers[names[0]] = 0
	}

	// Every source file has a layer.
	for _, name := range names {
		if _, listed := layers[name]; !listed {
			t.Fatalf("the list in doc.go lacks %s", name)
		}
	}

	// Only the upper layers and the backends write HTTP responses.
	backends, hasBackends := layers[filepath.Join("internal", "files", "backend.go")]
	var files []*ast.File
	for name, layer := range layers {
		f, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)

		ast.Inspect(f, func(n ast.Node) bool {
			id, ok := n.(*ast.Ident)
			mayWrite := (dir == "." && layer <= layers["call.go"]) || (hasBackends && layer == backends)
			if ok && id.Name == "ResponseWriter" && !mayWrite {
				t.Errorf("%s: only handlers and backends may use an http.ResponseWriter", positions.Position(id.Pos()))
			}
			return true
		})
	}

	// Imports stay unresolved, which keeps the test fast. The checker still resolves the package's own names.
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	pkg, _ := (&types.Config{Error: func(error) {}}).Check("gate", positions, files, info)

	// No file uses a name from a layer above it.
	crossings := 0
	for id, used := range info.Uses {
		if used.Pkg() != pkg {
			continue
		}
		from := positions.Position(id.Pos())
		to := positions.Position(used.Pos()).Filename
		if layers[to] < layers[from.Filename] {
			t.Errorf("%s uses %s of %s, which is above it in doc.go", from, id.Name, to)
		} else if layers[to] > layers[from.Filename] {
			crossings++
		}
	}
	return crossings
}
