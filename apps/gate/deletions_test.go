package gate_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// deletionsOnRequest lists the functions that may delete files without the check in files.Deleter. Each value describes the
// request that the function serves. Background jobs must not call any of these functions.
var deletionsOnRequest = map[string]string{
	"admin.go RemoveFile":           "the provider removes a file",
	"admin.go RemoveFolder":         "the provider removes a place",
	"customers_erase.go BeginErase": "the provider erases a customer",
	"customers_erase.go Erase":      "the provider erases a customer",
	"customers_erase.go runErase":   "the provider erases a customer",
	"data.go ownData":               "a holder deletes a file",
	"handlers.go deleteFolder":      "a holder deletes a place",

	"internal/erase/eraser.go DeleteOrphansOfErasedCustomers": "the provider erases a customer",
	"internal/erase/eraser.go Erase":                          "the provider erases a customer",
	"internal/erase/eraser.go EraseNonCustomer":               "the provider erases a customer",
	"internal/erase/eraser.go CheckDeletionAllowed":           "the provider erases a customer",
	"internal/files/backend_blob.go Write":                    "a holder deletes a file",
	"internal/files/backend_blob.go put":                      "a refused upload drops its own blob",
	"internal/files/backend_upstream.go ClearFolder":          "a holder or the provider removes a place",
	"internal/files/backend_upstream.go Write":                "a holder deletes a file",
	"internal/files/backend_upstream.go add":                  "a refused upload drops its own file",
	"internal/files/backend_upstream.go delete":               "a holder or the provider deletes a file",
	"internal/files/backend_upstream.go remove":               "the provider removes a file",
	"internal/files/files.go RemoveFilePermanently":           "the provider removes a file",
	"internal/folders/admin.go RemoveByPath":                  "the provider removes a place",
	"internal/folders/folders.go Delete":                      "a holder deletes a place",
	"internal/folders/folders.go remove":                      "a holder or the provider removes a place",
}

// A gate that runs on a copy of the store must not delete the original gate's files. files.Deleter enforces that rule, by
// checking that this gate may delete. Every call that can delete a file must therefore go through files.Deleter, unless the call
// serves an explicit request.
func TestBackgroundJobsDeleteFilesOnlyThroughDeleter(t *testing.T) {
	unseen := maps.Clone(deletionsOnRequest)
	for _, dir := range packageDirs() {
		for _, name := range sourceFiles(dir) {
			file := filepath.ToSlash(name)
			if file == "internal/files/deleter.go" {
				continue
			}

			for _, function := range deletingFunctions(name) {
				caller := file + " " + function
				delete(unseen, caller)
				if deletionsOnRequest[caller] == "" {
					t.Errorf("%s can delete a file: use files.Deleter in a job, or list a request in deletionsOnRequest", caller)
				}
			}
		}
	}

	for caller := range unseen {
		t.Errorf("%s is in deletionsOnRequest, but deletes no file", caller)
	}
}

// deletingFunctions returns the functions in a source file that contain a call which can delete a file.
func deletingFunctions(file string) (names []string) {
	for _, decl := range must(parser.ParseFile(token.NewFileSet(), file, nil, 0)).Decls {
		function, ok := decl.(*ast.FuncDecl)
		if ok && slices.ContainsFunc(slices.Collect(ast.Preorder(function)), isDeletion) {
			names = append(names, function.Name.Name)
		}
	}
	return names
}

// isDeletion reports whether n is a call that can delete a file. It looks only at the method's name and arguments, so it needs no
// type checker.
func isDeletion(n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}

	switch method.Sel.Name {
	case "ClearFolder", "ForOperatorRequest", "RemoveByPath", "RemoveFile", "RemoveFilePermanently", "RemoveFolder":
		return true
	case "BeginErase", "DeleteOrphansOfErasedCustomers", "Erase", "EraseNonCustomer", "runErase":
		return true
	case "Delete", "delete", "Remove", "remove", "RemoveAll":
		// Exclude deletions of rows and temporary files. Such calls have one argument, or their first argument is a transaction
		// named t.
		return len(call.Args) > 1 && !isName(call.Args[0], "t")
	case "Write": // without a body, files.Backend.Write deletes
		return len(call.Args) == 4 && isName(call.Args[3], "nil")
	}
	return false
}

func isName(e ast.Expr, name string) bool {
	id, ok := e.(*ast.Ident)
	return ok && id.Name == name
}

// packageDirs returns the directory of this package, and those below internal.
func packageDirs() []string { return append(must(filepath.Glob("internal/*")), ".") }

// sourceFiles returns the Go files in a directory, without doc.go and the tests.
func sourceFiles(dir string) []string {
	return slices.DeleteFunc(must(filepath.Glob(filepath.Join(dir, "*.go"))), func(name string) bool {
		return filepath.Base(name) == "doc.go" || strings.HasSuffix(name, "_test.go")
	})
}
