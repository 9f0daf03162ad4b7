package cli

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
)

var plainArgument = regexp.MustCompile(`^[\pL\pN_./:=,@%+-]+$`)

// FormatCommandLine formats args as a dcann command line, quoted for a shell.
func FormatCommandLine(args []string) string {
	line := "dcann"
	for _, arg := range args {
		if !plainArgument.MatchString(arg) {
			arg = text.ShellQuote(arg)
		}
		line += " " + arg
	}
	return line
}

// neverEmpty matches the names of the flags that must not be empty. Most of them name a key, a file or a directory.
var neverEmpty = regexp.MustCompile(`^(.*key|kid|rotation|accreditation|undo|retire|remove|replace|stolen|strand|service|` +
	`policy|config|ca|out|to|dir|data|ids|wallet|outbox|trust|zone|zone-root|checkpoint|sheet|licence|version|.*passphrase-file)$`)

// checkEmpty rejects an empty value for the flags that match neverEmpty. Such a value usually comes from an unset shell variable.
// Ignoring an empty value is unsafe: for example, a recovery would leave a stolen key in place. "dcann serve" is exempt, because
// an empty value there overrides the configuration file.
func checkEmpty(s *program.Session, c *cobra.Command) error {
	if c.Name() == "serve" {
		return nil
	}

	// Check the values as they were typed, because a list flag drops an empty value.
	return eachTyped(s, c, func(f *pflag.Flag, value string) error {
		if value == "" && neverEmpty.MatchString(f.Name) {
			return errtag.Usagef("--%s is empty: check for an unset shell variable", f.Name)
		}
		return nil
	})
}

// NormaliseArgs normalises the DIDs in args in place, and warns if --country or --jurisdiction looks like a mistake.
func NormaliseArgs(s *program.Session, c *cobra.Command, args []string) {
	if strings.Contains(c.Use, "DID") {
		for i, arg := range args {
			args[i] = program.NormaliseID(arg)
		}
	}
	if c.Name() == "serve" { // "dcann serve" validates its own settings
		return
	}

	for _, name := range []string{"country", "jurisdiction"} {
		f := c.Flags().Lookup(name)
		if f == nil || f.Value.Type() != "string" || f.Value.String() == "" {
			continue
		}
		if doubt := input.SuspiciousCountryWarning(registry.Country(f.Value.String())); doubt != "" {
			s.Say("WARNING: --%s: %s", name, doubt)
		}
	}
}
