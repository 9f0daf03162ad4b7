package operatorcmd

import (
	"net/http"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterOverruleCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "overrule --config FILE WITNESS",
		Short: "resume signing the log despite a witness's objection",
		Long: `A registry signs nothing while a witness says that it has cosigned a history which the log
lacks. If the nodes' files were put back from a copy, the witness is right: the next checkpoint
would prove a fork, and clients would refuse the log for ever. Then go on with dcann backup and
dcann restore, which begin a new log.

Give this command to a voter only if you are sure that no files were put back. What the witness
claims without proof then does not stop this log, until it has cosigned the log again. dcann
cluster status shows its name. An objection that comes with the log's own signature cannot be
overruled.`,
		Example: `  dcann cluster overrule --config D/n1/node.yaml xb`,
		Args:    cli.Exactly("WITNESS"),
		RunE: func(c *cobra.Command, args []string) error {
			address, err := node.address(a, c)
			if err != nil {
				return err
			}
			q := wire.Overrule{Witness: args[0]}
			if err := dial(a, address, a.Timeout).json(c.Context(), http.MethodPost, wire.PathOverrule, q, nil); err != nil {
				return err
			}
			a.Say("the objection of witness %s is overruled, and no longer stops the signing of checkpoints",
				program.Visible(q.Witness))
			return nil
		},
	}
	node.add(c)
	return c
}
