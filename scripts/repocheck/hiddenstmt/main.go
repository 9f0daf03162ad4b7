// Hiddenstmt is a linter. It reports statements that are hidden in the head of an if, such as the assignment in
//
//	if done = true; err != nil {
//
// A reader who skims misses them. A statement may stand there only if it declares the condition's variables, or assigns
// to something that the condition reads.
//
// Usage: hiddenstmt FILE.go...
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
)

func main() {
	failed := false
	fset := token.NewFileSet()
	for _, path := range os.Args[1:] {
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}

		for _, stmt := range hiddenStatements(file) {
			fmt.Printf("%s: this statement is hidden in a condition: put it on a line of its own\n", fset.Position(stmt.Pos()))
			failed = true
		}
	}

	if failed {
		os.Exit(1)
	}
}

func hiddenStatements(file *ast.File) []ast.Stmt {
	var hidden []ast.Stmt
	for node := range ast.Preorder(file) {
		branch, ok := node.(*ast.IfStmt)
		if ok && branch.Init != nil && !prepares(branch.Init, branch.Cond) {
			hidden = append(hidden, branch.Init)
		}
	}
	return hidden
}

// prepares reports whether stmt belongs to the condition that follows it.
func prepares(stmt ast.Stmt, condition ast.Expr) bool {
	assignment, ok := stmt.(*ast.AssignStmt)
	if !ok {
		return false
	}
	if assignment.Tok == token.DEFINE {
		return true // its variables end with the if
	}

	read := map[string]bool{}
	for node := range ast.Preorder(condition) {
		if expr, ok := node.(ast.Expr); ok {
			read[types.ExprString(expr)] = true
		}
	}

	for _, target := range assignment.Lhs {
		if read[types.ExprString(target)] {
			return true
		}
	}
	return false
}
