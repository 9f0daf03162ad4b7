package clitest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// directWriters lists the source files and directories that may write files without Session.Write. Each key is a reason, and its
// value is the space-separated paths that are exempt for that reason.
var directWriters = map[string]string{
	"it is the rule": "program/target.go",
	"it streams to a declared target": "apps/holdercmd/vault_get.go commands/benchcmd/fill.go " +
		"cli/lists/run.go cli/lists/spool.go",
	"it edits a file that it has parsed": "commands/keycmd/seal.go apps/companycmd/company.go",
	"it only creates new files":          "commands/keycmd/new.go apps/connectorcmd/init.go apps/gateinitcmd/ apps/orginit/",
	"it only appends to its own file":    "apps/gatecmd/invite_codes.go",
	"the program chooses the names": "apps/companycmd/fetch_once.go " +
		"apps/gatecmd/invite_index.go apps/gatecmd/restore.go commands/benchcmd/store.go " +
		"commands/zonecmd/zone.go",
	"it opens the console": "program/keyring_env.go",
}

// commandLibraries are the packages outside cmd that implement commands, and so also receive paths from the user.
var commandLibraries = []string{
	"apps/demo", "apps/gate/admin", "apps/orgserver", "federation/board", "federation/cosigner", "federation/keeper",
	"internal/keyring", "internal/server", "node/accreditation", "node/provision", "resolver/watch",
}

// directWritersInLibraries is like directWriters, but lists the exceptions in commandLibraries.
var directWritersInLibraries = map[string]string{
	"the program chooses the names": "apps/demo/ apps/gate/admin/backup_origin.go federation/cosigner/checks.go " +
		"internal/server/first_start.go node/accreditation/clerkpage/clerkpage.go node/accreditation/clerkpage/notes.go " +
		"resolver/watch/state.go resolver/watch/recorddiff/store.go",
	"it writes a declared target":        "internal/server/ready_file.go",
	"it fills a cluster's own directory": "node/provision/files.go",
	"it edits a file that it has parsed": "node/provision/voters.go",
}

var writingCall = regexp.MustCompile(`^(os|hostfs|durable|vfsutil|outfile|table|bolt)\.` +
	`(WriteFile|WriteViaTempFile|Replace|ReplaceFile|ReplaceFileOnFS|Create|CreateOutput|OpenFile|Rename|RenameNoReplace|` +
	`ReplaceContent|Remove|RemoveAll|Truncate|CopyFS|Save|NewPendingFile|NewPendingFileFrom)$|^bolt\.Open$`)

// directWrites returns each function that the given source code uses to write, replace or delete a file.
func directWrites(t *testing.T, source string) (found []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for n := range ast.Preorder(file) {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			pkg, _ := selector.X.(*ast.Ident)
			name := pkg.String() + "." + selector.Sel.Name
			if writingCall.MatchString(name) && name != "outfile.Replace" { // outfile.Replace is a constant
				found = append(found, name)
			}
		}
	}
	return found
}

func TestCommandsNeverWriteFilesDirectly(t *testing.T) {
	t.Parallel()
	const planted = `package planted; func run(out string) { write := durable.Replace; os.WriteFile(out, nil, 0o600) }`
	if found := directWrites(t, planted); len(found) != 2 {
		t.Errorf("in a planted command, found only %q", found)
	}

	expectNoDirectWrites(t, "../internal/", ".", directWriters)
	for _, library := range commandLibraries {
		expectNoDirectWrites(t, "../../../", library, directWritersInLibraries)
	}
}

// expectNoDirectWrites checks the source files below dir. Both dir and the exceptions are relative to root.
func expectNoDirectWrites(t *testing.T, root, dir string, exceptions map[string]string) {
	var allowed []string
	for _, files := range exceptions {
		allowed = append(allowed, strings.Fields(files)...)
	}
	err := fs.WalkDir(os.DirFS(root), dir, func(name string, _ fs.DirEntry, err error) error {
		exempt := slices.Contains(allowed, name) || slices.Contains(allowed, path.Dir(name)+"/")
		if err != nil || exempt || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		if found := directWrites(t, textOf(root+name)); found != nil {
			t.Errorf("%s uses %q: declare a program.OutputKind, and call Session.Write", name, found)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// targetsOf returns the kind of each output path of c, keyed by flag name. The key "" stands for the last positional argument.
func targetsOf(c *cobra.Command) map[string]program.OutputKind {
	targets := map[string]program.OutputKind{}
	if kind := c.Annotations[cli.OutputArgAnnotation]; kind != "" {
		targets[""] = program.OutputKind(kind)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if kind := program.OutputKindOf(f); kind != "" {
			targets[f.Name] = kind
		}
	})
	return targets
}

// Each command with an output path must be in the writers table, so that a new command cannot escape the tests.
func TestEveryCommandThatWritesFileIsTested(t *testing.T) {
	t.Parallel()
	commands := documentedCommands()
	var known []*cobra.Command
	for _, w := range writers {
		c, _, _ := commands[0].Find(strings.Fields(w.line))
		known = append(known, c)
	}

	for _, c := range commands[1:] {
		for flag, kind := range targetsOf(c) {
			sharedCode := kind == program.ReadyFile || kind == program.MetricsFile || flag == "rehearse"
			if !sharedCode && !slices.Contains(known, c) {
				t.Errorf("%s has an output path: add it to writers", c.CommandPath())
			}
		}
	}
}

func TestOutputNeverOverwritesKeyOrRecoverySheet(t *testing.T) {
	t.Parallel()
	p := newPerson(t, "http://127.0.0.1:1")
	p.mustRun("key", "new", "--out", p.file("key.pem"))
	secrets := []string{p.file("key.pem"), p.writeFile("sheet.txt", "dcann-recovery-1\n# The recovery sheet\n")}

	checked := 0
	for _, c := range documentedCommands()[1:] {
		for flag, kind := range targetsOf(c) {
			// Skip these kinds of path, because a command checks them only after it has sent a request.
			if kind == program.DownloadFile || kind == program.ResumableFile || kind == program.BackupFile {
				continue
			}
			line := strings.Fields(c.CommandPath())[1:]
			for c.Args != nil && flag != "" && c.Args(c, line[strings.Count(c.CommandPath(), " "):]) != nil && len(line) < 6 {
				line = append(line, "argument")
			}
			if flag != "" {
				line = append(line, "--"+flag)
			}

			for _, secret := range secrets {
				p.expectExit(program.ExitUsage, "is never written over", append(line, secret)...)
			}
			if kind.CheckSafeToWrite("-") != nil {
				p.expectExit(program.ExitUsage, "cannot go to standard output", append(line, "-")...)
			}
			checked++
		}
	}
	if checked < 40 {
		t.Errorf("only %d output paths are declared", checked)
	}
}
