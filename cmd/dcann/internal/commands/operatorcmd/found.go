package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterFoundCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "found --config FILE",
		Short: "bootstrap a new registry on nodes that wait for it",
		Long: `Bootstraps a new registry. A real country's nodes wait for this command, as do those with the
setting manual-founding. Start all founding nodes, then run the command on one of them. It
returns when that node is ready.

Run it only once per registry, and never from a deployment script. If a registry has lost all its
data, use dcann restore instead. A second bootstrap would create an empty registry with the same
name and key, which would sign proofs that the existing passports do not exist.

As a safeguard, the command checks backup-dir, if it is set. It refuses to run if that location
contains any registry's backups, or cannot be listed.`,
		Example:     `  dcann cluster found --config D/n1/node.yaml --retry 2m`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	return atNode(a, c, func(ctx context.Context, op *admin, _ []string) error {
		settings, err := op.backupSettings()
		if err != nil {
			return err
		}
		if settings.Dir != "" {
			if err := backups.CheckNoRegistryBackups(ctx, backupflags.NewBackupEnv(a, settings), settings.Dir); err != nil {
				return fmt.Errorf("nothing was founded, because %w", err)
			}
			a.Say("%s has no backups of an earlier registry", settings.Dir)
		}

		err = op.Call(ctx, http.MethodPost, wire.PathFound, nil, nil)
		foundedByEarlierTry := adminrpc.WasRetried(err) && errors.Is(err, registry.Conflict)
		if err != nil && !foundedByEarlierTry {
			return err
		}
		return a.ReportSuccess(map[string]bool{"founded": true}, "the registry is founded. Never run this command for it again")
	})
}
