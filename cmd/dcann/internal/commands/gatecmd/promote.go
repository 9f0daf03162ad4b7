package gatecmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/program"
)

func newPromoteCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "promote",
		Short: "confirm that a restored gate replaces the original",
		Long: `A restored gate serves, but it cannot tell a dead original from a stopped one. So its jobs delete
nothing in the bucket or the upstream until you promote it. Never start the original afterwards.
The same holds for a gate on a copy of the database, and after all gates have got new journals.

The command watches the bucket for half a minute, and refuses if the original still runs. Run it at
one of the gates that share --store. It can be repeated.`,
		Example: "  dcann gate promote --config gate.yaml",
		Args:    cli.Exactly(),
	}
	prompt := &cli.Prompt{Session: a}
	c.Flags().BoolVarP(&prompt.Yes, "yes", "y", false, "do not ask: needed without a terminal")

	return atGate(a, c, func(ctx context.Context, o *operator, _ []string) error {
		lines := []string{"this gate will delete the files that its own store no longer needs, even if the original still needs them"}
		yes, err := prompt.Confirm(ctx, lines, "Does it replace the original for good?")
		if err != nil {
			return err
		}
		if !yes {
			return errors.New("nothing was changed")
		}

		if err := o.longCall(ctx, pathPromote, call{}, new(call)); err != nil {
			return err
		}
		return o.Did(call{}, "this gate is the original, and its jobs may delete files")
	})
}
