// Package help makes the command line easy to learn. It groups the commands by audience, gives each audience a page
// of first steps, and shows only the global flags that a command reads.
//
// Start at AddHelpCommands. audiences.go has the groups and the pages.
package help

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/errtag"
)

// AddHelpCommands adds the help topics, the help command, the usage format and the aliases to root. Call it once all commands are
// added.
func AddHelpCommands(root *cobra.Command) {
	for _, a := range audiences {
		root.AddCommand(a.page())
	}
	root.AddCommand(trialPage())
	addAliases(root)
	root.SetHelpCommand(newHelpCommand(root))
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := fmt.Fprintln(c.OutOrStderr(), usage(c))
		return err
	})
}

// The synonyms map gives the alias for a command name, in every command group.
var synonyms = map[string]string{"list": "ls", "ls": "list", "remove": "rm", "rm": "remove"}

// addAliases gives each command in the group its synonym as an alias, unless a sibling already uses that name.
func addAliases(group *cobra.Command) {
	for _, c := range group.Commands() {
		other, ok := synonyms[c.Name()]
		taken := func(sibling *cobra.Command) bool { return sibling.Name() == other || sibling.HasAlias(other) }
		if ok && !slices.ContainsFunc(group.Commands(), taken) {
			c.Aliases = append(c.Aliases, other)
		}
		addAliases(c)
	}
}

// newHelpCommand replaces cobra's help command, which reports no error for an unknown command.
func newHelpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [command | audience]", Short: "show help for a command, or the first steps for an audience",
		Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, args []string) error {
			c, rest, err := root.Find(args)
			// A command group that this build omits has a placeholder, marked by DisableFlagParsing. Allow any words after it.
			if err != nil || len(rest) > 0 && !c.DisableFlagParsing {
				return errtag.Usagef("there is no command %q: see dcann --help%s", strings.Join(args, " "), cli.FormatCommandSuggestions(c, rest))
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}

// usage returns the part of a command's help that follows its description. scripts/e2e/compat and scripts/release parse the
// headings.
func usage(c *cobra.Command) string {
	var sections []string
	add := func(heading, body string) {
		if body != "" {
			sections = append(sections, heading+":\n"+strings.TrimRight(body, " \n"))
		}
	}

	forms := "  " + c.UseLine()
	if c.HasAvailableSubCommands() {
		forms += "\n  " + c.CommandPath() + " [command]"
	}
	add("Usage", forms)
	if len(c.Aliases) > 0 {
		add("Aliases", "  "+c.NameAndAliases())
	}
	add("Examples", c.Example)

	for _, g := range CommandGroups(c) {
		add(g.Heading, g.rows())
	}

	add("Flags", FlagUsages(c.LocalFlags()))
	add("Global Flags", FlagUsages(GlobalFlags(c)))
	if c.HasAvailableSubCommands() {
		sections = append(sections, fmt.Sprintf(`Use "%s [command] --help" for more information about a command.`, c.CommandPath()))
	}
	return strings.Join(sections, "\n\n")
}

// FlagUsages formats flags for a help page. A boolean flag is shown by name only, without pflag's [=true|false].
func FlagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		row := *f
		if f.Value.Type() == "bool" {
			row.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag from pflag
		}
		shown.AddFlag(&row)
	})
	return shown.FlagUsages()
}

// CommandGroup is a list of commands under one heading of a help page.
type CommandGroup struct {
	Heading  string
	Commands []*cobra.Command
	// The field "described" is the number of entries at the start of Commands that are shown with a description. The rest are
	// listed only by name.
	described int
}

func (g CommandGroup) rows() string {
	var rows strings.Builder
	for _, c := range g.Commands[:g.described] {
		fmt.Fprintf(&rows, "  %-*s %s\n", c.NamePadding(), c.Name(), c.Short)
	}

	var names []string
	for _, c := range g.Commands[g.described:] {
		names = append(names, c.Name())
	}
	switch {
	case names == nil:
	case g.described > 0:
		rows.WriteString("  also: " + strings.Join(names, ", "))
	default:
		rows.WriteString("  " + strings.Join(names, ", "))
	}
	return rows.String()
}

// CommandGroups returns c's subcommands, grouped as its help lists them. The root command has one group per audience.
func CommandGroups(c *cobra.Command) (groups []CommandGroup) {
	rest := slices.DeleteFunc(slices.Clone(c.Commands()), func(below *cobra.Command) bool {
		return !below.IsAvailableCommand() && below.Name() != "help"
	})
	if c.HasParent() {
		return []CommandGroup{{Heading: "Available Commands", Commands: rest, described: len(rest)}}
	}

	for _, a := range audiences {
		described := take(&rest, a.commands)
		groups = append(groups, CommandGroup{
			Heading:   fmt.Sprintf("Commands for %s (first steps: dcann help %s)", a.title, a.name),
			Commands:  append(described, take(&rest, a.byName)...),
			described: len(described),
		})
	}
	return append(groups, CommandGroup{Heading: "Other Commands", Commands: rest})
}

// take removes the named commands from the list, and returns them. It skips names that are not in the list, as happens in a build
// without the applications.
func take(commands *[]*cobra.Command, names string) (taken []*cobra.Command) {
	for name := range strings.FieldsSeq(names) {
		if i := slices.IndexFunc(*commands, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
			taken = append(taken, (*commands)[i])
			*commands = slices.Delete(*commands, i, i+1)
		}
	}
	return taken
}
