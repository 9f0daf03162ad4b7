//go:build registry

package root

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/help"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/strands"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/passportcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
)

// This file replaces apps.go and apps_unix.go in the registry-only build.

// applicationCommands lists the commands that this build lacks. TestRegistryBuildListsAllApplicationCommands keeps the list
// complete.
var applicationCommands = []string{
	"attest", "attestor", "bench customers", "bench members", "coalition", "compare", "connector", "demo", "fetch", "gate", "grant",
	"link", "offer", "owed", "passport close", "receipts", "request", "shape", "strand edit", "strand move", "token", "vault",
	"vocabulary", "wallet", "wish",
}

var (
	applicationKinds    []settings.Kind
	showGateBackup      = refuseBackup("gate")
	showConnectorBackup = refuseBackup("connector")
)

// addApplications adds a hidden stub for each application command. The stub tells the user to install the whole program. Help
// texts and messages that mention such a command get the same hint.
func addApplications(s *program.Session, root *cobra.Command, _ bool) {
	s.MissingCommands = applicationCommands
	for _, path := range applicationCommands {
		if group, rest, _ := root.Find(strings.Fields(path)); len(rest) == 1 {
			group.AddCommand(newAbsentCommand(rest[0]))
		}
	}

	root.Long += "\n\nThis build has only the registry. The gate, the wallets and the other applications are in the\nwhole program."
	root.Example = "  dcann help operators    start three nodes, and run them"
	if check, rest, _ := root.Find([]string{"config", "check"}); len(rest) == 0 {
		run := check.RunE
		check.RunE = func(c *cobra.Command, args []string) error {
			if err := run(c, args); err != nil {
				return fmt.Errorf("%w. This build knows only the registry's servers, and not dcann gate or other applications", err)
			}
			return nil
		}
	}

	showHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c.Hidden {
			fmt.Fprintln(c.OutOrStdout(), strings.Join(s.MissingCommandHint(c.CommandPath()), ""))
			return
		}

		showHelp(c, args)
		for _, note := range s.MissingCommandHint(c.Long, c.Example, help.FlagUsages(c.LocalFlags())) {
			fmt.Fprintln(c.OutOrStdout(), "\n"+note)
		}
	})
}

func newAbsentCommand(name string) *cobra.Command {
	refuse := func(c *cobra.Command, _ []string) error {
		return errtag.Usagef("this build has only the registry, and no %s", c.CommandPath())
	}
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, PersistentPreRunE: refuse, RunE: refuse}
}

func refuseBackup(server string) func(context.Context, *program.Session, io.Reader) error {
	return func(context.Context, *program.Session, io.Reader) error {
		return errtag.Usagef("this is the backup of a %s, which only a program with dcann %[1]s can read", server)
	}
}

// noVaults is a GrantRevoker that only warns, so that "dcann strand remove" changes just the passport.
type noVaults struct{ session *program.Session }

func newVaults() passportcmd.GrantRevoker { return new(noVaults) }

func (v *noVaults) AddFlags(s *program.Session, _ *cobra.Command) { v.session = s }

func (v *noVaults) RevokeStrandGrants(context.Context, string, strands.Selector) {
	v.session.Say("WARNING: this build does not revoke the strand's grants at a gate, as dcann vault rm does")
}
