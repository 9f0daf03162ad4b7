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

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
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
		Use: "help [command | audience]", Short: "explain a command, or show the first steps of an audience",
		Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, args []string) error {
			c, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.Usagef("there is no command %q: see dcann --help%s", strings.Join(args, " "),
					cli.NearCommand(c, strings.Join(rest[:min(len(rest), 1)], "")))
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}

// usage returns the part of a command's help that follows its description. internal/e2e/compat and scripts/release read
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
		var rows strings.Builder
		for _, below := range g.Commands {
			fmt.Fprintf(&rows, "  %-*s %s\n", below.NamePadding(), below.Name(), below.Short)
		}
		add(g.Heading, rows.String())
	}
	add("Flags", c.LocalFlags().FlagUsages())
	add("Global Flags", GlobalFlags(c).FlagUsages())
	if c.HasAvailableSubCommands() {
		sections = append(sections, fmt.Sprintf(`Use "%s [command] --help" for more information about a command.`, c.CommandPath()))
	}
	return strings.Join(sections, "\n\n")
}

// Group is a list of commands in a help.
type Group struct {
	Heading  string
	Commands []*cobra.Command
}

// Groups returns the commands below c as its help lists them. The root has a group for each audience, and a command
// that several audiences need stands in each of their groups.
func Groups(c *cobra.Command) (groups []Group) {
	all := slices.DeleteFunc(slices.Clone(c.Commands()), func(below *cobra.Command) bool {
		return !below.IsAvailableCommand() && below.Name() != "help"
	})
	if c.HasParent() {
		return []Group{{"Available Commands", all}}
	}
	others := slices.Clone(all)
	for _, a := range audiences {
		g := Group{Heading: fmt.Sprintf("Commands for %s (first steps: dcann help %s)", a.title, a.name)}
		for name := range strings.FieldsSeq(a.commands) {
			named := func(below *cobra.Command) bool { return below.Name() == name }
			i := slices.IndexFunc(all, named)
			if i < 0 {
				panic("the help for " + a.name + " lists " + name + ", which is no command") // a bug
			}
			g.Commands, others = append(g.Commands, all[i]), slices.DeleteFunc(others, named)
		}
		groups = append(groups, g)
	}
	return append(groups, Group{"Other Commands", others})
}
