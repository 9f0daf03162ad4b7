package root

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// notWriters has the commands that take a path which looks like an output, and says why they have no row.
var notWriters = map[string]string{
	"only reads it": "backup list, backup show, cluster certificates, cluster secret, config check, " +
		"evidence, link add, offer check, offer list, offer take, org signed-by, " +
		"policy show, key show, request, shape check, submit, vault put, wallet import, " +
		"fetch receipts, bench batch, bench gap, bench resolve, bench visible",
	"replaces only its own metrics, in one step": "restore, gate restore, connector restore",
}

var (
	pathArgument = regexp.MustCompile(`\b(FILE|OUT|DIR|KEY|PROPOSAL)\b`)
	flagInUse    = regexp.MustCompile(`--[a-z-]+ [A-Z]\S*`)
	outputName   = regexp.MustCompile(`^(out|dir|file|ids|state|unsigned)$`)
	outputUsage  = regexp.MustCompile("(?i)new `?(file|dir)|(file|directory)`? to (write|save)|(write|save) .* to .*(file|directory)")
)

// mayWrite reports whether a command takes a path as an argument, or has a flag that looks like an output.
func mayWrite(c *cobra.Command) (found bool) {
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		found = found || outputName.MatchString(f.Name) || outputUsage.MatchString(f.Usage)
	})
	withGrantFile := strings.Contains(c.Use, "--key FILE") && slices.Contains(strings.Fields(c.Use), "GRANT")
	return found || withGrantFile || pathArgument.MatchString(flagInUse.ReplaceAllString(c.Use, ""))
}

// Each command that seems to write a file must be in writers or notWriters, so that a new one cannot escape the tests.
func TestEachCommandThatWritesAFileHasARow(t *testing.T) {
	t.Parallel()
	commands := documentedCommands()
	var known []string
	for _, list := range notWriters {
		known = append(known, strings.Split(list, ", ")...)
	}

	for _, w := range writers {
		c, _, _ := commands[0].Find(strings.Fields(w.line))
		known = append(known, strings.TrimPrefix(c.CommandPath(), "dcann "))
		if !mayWrite(c) {
			t.Errorf("mayWrite overlooks %s", c.CommandPath())
		}
	}

	for _, c := range commands[1:] {
		if mayWrite(c) && !slices.Contains(known, strings.TrimPrefix(c.CommandPath(), "dcann ")) {
			t.Errorf("%s may write a file that exists: add it to writers, or to notWriters", c.CommandPath())
		}
	}
}
