package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// RestrictFlagValues restricts a flag to the given values. Shell completion offers those values, and program.SetFlag rejects any
// other.
func RestrictFlagValues(c *cobra.Command, flagName string, allowedValues ...string) {
	program.SetAllowedValues(c.Flag(flagName), allowedValues...)
}

// RegisterFlagCompletions registers shell completions for the restricted flags of c and its subcommands. Call it only when the
// shell asks for completions. Cobra stores registered completions in a global map, which keeps the whole command tree in memory.
func RegisterFlagCompletions(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if values := program.AllowedValuesOf(f); values != nil {
			// This fails only if the flag is already registered, which happens when two commands share it.
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, subcommand := range c.Commands() {
		RegisterFlagCompletions(subcommand)
	}
}
