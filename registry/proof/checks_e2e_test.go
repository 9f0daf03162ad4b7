//go:build e2e

package proof

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file tests that the test vectors cover the verifier: for each check, some forged vector must be accepted when that check
// is disabled. A check is a condition that leads to an error, or one operand of "||" in such a condition. The test compiles the
// package once, with each check wrapped in a call of checkFails.

const (
	instrumentedVariable = "PROOF_INSTRUMENTED"
	exemptionsFile       = "testdata/checks_without_vector.txt"
)

var (
	verifierFiles = []string{"bundle.go", "checkpoint.go", "move.go", "policy.go", "record.go", "seal.go", "strand.go",
		"subject.go", "verify.go", "zone.go"}

	// excludedFunctions are the functions in verifierFiles that play no part in verifying a bundle.
	excludedFunctions = []string{"Extends", "Prefix", "Open", "everOf", "formerLog", "completeFormerLogs", "successor"}

	errorExpression = regexp.MustCompile(`^(err$|unsigned$|reasonError\{|(wrong|missing|rewritten|checkErased|\w+\.Errorf|cmp\.Or)\()`)

	disabledCheck string
	failedChecks  []string
)

//lint:ignore U1000 only the instrumented copy of the package calls it
func checkFails(name string, condition bool) bool {
	if condition {
		failedChecks = append(failedChecks, name)
	}
	return condition && name != disabledCheck
}

func TestEveryVerifierCheckIsCoveredByTestVector(t *testing.T) {
	if os.Getenv(instrumentedVariable) != "" {
		printEnforcedChecks(t)
		return
	}

	overlay, checks := instrumentVerifier(t)
	child := exec.CommandContext(t.Context(), "go", "test", "-tags=e2e", "-vet=off", "-overlay="+overlay, "-run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), instrumentedVariable+"=1")
	enforced, err := child.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, enforced)
	}
	exempt, err := os.ReadFile(exemptionsFile)
	check(t, err)

	for _, name := range checks {
		line := []byte("\n" + name + "\n")
		if hasVector := bytes.Contains(enforced, line); hasVector == bytes.Contains(exempt, line) {
			t.Errorf("want either a vector (found: %t) or a line in %s for %s", hasVector, exemptionsFile, name)
		}
	}
	t.Logf("%d checks", len(checks))
}

// printEnforcedChecks finds the checks that fail for each forged vector, and disables them one at a time. It prints a check's
// name if the vector is accepted without that check.
func printEnforcedChecks(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(bundlesDir, "invalid_*"))
	check(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		check(t, err)
		disabledCheck = ""
		verify := loadCase(t, text)

		failedChecks = nil
		if accepts(verify) {
			t.Fatalf("%s is accepted with all checks", file)
		}
		for _, name := range slices.Clone(failedChecks) {
			disabledCheck = name
			if accepts(verify) {
				fmt.Printf("\n%s\n", name)
			}
		}
	}
}

func accepts(verify func() error) bool {
	defer func() { _ = recover() }() // a panic counts as a rejection
	return verify() == nil
}

// instrumentVerifier returns the overlay file for "go test -overlay", and the names of all checks.
func instrumentVerifier(t *testing.T) (overlay string, checks []string) {
	dir := t.TempDir()
	replaced := map[string]string{}
	in := instrumenter{names: map[string]bool{}}
	for _, name := range verifierFiles {
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, name, nil, 0)
		check(t, err)
		in.file = name
		ast.Inspect(file, in.visit)

		var text bytes.Buffer
		check(t, format.Node(&text, positions, file))
		replaced[name] = filepath.Join(dir, name)
		check(t, os.WriteFile(replaced[name], text.Bytes(), 0o600))
	}

	text, err := json.Marshal(map[string]any{"Replace": replaced})
	check(t, err)
	overlay = filepath.Join(dir, "overlay.json")
	check(t, os.WriteFile(overlay, text, 0o600))
	return overlay, slices.Sorted(maps.Keys(in.names))
}

type instrumenter struct {
	names map[string]bool

	file, function string
	lastCall       string // the most recent call that assigned err
}

func (in *instrumenter) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.FuncDecl:
		in.function = n.Name.Name
		return !slices.Contains(excludedFunctions, in.function)
	case *ast.FuncLit: // a closure has its own err
		return false
	case *ast.AssignStmt:
		call, isCall := n.Rhs[0].(*ast.CallExpr)
		if isCall && types.ExprString(n.Lhs[len(n.Lhs)-1]) == "err" {
			in.lastCall = types.ExprString(call.Fun)
		}
	case *ast.IfStmt:
		in.visit(n.Init)
		if endsInError(n.Body.List) {
			n.Cond = in.wrap(n.Cond)
		}
	case *ast.CaseClause:
		if endsInError(n.Body) {
			for i, condition := range n.List {
				n.List[i] = in.wrap(condition)
			}
		}
	}
	return true
}

func endsInError(body []ast.Stmt) bool {
	if len(body) == 0 {
		return false
	}
	switch last := body[len(body)-1].(type) {
	case *ast.ReturnStmt:
		return len(last.Results) > 0 && errorExpression.MatchString(types.ExprString(last.Results[len(last.Results)-1]))
	case *ast.AssignStmt:
		value := types.ExprString(last.Rhs[0])
		return strings.HasPrefix(value, "wrong(") || strings.HasPrefix(value, "registry.Errorf(")
	case *ast.BranchStmt: // a "continue" that skips an invalid cosignature
		return last.Tok == token.CONTINUE
	}
	return false
}

func (in *instrumenter) wrap(condition ast.Expr) ast.Expr {
	if or, ok := condition.(*ast.BinaryExpr); ok && or.Op == token.LOR {
		return &ast.BinaryExpr{X: in.wrap(or.X), Op: token.LOR, Y: in.wrap(or.Y)}
	}

	text := types.ExprString(condition)
	if text == "err != nil" {
		text = "error of " + in.lastCall
	}
	name := fmt.Sprintf("%s %s: %s", in.file, in.function, text)
	for in.names[name] {
		name += ", again"
	}
	in.names[name] = true

	label := &ast.BasicLit{Kind: token.STRING, Value: strconv.Quote(name)}
	return &ast.CallExpr{Fun: ast.NewIdent("checkFails"), Args: []ast.Expr{label, condition}}
}
