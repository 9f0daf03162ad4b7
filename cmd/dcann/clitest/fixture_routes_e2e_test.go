//go:build e2e && linux

package clitest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	routePattern  = regexp.MustCompile(`^(?:[A-Z]+ )?(/[\w./:*{}$-]*)$`)
	describedPath = regexp.MustCompile(`(?m)^  (/\S*):$`)
)

// findRoutes returns the paths in all OpenAPI files, and every string in the source that looks like a route pattern. New routes
// are thus found automatically. A false positive does no harm, because it only tests an unknown path.
func findRoutes(t *testing.T) (routes []string) {
	t.Helper()
	notProduct := []string{".git", "node_modules", "testdata", "testkit", "gatetest", "storagetest", "scripts"}
	var files []*ast.File
	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		switch name := entry.Name(); {
		case entry.IsDir() && slices.Contains(notProduct, name):
			return fs.SkipDir
		case name == "openapi.yaml":
			text, err := os.ReadFile(path)
			for _, match := range describedPath.FindAllSubmatch(text, -1) {
				routes = append(routes, string(match[1]))
			}
			return err
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			files = append(files, file)
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	constants := constantsOf(files)
	for _, file := range files {
		for node := range ast.Preorder(file) {
			if match := routePattern.FindStringSubmatch(constants.evaluate(file.Name.Name, node)); match != nil {
				routes = append(routes, match[1])
			}
		}
	}

	slices.Sort(routes)
	return slices.Compact(routes)
}

// sourceConstants maps "package.Name" to the expression that defines that constant.
type sourceConstants map[string]ast.Expr

func constantsOf(files []*ast.File) sourceConstants {
	constants := sourceConstants{}
	for _, file := range files {
		for _, declaration := range file.Decls {
			group, ok := declaration.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST {
				continue
			}

			for _, spec := range group.Specs {
				line := spec.(*ast.ValueSpec)
				for i, value := range line.Values {
					constants[file.Name.Name+"."+line.Names[i].Name] = value
				}
			}
		}
	}
	return constants
}

// evaluate returns the value of a string expression in package pkg. A variable, such as a base path, evaluates to "".
func (c sourceConstants) evaluate(pkg string, node ast.Node) string {
	switch e := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // a numeric literal yields ""
		return text
	case *ast.Ident:
		return c.evaluate(pkg, c[pkg+"."+e.Name])
	case *ast.SelectorExpr:
		if other, ok := e.X.(*ast.Ident); ok && other.Name != pkg {
			return c.evaluate(other.Name, e.Sel)
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return c.evaluate(pkg, e.X) + c.evaluate(pkg, e.Y)
		}
	}
	return ""
}
