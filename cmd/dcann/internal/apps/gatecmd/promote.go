package gatecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func newPromoteCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "promote",
		Short: "confirm that a restored gate replaces the original",
		Long: `Confirms that this gate replaces the original, so that its background jobs may delete data in the
bucket or upstream. Never start the original afterwards.

Run it after you restore a gate, switch to a copy of the database, or give all gates new
revocation journals.
Until then, the gate serves requests but its jobs delete nothing there, because it cannot tell
whether the original is lost or only stopped.

The command watches the bucket for 30 seconds, and refuses if the original is still running. Run it
on one of the gates that share --store. It is safe to rerun.`,
		Example:     "  dcann gate promote --config gate.yaml",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	prompt := &cli.Prompt{Session: a}

	return adminCommand(a, c, func(ctx context.Context, o *operator, _ []string) error {
		lines := []string{"this gate will delete the files that its own store no longer needs, even if the original still needs them"}
		if err := prompt.RequireConfirmation(ctx, lines, "Does it replace the original for good?"); err != nil {
			return err
		}

		if err := o.longCall(ctx, admin.PathPromote, admin.Request{}, nil); err != nil {
			return err
		}
		return o.ReportSuccess(admin.Request{}, "this gate is the original, and its jobs may delete files")
	})
}
