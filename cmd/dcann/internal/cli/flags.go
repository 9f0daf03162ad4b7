package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// VariablePrefix begins the name of every environment variable that dcann reads for a flag.
const VariablePrefix = "DCANN_"

// Variable returns the name of the environment variable for a flag.
func Variable(flag string) string {
	return VariablePrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

const variablesAnnotation = "dcann_variables"

// SetVariables names the variables of a flag, in place of DCANN_<NAME>. The first one that is set counts.
func SetVariables(f *pflag.Flag, names ...string) {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[variablesAnnotation] = names
}

// VariablesOf returns the variables of a flag.
func VariablesOf(f *pflag.Flag) []string {
	if names, ok := f.Annotations[variablesAnnotation]; ok {
		return names
	}
	return []string{Variable(f.Name)}
}

// FromEnv sets a flag from its variable if the command line did not set it.
func (s *Session) FromEnv(f *pflag.Flag) error {
	for _, name := range VariablesOf(f) {
		if value, ok := s.Env[name]; ok && !f.Changed {
			if err := Set(f, value); err != nil {
				return Usagef("%s=%q: %v", name, value, err)
			}
			f.Changed = true
		}
	}
	return nil
}

// ServerVariables returns the variables of c and the commands below it that have --config. Other commands read only
// some of these, and those of SharedFlags.
func ServerVariables(c *cobra.Command) (names []string) {
	if c.Flags().Lookup("config") != nil {
		c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, VariablesOf(f)...) })
	}
	for _, below := range c.Commands() {
		names = append(names, ServerVariables(below)...)
	}
	return names
}

const choicesAnnotation = "dcann_choices"

// Choices names the values that a flag takes, for the shell completion and for Set.
func Choices(c *cobra.Command, flag string, values ...string) {
	annotate(c.Flag(flag), choicesAnnotation, values...)
}

// CompleteChoices gives the shell completion the Choices of c and of the commands below it. Cobra then keeps the whole
// tree in memory for good, so call it only to complete.
func CompleteChoices(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if values := f.Annotations[choicesAnnotation]; values != nil {
			// It fails only if another command has the same flag, and has registered it.
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, below := range c.Commands() {
		CompleteChoices(below)
	}
}

// SharedFlags returns the flags that all commands share. Each also has an environment variable.
func SharedFlags() []string {
	return []string{"registry", "ca", "insecure", "proxy-all", "proxy-by-name", "output", "timeout", "retry", "wallet", "outbox", "trust",
		"proof-wait", "passphrase-file"}
}
