package clitest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/help"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// helpOf runs a command that must succeed, and returns its stdout.
func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	if code := run(t.Context(), args, strings.NewReader(""), &stdout, &stderr, nil); code != program.ExitOK {
		t.Fatalf("%q: exit code %d: %s", args, code, &stderr)
	}
	return stdout.String()
}

// A command that belongs to no audience appears in the help's last group. Only the four general commands may end up there.
func TestEveryCommandBelongsToHelpGroup(t *testing.T) {
	t.Parallel()
	groups := help.CommandGroups(documentedCommands()[0])
	for _, c := range groups[len(groups)-1].Commands {
		if !slices.Contains([]string{"completion", "demo", "help", "version"}, c.Name()) {
			t.Errorf("%s is in no group: add it to cli/help/audiences.go", c.CommandPath())
		}
	}
}

func TestHelpIsShortAndListsEachCommandOnce(t *testing.T) {
	t.Parallel()
	text := helpOf(t, "--help")
	if lines := strings.Count(text, "\n"); lines > 85 {
		t.Errorf("dcann --help has %d lines: expected at most 85", lines)
	}
	if !regexp.MustCompile(`(?s)help operators.*help providers.*help companies.*help holders`).MatchString(text) {
		t.Errorf("expected the groups of operators, providers and companies first:\n%s", text)
	}

	if !regexp.MustCompile(`(?m)^  grant +approve, list`).MatchString(text) {
		t.Errorf("expected descriptions of the holders' commands:\n%s", text)
	}

	_, groups, _ := strings.Cut(text, "\nCommands for ")
	groups, _, _ = strings.Cut(groups, "\nFlags:")
	for _, c := range documentedCommands()[0].Commands() {
		// The help lists a command either on its own line or in a comma-separated list.
		listed := regexp.MustCompile(`(?m)^  ` + c.Name() + ` |^  (also: )?([a-z-]+, )*` + c.Name() + `(,|$)`)
		if n := len(listed.FindAllString(groups, -1)); n != 1 && c.IsAvailableCommand() {
			t.Errorf("dcann --help lists %s %d times: expected once", c.Name(), n)
		}
	}
}

// TestHelpShowsFirstStepsForEachAudience checks that "dcann --help" points each audience to its own help page. That page must
// list the first steps in order, and mention only commands and flags that exist.
func TestHelpShowsFirstStepsForEachAudience(t *testing.T) {
	t.Parallel()
	root := documentedCommands()[0]
	top := helpOf(t, "--help")
	indented := regexp.MustCompile(`(?m)^  \S.*(\n {6}.*)*`)

	for audience, job := range map[string]string{
		"holders":      "wallet init.*vault add.*vault put.*grant approve.*grant revoke.*wallet recover",
		"companies":    "trust.*watch.*connector init.*key new.*org create.*request.*fetch grant.*fetch get",
		"providers":    "trust.*gate init.*gate --config.*gate invite.*gate backup",
		"operators":    "cluster init.*serve.*org accredit.*backup.*policy submit",
		"verification": "trust.*resolve.*prove.*verify.*audit",
	} {
		if !strings.Contains(top, "dcann help "+audience) {
			t.Errorf("dcann --help does not name dcann help %s", audience)
		}
		typed := strings.Join(indented.FindAllString(helpOf(t, "help", audience), -1), "\n")
		if !regexp.MustCompile("(?s)" + job).MatchString(typed) {
			t.Errorf("dcann help %s: expected %s in\n%s", audience, job, typed)
		}
		checkCalls(t, root, "dcann help "+audience, typed)
	}
}

func TestListAndRemoveCommandsHaveLsAndRmAliases(t *testing.T) {
	t.Parallel()
	for _, c := range documentedCommands() {
		for _, names := range [][]string{{"list", "ls"}, {"remove", "rm"}} {
			if !slices.Contains(names, c.Name()) {
				continue
			}
			for _, name := range names {
				if found, _, _ := c.Parent().Find([]string{name}); found != c {
					t.Errorf("%s %s is not %s", c.Parent().CommandPath(), name, c.CommandPath())
				}
			}
		}
	}
}

func TestHelpOmitsGlobalFlagsThatCommandIgnores(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ command, shown, hidden string }{
		{"version", "output", "registry"},
		{"key new", "wallet", "registry"},
		{"verify", "trust", "outbox"},
		{"health", "retry", "wallet"},
		{"org list", "registry", "passphrase-file"},
		{"org create", "outbox", "version"},
		{"witness", "wallet", "outbox"},
	} {
		_, global, _ := strings.Cut(helpOf(t, append(strings.Fields(c.command), "--help")...), "Global Flags:")
		if !strings.Contains(global, " --"+c.shown+" ") || strings.Contains(global, " --"+c.hidden+" ") {
			t.Errorf("dcann %s: expected --%s and no --%s in%s", c.command, c.shown, c.hidden, global)
		}
	}
}

// help.AddHelpCommands makes list/ls and remove/rm aliases of each other, unless the group already has both commands.
func TestAliasDoesNotShadowCommand(t *testing.T) {
	t.Parallel()
	group := &cobra.Command{Use: "group"}
	group.AddCommand(&cobra.Command{Use: "list"}, &cobra.Command{Use: "ls"}, &cobra.Command{Use: "rm"})
	help.AddHelpCommands(group)

	for typed, want := range map[string]string{"list": "list", "ls": "ls", "rm": "rm", "remove": "rm"} {
		if c, _, err := group.Find([]string{typed}); err != nil || c.Name() != want {
			t.Errorf("%s finds %s, and %v: expected %s", typed, c.Name(), err, want)
		}
	}
}

func TestHelpOfLowLevelCommandSuggestsUsualCommand(t *testing.T) {
	t.Parallel()
	for lower, usual := range map[string]string{
		"passport create": "wallet init", "passport recover": "wallet recover", "passport rotate": "wallet recover",
		"strand add": "vault add", "strand remove": "vault rm", "strand list": "vault ls",
	} {
		runAt(t, "", strings.Fields(lower+" --help")...).expect(program.ExitOK, "The usual command is dcann "+usual)
	}
}
