package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// noCommand returns an error saying that words[0] is not a subcommand of c.
func noCommand(c *cobra.Command, words []string) error {
	return errtag.Usagef("%s has no command %q: see %[1]s --help%[3]s", c.CommandPath(), words[0], FormatCommandSuggestions(c, words))
}

// FormatCommandSuggestions returns an error message suffix that suggests commands for the unknown name in args[0]. It first looks
// for that exact name in c's subgroups, and then for a similar name among c's own subcommands.
func FormatCommandSuggestions(c *cobra.Command, args []string) string {
	if len(args) == 0 {
		return ""
	}

	word := args[0]
	var names, near []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			names = append(names, sub.Name())
		}
		for _, deeper := range sub.Commands() {
			if deeper.Name() == word && deeper.IsAvailableCommand() {
				near = append(near, sub.Name()+" "+word)
			}
		}
	}

	if near == nil {
		near = input.ClosestMatches(word, names)
	}
	for i := range near {
		near[i] = c.CommandPath() + " " + near[i]
	}
	return input.FormatSuggestions(near)
}

var seeHelp = errtag.New("See %s --help") // %s is the command's path

// FlagUsageError turns a flag parsing error into a usage error that points to the command's help.
func FlagUsageError(c *cobra.Command, err error) error {
	if words := c.Flags().Args(); len(words) > 0 && c.HasSubCommands() && !strings.Contains(c.Use, " ") {
		return noCommand(c, words) // a mistyped subcommand is the real cause
	}

	if wrong, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return seeHelp.Wrap(errtag.Usagef("--%s %q: %v", wrong.GetFlag().Name, wrong.GetValue(), wrong.Unwrap()), c.CommandPath())
	}

	hint := ""
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		hint = nearFlag(c, unknown.GetSpecifiedName())
	}
	return errtag.Usagef("%v: see %s --help%s", err, c.CommandPath(), hint)
}

// nearFlag returns an error message suffix that suggests those flags of c whose names resemble the unknown one.
func nearFlag(c *cobra.Command, unknown string) string {
	near := input.ClosestMatches(unknown, program.FlagNames(c.Flags()))
	for i := range near {
		near[i] = "--" + near[i]
	}
	return input.FormatSuggestions(near)
}
