package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

const walletTags = "apps/holder/advice"

var (
	// tagPackages are the packages that define error tags. Each tag has a hint for the user.
	tagPackages = []string{"internal/errtag", walletTags}

	// taggingLibraries are the libraries that attach those tags to their errors.
	taggingLibraries = []string{"apps/holder", "registry/walletdir", "registry/wallet", "registry/vault"}
)

// inspectSource visits each AST node in the non-test Go files under the given directories. All paths are relative to the
// repository root.
func inspectSource(t *testing.T, dirs []string, visit func(file string, n ast.Node)) {
	t.Helper()
	for _, dir := range dirs {
		err := filepath.WalkDir(filepath.Join(e2e.RepoRoot(), dir), func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == "node_modules" {
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := filepath.Rel(e2e.RepoRoot(), path)
			if err != nil {
				return err
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			if err != nil {
				return err
			}

			for n := range ast.Preorder(parsed) {
				visit(filepath.ToSlash(file), n)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Messages in the libraries must not mention dcann's commands or flags, because other programs use the libraries too. Such advice
// belongs in an error tag's hint.
func TestLibraryMessagesDoNotMentionCLICommandsOrFlags(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`\bdcann [a-z]|--[a-z]`)
	inspectSource(t, taggingLibraries, func(file string, n ast.Node) {
		if text, ok := n.(*ast.BasicLit); ok && !below(file, walletTags) && command.MatchString(text.Value) {
			t.Errorf("%s: %s: mark the error with a tag that has this hint", file, text.Value)
		}
	})
}

// Each error tag's hint is a format string. It must match the arguments of every call that uses the tag.
func TestEachErrorHintUsesAllItsArguments(t *testing.T) {
	t.Parallel()
	hints := readHints(t)
	unused := maps.Clone(hints)

	inspectSource(t, append(taggingLibraries, "cmd"), func(file string, n ast.Node) {
		tag, subjects := parseTagCall(n)
		hint, isTag := hints[tag]
		if !isTag {
			return
		}

		delete(unused, tag)
		if text := fmt.Sprintf(hint, subjects...); text == "" || strings.Contains(text, "%!") {
			t.Errorf("%s: the hint of %s is %q: expected a text that uses all %d arguments", file, tag, text, len(subjects))
		}
	})

	if len(unused) > 0 {
		t.Errorf("nothing uses the tags %v: delete them", slices.Sorted(maps.Keys(unused)))
	}
}

// readHints returns each error tag's hint, keyed by the tag's qualified name. It reads only a hint's string literals, not named
// constants.
func readHints(t *testing.T) map[string]string {
	t.Helper()
	hints := map[string]string{}
	inspectSource(t, tagPackages, func(file string, n ast.Node) {
		spec, _ := n.(*ast.ValueSpec)
		if spec == nil || len(spec.Values) != 1 {
			return
		}
		call, _ := spec.Values[0].(*ast.CallExpr)
		if call == nil {
			return
		}

		var hint strings.Builder
		for part := range ast.Preorder(call) {
			if literal, ok := part.(*ast.BasicLit); ok {
				text, _ := strconv.Unquote(literal.Value)
				hint.WriteString(text)
			}
		}
		hints[filepath.Base(filepath.Dir(file))+"."+spec.Names[0].Name] = hint.String()
	})

	if len(hints) < 50 {
		t.Fatalf("found %d tags in %v: expected at least 50", len(hints), tagPackages)
	}
	return hints
}

// parseTagCall parses a call of the form PACKAGE.NAME.Wrap(err, …). It returns "PACKAGE.NAME", and a placeholder for each
// argument after the first.
func parseTagCall(n ast.Node) (tag string, subjects []any) {
	call, _ := n.(*ast.CallExpr)
	if call == nil || len(call.Args) == 0 {
		return "", nil
	}
	method, _ := call.Fun.(*ast.SelectorExpr)
	if method == nil || method.Sel.Name != "Wrap" {
		return "", nil
	}
	variable, _ := method.X.(*ast.SelectorExpr)
	if variable == nil {
		return "", nil
	}

	for range call.Args[1:] {
		subjects = append(subjects, "subject")
	}
	return fmt.Sprint(variable.X) + "." + variable.Sel.Name, subjects
}
