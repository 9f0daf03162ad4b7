// Package help makes the command line easy to learn. It groups the commands by audience, gives each audience a page
// of first steps, and shows only the global flags that a command reads.
//
// Start at Install. audiences.go has the groups and the pages.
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

// Install gives a complete command tree its help and its aliases.
func Install(root *cobra.Command) {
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

// synonyms are the names that mean the same in every group.
var synonyms = map[string]string{"list": "ls", "ls": "list", "remove": "rm", "rm": "remove"}

// addAliases lets each command below group answer to its synonym, unless another command of its group has that name.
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
			if err != nil || len(rest) > 0 && !c.DisableFlagParsing { // such a command stands for a group that this build lacks
				return errtag.Usagef("there is no command %q: see dcann --help%s", strings.Join(args, " "), cli.NearCommand(c, rest))
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}

// usage returns the part of a command's help that follows its description. scripts/e2e/compat and scripts/release read
// the headings.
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

	for _, g := range Groups(c) {
		add(g.Heading, g.rows())
	}

	add("Flags", FlagUsages(c.LocalFlags()))
	add("Global Flags", FlagUsages(GlobalFlags(c)))
	if c.HasAvailableSubCommands() {
		sections = append(sections, fmt.Sprintf(`Use "%s [command] --help" for more information about a command.`, c.CommandPath()))
	}
	return strings.Join(sections, "\n\n")
}

// FlagUsages returns the rows of a help for these flags. A switch has only its name there, without pflag's [=true|false].
func FlagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		row := *f
		if f.Value.Type() == "bool" {
			row.Value = struct{ pflag.Value }{f.Value} // hides the method by which pflag knows a switch
		}
		shown.AddFlag(&row)
	})
	return shown.FlagUsages()
}

// Group is a list of commands in a help.
type Group struct {
	Heading   string
	Commands  []*cobra.Command
	described int // so many of the first commands get a row; the others are only named
}

func (g Group) rows() string {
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

// Groups returns the commands below c as its help lists them. The root has a group for each audience.
func Groups(c *cobra.Command) (groups []Group) {
	rest := slices.DeleteFunc(slices.Clone(c.Commands()), func(below *cobra.Command) bool {
		return !below.IsAvailableCommand() && below.Name() != "help"
	})
	if c.HasParent() {
		return []Group{{Heading: "Available Commands", Commands: rest, described: len(rest)}}
	}

	for _, a := range audiences {
		described := take(&rest, a.commands)
		groups = append(groups, Group{
			Heading:   fmt.Sprintf("Commands for %s (first steps: dcann help %s)", a.title, a.name),
			Commands:  append(described, take(&rest, a.byName)...),
			described: len(described),
		})
	}
	return append(groups, Group{Heading: "Other Commands", Commands: rest})
}

// take removes the named commands from a list, and returns them. It skips a name that the list lacks, as in a program without
// the applications.
func take(commands *[]*cobra.Command, names string) (taken []*cobra.Command) {
	for name := range strings.FieldsSeq(names) {
		if i := slices.IndexFunc(*commands, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
			taken = append(taken, (*commands)[i])
			*commands = slices.Delete(*commands, i, i+1)
		}
	}
	return taken
}
