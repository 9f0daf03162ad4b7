//go:build unix

package main

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/attestorcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/bench"
	"github.com/dcann/dcann/cmd/dcann/internal/coalitioncmd"
	"github.com/dcann/dcann/cmd/dcann/internal/demo"
	"github.com/dcann/dcann/cmd/dcann/internal/gatecmd"
	"github.com/dcann/dcann/cmd/dcann/internal/operator"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/cmd/dcann/internal/watchers"
	"github.com/dcann/dcann/cmd/dcann/internal/zone"
)

// serverCommands returns the commands that run a server or operate one. servers_windows.go has their names.
func serverCommands(a *app) []*cobra.Command {
	return []*cobra.Command{
		demo.NewCommand(a.Session, a.again),
		serve.NewCommand(a.Session),
		operator.NewClusterCommand(a.Session),
		operator.NewBackupCommand(a.Session, gatecmd.ShowBackup),
		operator.NewRestoreCommand(a.Session),
		serve.NewResolverCommand(a.Session),
		gatecmd.NewCommand(a.Session),
		attestorcmd.NewCommand(a.Session),
		coalitioncmd.NewCommand(a.Session),
		watchers.NewWitnessCommand(a.Session, a.trustText),
		watchers.NewAuditCommand(a.Session, a.trustText),
		watchers.NewEvidenceCommand(a.Session, a.trustText),
		zone.NewCommand(a.Session, readNode),
		operator.NewPolicyCommand(a.Session),
		serve.NewUnitCommand(a.Session),
		newConfigCommand(a),
		bench.NewCommand(a.Session),
	}
}

func walletHostCommands(a *app) []*cobra.Command {
	return []*cobra.Command{serve.NewWalletCommand(a.Session), serve.NewWalletFilesCommand(a.Session)}
}

// readNode implements zone.ReadNode. It stands here so that the keeper of the zone does not import a node.
func readNode(path string) (zone.Node, error) {
	c, err := serve.ReadConfig(path)
	return zone.Node{Name: c.Name, HTTP: c.HTTP, Address: serve.OwnAddress(c), TLSCert: c.TLSCert,
		Policy: c.Policy, CheckpointKey: c.CheckpointKey, LogHost: c.LogHost}, err
}
