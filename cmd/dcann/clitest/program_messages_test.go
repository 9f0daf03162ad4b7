package clitest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// commandMention matches the program's name, and captures the lower-case words after it.
var commandMention = regexp.MustCompile(`(?:^|[^\w./-])dcann((?:[ \n][a-z][a-z-]*)+)`)

// ordinaryWords are not subcommands, but may follow "dcann" or a command group in a message. An example is "does" in "dcann gate
// does this".
var ordinaryWords = strings.Fields(`and archive as changes cosigns does expects is knows makes may must needs or registry runs
	serves signs started tells test tests that writes wrote`)

// Every command that an error, hint, help text or other string mentions must exist.
func TestMessagesMentionOnlyExistingCommands(t *testing.T) {
	t.Parallel()
	root := documentedCommands()[0]
	mentions := 0

	for position, text := range productStrings(t) {
		for _, match := range commandMention.FindAllStringSubmatch(text, -1) {
			mentions++
			words := strings.Fields(match[1])
			if words[0] == "help" {
				words = words[1:]
			}

			found, rest, err := root.Find(words)
			switch {
			case err != nil:
				t.Errorf("%s: dcann%s: %v", position, match[1], err)
			case found.HasAvailableSubCommands() && len(rest) > 0 && !slices.Contains(ordinaryWords, rest[0]):
				t.Errorf("%s: %s has no command %q: correct the string, or add the word to ordinaryWords", position, found.CommandPath(), rest[0])
			}
		}
	}

	if mentions < 500 {
		t.Errorf("found %d mentions of commands: expected at least 500", mentions)
	}
}

// productStrings returns the strings that contain "dcann" in the non-test Go source, keyed by position.
func productStrings(t *testing.T) map[token.Position]string {
	t.Helper()
	texts := map[token.Position]string{}
	files := token.NewFileSet()

	visit := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == "testdata"):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			// A concatenation is visited before its first operand, which has the same position and must not overwrite it.
			text, position := joinedLiterals(node), files.Position(node.Pos())
			if strings.Contains(text, "dcann") && texts[position] == "" {
				texts[position] = text
			}
		}
		return nil
	}

	for _, dir := range []string{"apps", "cmd", "federation", "internal", "node", "registry", "resolver"} {
		if err := filepath.WalkDir(filepath.Join("../../..", dir), visit); err != nil {
			t.Fatal(err)
		}
	}
	return texts
}

// joinedLiterals returns the value of a string literal, or of a concatenation. Any other node or operand becomes "…".
func joinedLiterals(node ast.Node) string {
	if sum, ok := node.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		return joinedLiterals(sum.X) + joinedLiterals(sum.Y)
	}
	if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		text, _ := strconv.Unquote(literal.Value) // the parser has already validated the literal
		return text
	}
	return "…"
}
