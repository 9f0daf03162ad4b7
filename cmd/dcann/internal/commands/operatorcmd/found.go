package operatorcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterFoundCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "found --config FILE",
		Short: "bootstrap a new registry on nodes that have manual-founding set",
		Long: `Nodes with the setting manual-founding, as in our container files, do not found a registry by
themselves. Start all founding members, and run this on one of them. It ends when that node is ready.

Run it once in a registry's life, and never from a script that deploys the nodes. After the loss
of all data, use dcann restore: a second founding would sign, under the old name and key, that
the existing passports do not exist. So if the setting backup-dir is set, the command first looks
there. It refuses if it finds the files of any registry, or if it cannot look.`,
		Example: `  dcann cluster found --config D/n1/node.yaml --retry 2m`,
		Args:    cli.Exactly(),
	}

	node.add(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		address, err := node.address(a, c)
		if err != nil {
			return err
		}

		settings, err := node.backupSettings(a)
		if err != nil {
			return err
		}
		if settings.Dir != "" {
			if err := backups.CheckNoRegistry(c.Context(), backupflags.Env(a, settings), settings.Dir); err != nil {
				return fmt.Errorf("nothing was founded, because %w", err)
			}
			a.Say("%s has no backups of an earlier registry", settings.Dir)
		}

		op := dial(a, address, a.Timeout)
		err = op.post(c.Context(), wire.PathFound, nil)
		foundedByEarlierTry := op.repeated && errors.Is(err, registry.Conflict)
		if err != nil && !foundedByEarlierTry {
			return err
		}
		return a.Did(map[string]bool{"founded": true}, "the registry is founded. Never run this command for it again")
	}
	return c
}
