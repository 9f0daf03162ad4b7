package root

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// The names of the commands in servers_unix.go and apps_unix.go. TestWindowsBuildListsAllServerCommands keeps them in sync.
const (
	serverNames     = "attestor audit backup bench cluster coalition config connector country demo evidence gate policy resolver restore serve systemd-unit witness zone"
	walletHostNames = "files serve"
)

func serverCommands() commands {
	all := commands{}
	for _, c := range absent(serverNames) {
		all[c.Name()] = func(*program.Session) *cobra.Command { return c }
	}
	return all
}

func addApplicationServers(*program.Session, *cobra.Command, bool) {} // the application servers' stubs come from serverNames

func walletHostCommands(*program.Session) []*cobra.Command { return absent(walletHostNames) }

// The function absent returns stub commands. A stub ignores its arguments, and says on which systems the real command runs.
func absent(names string) (all []*cobra.Command) {
	refuse := func(c *cobra.Command, _ []string) error {
		return errtag.Usagef("%s is not in the Windows build, which has only the commands for holders and companies: "+
			"run it on Linux, in WSL or on macOS", c.CommandPath())
	}
	for name := range strings.FieldsSeq(names) {
		all = append(all, &cobra.Command{Use: name, Short: "(only on Linux and macOS)",
			DisableFlagParsing: true, PersistentPreRunE: refuse, RunE: refuse})
	}
	return all
}
