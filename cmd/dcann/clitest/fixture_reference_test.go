package clitest

import (
	"flag"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
)

var updateReference = flag.Bool("update-reference", false, "write the generated files anew instead of comparing them")

// documentedCommands returns the commands that have their own help page. Each command comes before its subcommands.
func documentedCommands() (list []*cobra.Command) {
	var add func(c *cobra.Command)
	add = func(c *cobra.Command) {
		list = append(list, c)
		for _, below := range c.Commands() {
			if below.IsAvailableCommand() && below.Name() != "completion" {
				add(below)
			}
		}
	}
	add(root.NewCommand(&program.Session{Stdout: io.Discard, Stderr: io.Discard}))
	return list
}

// checkGenerated compares a generated file with the wanted content. With -update-reference, it writes the file first.
func checkGenerated(t *testing.T, file, want string) {
	t.Helper()
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s is out of date: run go generate ./cmd/...", file)
	}
}

// exampleCall matches a dcann command in a help example, up to the next shell operator, line end or comment.
var exampleCall = regexp.MustCompile(`(?m)(?:^|[ (])dcann ((?:[^ \n|&;)>]| [^ \n|&;)>])+)`)

// checkCalls checks that every dcann command in the shell examples of a help text uses only subcommands and flags that exist.
func checkCalls(t *testing.T, root *cobra.Command, where, lines string) {
	t.Helper()
	continued := regexp.MustCompile(` \\\n +`)
	for _, call := range exampleCall.FindAllStringSubmatch(continued.ReplaceAllString(lines, " "), -1) {
		words := strings.Fields(strings.TrimPrefix(call[1], "help "))
		called, _, err := root.Find(words)
		if err != nil || !called.HasParent() || called.HasSubCommands() && !called.HasAvailableLocalFlags() {
			t.Errorf("%s: the example %q names no command", where, call[1])
			continue
		}
		for _, word := range words {
			name, isFlag := strings.CutPrefix(word, "--")
			name, _, _ = strings.Cut(name, "=")
			if isFlag && name != "help" && called.Flag(name) == nil {
				t.Errorf("%s: the example %q has --%s, which %s does not take", where, call[1], name, called.CommandPath())
			}
		}
	}
}
