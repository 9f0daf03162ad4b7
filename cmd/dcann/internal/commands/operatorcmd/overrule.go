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
		Long: `Makes the registry sign its log again, despite a witness's objection. A registry stops signing when
a witness claims to have cosigned a history that the log does not contain. dcann cluster status
shows the witness's name.

Run this on a voter, and only if you are sure that no node's files were rolled back to an earlier
copy, such as a disk snapshot. If they were, the witness is right: the next checkpoint would prove a
fork, and clients would reject the log permanently. In that case, use dcann backup and
dcann restore to start a new log.

The witness's unproven claims are ignored until it cosigns this log again. An objection that carries
the log's own signature cannot be overruled.`,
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
