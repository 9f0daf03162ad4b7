package operatorcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterConfirmClockCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "confirm-clock --config FILE",
		Short: "confirm that a node's clock is correct after a clock warning",
		Long: `Confirms that a node's clock is correct, so that the node accepts writes again, and prints the
confirmed time. Check the clock first: a wrong timestamp in the log is permanent. If the clock is
wrong, set it instead, and the node resumes automatically.

A node stops writing if its clock was stepped by more than 5 s while the machine was running, or is
behind the registry's last entry. It also stops if nothing was written for 30 days and the machine
has rebooted since. dcann cluster status shows which nodes have a clock warning.

The command affects only the selected node. It cannot confirm a clock that differs from most nodes
by more than 5 s.`,
		Example:     `  dcann cluster confirm-clock --config D/n1/node.yaml`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	return atNode(a, c, func(ctx context.Context, op *admin, _ []string) error {
		var r wire.ClockReport
		if err := op.Call(ctx, http.MethodPost, wire.PathClock, nil, &r); err != nil {
			return err
		}

		return a.Show(r, func(w io.Writer) {
			_ = program.PrintLine(w, "it is %s on node %s, which takes that to be right from now on",
				r.Time.Format(time.RFC3339), text.EscapeControls(r.Node))
			if r.Doubt == "" {
				_ = program.PrintLine(w, "nothing spoke against it")
			}
			writeAhead(w, r)
		})
	})
}

// writeAhead prints the log entries whose timestamps are later than the node's clock. It prints nothing unless the registry's
// time is ahead of that clock.
func writeAhead(w io.Writer, r wire.ClockReport) {
	if r.Ahead == 0 {
		return
	}

	ahead := (time.Duration(r.Ahead) * time.Millisecond).Round(time.Second)
	_ = program.PrintLine(w, "registry time is %s ahead of the clock of node %s, which says %s: see \"A wrong clock\" in docs/runbook.md",
		ahead, text.EscapeControls(r.Node), r.Time.Format(time.RFC3339))
	if r.Count == 0 {
		_ = program.PrintLine(w, "no entry of the log is dated later than that: only the policy is")
		return
	}

	_ = program.PrintLine(w, "%d entries of the log are dated later than that:", r.Count)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "POSITION\tTIME\tTYPE\tRECORD")
	for _, e := range r.Written {
		fmt.Fprintf(t, "%d\t%s\t%s\t%s\n", e.Position, e.Time, text.EscapeControls(e.Type), text.EscapeControls(program.FormatEventSubject(e)))
	}
	_ = t.Flush()
	if more := r.Count - uint64(len(r.Written)); more > 0 {
		_ = program.PrintLine(w, "and %d more after these", more)
	}
}
