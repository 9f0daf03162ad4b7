package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/program"
)

// ServerVariables returns the variables of c and the commands below it that have --config. Other commands read only
// some of these, and those of SharedFlags.
func ServerVariables(c *cobra.Command) (names []string) {
	if c.Flags().Lookup("config") != nil {
		c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, program.VariablesOf(f)...) })
	}
	for _, below := range c.Commands() {
		names = append(names, ServerVariables(below)...)
	}
	return names
}

// Choices names the values that a flag takes, for the shell completion and for Set.
func Choices(c *cobra.Command, flag string, values ...string) {
	program.SetChoices(c.Flag(flag), values...)
}

// CompleteChoices gives the shell completion the Choices of c and of the commands below it. Cobra then keeps the whole
// tree in memory for good, so call it only to complete.
func CompleteChoices(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if values := program.ChoicesOf(f); values != nil {
			// It fails only if another command has the same flag, and has registered it.
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, below := range c.Commands() {
		CompleteChoices(below)
	}
}
