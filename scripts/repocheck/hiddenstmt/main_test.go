package main

import (
	"go/parser"
	"go/token"
	"testing"
)

// The init statement of an if counts as hidden unless it declares a variable or assigns something that the condition reads.
// The table has the number of hidden statements in each snippet.
func TestHiddenStatements(t *testing.T) {
	tests := map[string]int{
		"if ok {}":                           0,
		"if err := f(); err != nil {}":       0,
		"if n, err = f(); err != nil {}":     0,
		"if s.n += 1; s.n > 2 {}":            0,
		"if done = true; err != nil {}":      1,
		"if s.a = 1; s.b > 2 {}":             1,
		"if n++; n > 2 {}":                   1,
		"if ok {} else if f(); ok {}":        1,
		"go func() { if c <- 1; ok {} }()":   1,
		"if f(); ok { if a = 1; b > 0 {} } ": 2,
	}
	for statement, want := range tests {
		file, err := parser.ParseFile(token.NewFileSet(), "p.go", "package p; func _() {"+statement+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(hiddenStatements(file)); got != want {
			t.Errorf("%s: found %d hidden statements, want %d", statement, got, want)
		}
	}
}
