package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/plumbing/input"
)

// noCommand is the error for a word that is no command of the group c.
func noCommand(c *cobra.Command, word string) error {
	return Usagef("%s has no command %q: see %[1]s --help%[3]s", c.CommandPath(), word, NearCommand(c, word))
}

// otherWords are what other programs call a command.
var otherWords = map[string][]string{
	"delete": {"remove", "rm"}, "get": {"show"},
	"info": {"show", "status"}, "create": {"new", "init", "add"}, "new": {"create", "init", "add"}, "generate": {"new"},
	"init": {"create", "new"}, "lookup": {"resolve"}, "upload": {"put"}, "download": {"get"},
}

// NearCommand returns the end of a message that names the commands that word may mean: one of c, or one of that name
// in a group below c.
func NearCommand(c *cobra.Command, word string) string {
	var names, near, below []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			names = append(names, sub.Name())
		}
		for _, other := range otherWords[word] {
			if sub.Name() == other {
				near = append(near, other)
			}
		}
		for _, deeper := range sub.Commands() {
			if deeper.Name() == word && deeper.IsAvailableCommand() {
				below = append(below, sub.Name()+" "+word)
			}
		}
	}

	near = append(near, below...)
	if near == nil {
		near = input.Nearest(word, names)
	}
	for i := range near {
		near[i] = c.CommandPath() + " " + near[i]
	}
	return input.Suggest(near)
}

// FlagError says what is wrong with a flag, and where its help is.
func FlagError(c *cobra.Command, err error) error {
	if words := c.Flags().Args(); len(words) > 0 && c.HasSubCommands() && !strings.Contains(c.Use, " ") {
		return noCommand(c, words[0]) // the flag is that of the command that was meant
	}

	if wrong, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		cause := wrong.Unwrap().Error()
		if !strings.HasSuffix(cause, "?") { // a suggestion says enough
			cause += ": see " + c.CommandPath() + " --help"
		}
		return Usagef("--%s %q: %s", wrong.GetFlag().Name, wrong.GetValue(), cause)
	}

	hint := ""
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		near := input.Nearest(unknown.GetSpecifiedName(), FlagNames(c.Flags()))
		for i := range near {
			near[i] = "--" + near[i]
		}
		hint = input.Suggest(near)
	}
	return Usagef("%v: see %s --help%s", err, c.CommandPath(), hint)
}

// FlagNames returns the names of the flags that the help shows.
func FlagNames(flags *pflag.FlagSet) (names []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return names
}

// WrongDashes returns an error for the first argument that is a flag of c but for its dashes: one too few, or what a
// word processor makes of two. Ask only when the command line has failed, since a value may look like that.
func WrongDashes(c *cobra.Command, args []string) error {
	for _, arg := range args {
		typed, _, _ := strings.Cut(arg, "=")
		name := strings.TrimLeft(typed, "-‐‑–—−")
		if dashes := typed[:len(typed)-len(name)]; arg == "--" {
			break
		} else if dashes != "" && dashes != "--" && c.Flags().Lookup(name) != nil {
			return Usagef("%s is not a flag: did you mean --%s, with two hyphens?", typed, name)
		}
	}
	return nil
}
