package help

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// flagsRead lists the global flags that each runnable command reads, as lines of the form "COMMAND: FLAG…". TestGlobalFlags in
// cmd/dcann/clitest generates the list from the call graph.
//
//go:embed flags.txt
var flagsRead string

// GlobalFlags returns the global flags that c reads. The root command rejects most other global flags.
func GlobalFlags(c *cobra.Command) *pflag.FlagSet {
	_, line, _ := strings.Cut(flagsRead, "\n"+c.CommandPath()+":")
	line, _, _ = strings.Cut(line, "\n")
	read := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	c.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		refused := f.Name == "passphrase-file" && c.Annotations[cli.UnencryptedSecretsAnnotation] != ""
		if slices.Contains(strings.Fields(line), f.Name) && !refused {
			read.AddFlag(f)
		}
	})
	return read
}
