//go:build unix

package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/attestorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/bench"
	"github.com/dcann/dcann/cmd/dcann/internal/coalitioncmd"
	"github.com/dcann/dcann/cmd/dcann/internal/configcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/connectorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/democmd"
	"github.com/dcann/dcann/cmd/dcann/internal/gatecmd"
	"github.com/dcann/dcann/cmd/dcann/internal/operator"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/cmd/dcann/internal/watchers"
	"github.com/dcann/dcann/cmd/dcann/internal/zone"
	"github.com/dcann/dcann/internal/program"
)

// serverCommands returns the commands that run a server or operate one. servers_windows.go has their names.
func serverCommands(s *program.Session) []*cobra.Command {
	return []*cobra.Command{
		democmd.NewCommand(s, func(ctx context.Context, stdout io.Writer, args ...string) error {
			return again(ctx, s, stdout, args...)
		}),
		serve.NewCommand(s),
		operator.NewCountryCommand(s, serve.Node()),
		operator.NewClusterCommand(s),
		operator.NewBackupCommand(s, gatecmd.ShowBackup, connectorcmd.ShowBackup),
		operator.NewRestoreCommand(s),
		serve.NewResolverCommand(s),
		gatecmd.NewCommand(s),
		attestorcmd.NewCommand(s),
		coalitioncmd.NewCommand(s),
		connectorcmd.NewCommand(s),
		watchers.NewWitnessCommand(s),
		watchers.NewAuditCommand(s),
		watchers.NewEvidenceCommand(s),
		zone.NewCommand(s, readNode),
		operator.NewPolicyCommand(s),
		serve.NewUnitCommand(s),
		configcmd.NewCommand(s, serve.Resolver.Config(), serve.Node(), gatecmd.Kind.Config(), serve.Wallet.Config(),
			attestorcmd.Kind.Config(), coalitioncmd.Kind.Config(), connectorcmd.Kind.Config(), watchers.Witness.Config(),
			watchers.Auditor.Config(), zone.Keeper.Config()),
		bench.NewCommand(s),
	}
}

func walletHostCommands(s *program.Session) []*cobra.Command {
	return []*cobra.Command{serve.NewWalletCommand(s), serve.NewWalletFilesCommand(s)}
}

// readNode implements zone.ReadNode. It stands here so that the keeper of the zone does not import a node.
func readNode(path string) (zone.Node, error) {
	c, err := serve.ReadConfig(path)
	return zone.Node{Name: c.Name, HTTP: c.HTTP, Address: serve.OwnAddress(c), TLSCert: c.TLSCert,
		Policy: c.Policy, CheckpointKey: c.CheckpointKey, LogHost: c.LogHost}, err
}
