package operatorcmd

import (
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterOverruleCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "overrule --config FILE WITNESS",
		Short: "resume signing the log despite a witness's objection",
		Long: `Resumes signing checkpoints after a witness has objected. A registry stops signing when a witness
claims to have cosigned entries that are not in the registry's log. dcann cluster status shows the
witness's name.

First make sure that no node's files were rolled back, for example to a disk snapshot. After a
rollback, the witness is right: the next checkpoint would fork the log, and clients would reject
the log permanently. In that case, start a new log with dcann backup and dcann restore instead.

Run the command on a voter. The registry then ignores that witness's unproven claims until the
witness cosigns the log again. You cannot overrule a witness that presents a conflicting checkpoint
signed with the log's own key.

A voter also stops if its backups have later writes than its data. If those files are forged or from
a test restore, give the word "backups" as WITNESS, on each voter that says so. This needs no
leader.`,
		Example:     `  dcann cluster overrule --config D/n1/node.yaml xb`,
		Args:        cli.ExactArgs("WITNESS"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}

	return atNode(a, c, func(ctx context.Context, op *admin, args []string) error {
		if err := cli.ConfirmDestructiveAction(ctx, a, "if any node's files were rolled back, the next checkpoint forks the log, "+
			"and clients reject it permanently"); err != nil {
			return err
		}

		q := wire.Overrule{Witness: args[0]}
		if err := op.Call(ctx, http.MethodPost, wire.PathOverrule, q, nil); err != nil {
			return err
		}
		if q.Witness == wire.OverruleBackups {
			return a.ReportSuccess(map[string]string{"overruled": q.Witness}, "this node ignores the later backups that it has found, and continues")
		}
		return a.ReportSuccess(map[string]string{"overruled": q.Witness},
			"the objection of witness %s is overruled, and no longer stops the signing of checkpoints", text.EscapeControls(q.Witness))
	})
}
