package gate_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// layersInDoc returns the position of each file in the list of doc.go. The top line is 0.
func layersInDoc(t *testing.T) map[string]int {
	text, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	layers := map[string]int{}

	for i, line := range regexp.MustCompile(`(?m)^//\t((?:\w+\.go )+)`).FindAllStringSubmatch(string(text), -1) {
		for name := range strings.FieldsSeq(line[1]) {
			layers[name] = i
		}
	}
	return layers
}

// doc.go lists the package's files in layers. A file may use names only from its own layer and those below it, and only
// handlers and backends may use an http.ResponseWriter.
func TestCallsGoDownwards(t *testing.T) {
	layers := layersInDoc(t)
	positions := token.NewFileSet()
	names, _ := filepath.Glob("*.go")

	// Every source file has a layer.
	for _, name := range names {
		if _, listed := layers[name]; !listed && name != "doc.go" && !strings.HasSuffix(name, "_test.go") {
			t.Fatalf("the list in doc.go lacks %s", name)
		}
	}

	// Only the upper layers and the backends write HTTP responses.
	var files []*ast.File
	for name, layer := range layers {
		f, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)

		ast.Inspect(f, func(n ast.Node) bool {
			id, ok := n.(*ast.Ident)
			mayWrite := layer <= layers["call.go"] || layer == layers["backend.go"]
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

	if crossings == 0 {
		t.Error("the type checker resolved no name across files")
	}
}
