//go:build unix && !registry

package root

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/apps/attestorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/coalitioncmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/connectorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/democmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/gatecmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/gateinitcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/holdersbench"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/webwalletcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// The parts of "dcann config" and "dcann backup show" that the applications provide.
var (
	applicationKinds    = []settings.Kind{gatecmd.Kind, webwalletcmd.WalletKind, attestorcmd.Kind, coalitioncmd.Kind, connectorcmd.Kind}
	showGateBackup      = gatecmd.PrintBackupSummary
	showConnectorBackup = connectorcmd.PrintBackupSummary
)

// addApplicationServers adds the commands that run or administer an application's server.
func addApplicationServers(s *program.Session, root *cobra.Command, whole bool) {
	servers := commands{
		"demo":      newDemoCommand,
		"gate":      newGateCommand,
		"attestor":  attestorcmd.NewCommand,
		"coalition": coalitioncmd.NewCommand,
		"connector": connectorcmd.NewCommand,
	}
	servers.addTo(root, s, whole)

	if bench, rest, _ := root.Find([]string{"bench"}); len(rest) == 0 {
		bench.AddCommand(holdersbench.NewMembersCommand(s), holdersbench.NewCustomersCommand(s))
	}
}

func newGateCommand(s *program.Session) *cobra.Command {
	return gatecmd.NewCommand(s, gateinitcmd.NewCommand(s))
}

func newDemoCommand(s *program.Session) *cobra.Command {
	return democmd.NewCommand(s, func(ctx context.Context, stdout io.Writer, args ...string) error {
		return runInProcess(ctx, s, stdout, args...)
	})
}

func walletHostCommands(s *program.Session) []*cobra.Command {
	return []*cobra.Command{webwalletcmd.NewWalletCommand(s), webwalletcmd.NewWalletFilesCommand(s)}
}

// runInProcess runs another dcann command in this process, and returns the command's error. The command writes its output to
// stdout, and ignores the environment's settings. Its messages are discarded. The proof timeout is long, because the demo may run
// on a busy machine.
func runInProcess(ctx context.Context, s *program.Session, stdout io.Writer, args ...string) error {
	return execute(ctx, &program.Session{Args: args, Stdin: strings.NewReader(""), Stdout: stdout, Stderr: io.Discard, Now: s.Now,
		Version: s.Version, Env: map[string]string{program.EnvName("proof-wait"): "2m"}})
}
