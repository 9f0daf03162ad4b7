package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// The variable harmless lists the global flags that every command accepts, even if it ignores them. The flags --timeout and
// --retry only limit waiting, and -o also sets the format of errors.
var harmless = []string{"timeout", "retry", "output"}

// RejectIgnoredFlags rejects command-line flags that would have no effect: a global flag that c does not read, or a
// single-valued flag that is given twice with different values. usedGlobalFlags holds the global flags that c reads.
// Environment variables are not checked, because they apply to many commands.
func RejectIgnoredFlags(s *program.Session, c *cobra.Command, usedGlobalFlags *pflag.FlagSet) error {
	if c.Annotations[SideEffectAnnotation] == "" { // c only prints help or completions
		return nil
	}

	earlier := map[string]string{}
	return eachTyped(s, c, func(f *pflag.Flag, value string) error {
		isGlobal := c.Root().PersistentFlags().Lookup(f.Name) == f
		if isGlobal && usedGlobalFlags.Lookup(f.Name) == nil && !slices.Contains(harmless, f.Name) {
			return errtag.Usagef("%s does not use --%s: leave it out. To set it for all commands that do, use %s",
				c.CommandPath(), f.Name, program.EnvName(f.Name))
		}

		if first, repeated := earlier[f.Name]; repeated && first != value && takesOneValue(f) && !lastWins(c, f.Name) {
			return errtag.Usagef("--%s is given twice with different values, but takes only one: "+
				"leave one out, or run the command once for each", f.Name)
		}
		earlier[f.Name] = value
		return nil
	})
}

// eachTyped calls the "visit" function for each flag on the command line, in order, and stops at the first error.
func eachTyped(s *program.Session, c *cobra.Command, visit func(f *pflag.Flag, value string) error) (err error) {
	typed := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	typed.AddFlagSet(c.Flags())
	_ = typed.ParseAll(s.Args, func(f *pflag.Flag, value string) error { // the same arguments have already parsed successfully
		err = visit(f, value)
		return err
	})
	return err
}

func takesOneValue(f *pflag.Flag) bool {
	_, isList := f.Value.(pflag.SliceValue)
	return !isList && !strings.HasPrefix(f.Value.Type(), "stringTo")
}

// passedByUnits maps a command name to the flags that the packaged systemd units put on the command line before $OPTIONS. An
// operator may override these flags by repeating them in $OPTIONS.
var passedByUnits = map[string]string{
	"backup":  "config default-dir keep retry changes journal",
	"restore": "config identity rehearse unattended metrics-file",
	"audit":   "data",
	"witness": "data",
	"keep":    "data dir",
}

// lastWins reports whether a flag may be repeated, with the last value taking effect. The systemd backup service may repeat any
// flag, so that one server's options can override the shared $OPTIONS. lastWins recognises that service by --default-dir, which
// no other caller passes.
func lastWins(c *cobra.Command, flag string) bool {
	if c.Flags().Changed("default-dir") {
		return true
	}
	return slices.Contains(strings.Fields(passedByUnits[c.Name()]), flag)
}
