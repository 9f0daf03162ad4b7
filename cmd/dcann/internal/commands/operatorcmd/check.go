package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterCheckCommand(a *program.Session) *cobra.Command {
	var full bool
	var without []string
	c := &cobra.Command{
		Use:   "check --config FILE [--full | --without NAME,…]",
		Short: "check that all nodes have the same state, or that one can be stopped",
		Long: `Checks that all nodes have the same state, by comparing their running hashes of all applied entries
at one index. It prints any problem and its fix next to the node. The exit code is 1 if a node
differs or does not respond.

--full also detects disk corruption. Every node reads its Raft log and all its rows, and compares
the rows with the hash, which takes as long as reading the disk. The queried node then verifies the
signatures of all changed records as a client would, using at most half a core. If a record is
unverifiable, the exit code is 1, and the error gives the time of the first bad entry ("histories"
in JSON). Records that cannot be checked yet, or remain after an explicit --timeout, are reported as
unchecked, and do not affect the exit code.

--without NAME only checks whether that node can be stopped now. Run it before each stop in a
rolling upgrade, once the previous node has restarted. The other voters must form a healthy
majority, and must have contacted the leader since the command started. A voter whose certificate
has expired does not count. The command waits until --retry expires, then exits with 3. It exits
with 1 immediately if NAME is not a member, or the cluster is too small to lose it.

If a wrong clock has left registry time in the future, the check also lists the writes since then.`,
		Example: `  dcann cluster check --config D/n1/node.yaml
  dcann cluster check --config D/n1/node.yaml --full -o json
  dcann cluster check --config D/n1/node.yaml --without n2 --retry 2m
  dcann cluster check --config D/n1/node.yaml --without n3,n4`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	c.Flags().BoolVar(&full, "full", false, "also read every row of every node, and verify the stored signatures")
	c.Flags().StringSliceVar(&without, "without", nil, "only check that the nodes with these `names` can be stopped together now")

	return atNode(a, c, func(ctx context.Context, op *admin, _ []string) error {
		if c.Flags().Changed("without") {
			if full {
				return errtag.Usagef("--without reads no rows: give either --without or --full")
			}
			return runCheckWithout(ctx, op, without)
		}

		return runCheck(ctx, op.long(c), full)
	})
}

func runCheck(ctx context.Context, op *admin, full bool) error {
	began := time.Now()
	var r checkResult
	if err := op.Call(ctx, http.MethodGet, wire.PathClock, nil, &r.Clock); err != nil {
		return err
	}
	refused := op.Call(ctx, http.MethodPost, wire.PathCheck, wire.Check{Full: full}, &r.CheckReport)
	if refused != nil && r.Clock.Ahead == 0 {
		return refused
	}

	if full && refused == nil {
		r.Histories = op.verifyHistories(ctx, r.CheckReport, began)
		if r.Histories.Incomplete != "" {
			op.app.Say("WARNING: not all histories were checked: %s", r.Histories.Incomplete)
		}
	}

	err := op.app.Show(r, func(w io.Writer) {
		if refused == nil {
			writeCheck(w, r.CheckReport)
		}
		if r.Histories != nil {
			_ = program.PrintLine(w, "%s", describeHistories(r.Histories))
		}
		writeAhead(w, r.Clock)
	})
	if err := errors.Join(refused, err); err != nil {
		return err
	}
	return errors.Join(checkAllEqual(r.CheckReport), checkVerifiable(r.Histories))
}

// checkResult is the output of "dcann cluster check".
type checkResult struct {
	wire.CheckReport
	Clock wire.ClockReport `json:"clock"` // the queried node's clock

	Histories *wire.HistoryCheck `json:"histories,omitzero"` // result of --full, which verifies each record's history
}

func writeCheck(w io.Writer, r wire.CheckReport) {
	var rows [][]string
	for _, n := range r.Nodes {
		text := n.Hash
		if n.Hash == "" {
			text = "no answer"
		}
		if n.Problem != "" {
			text += "  " + n.Problem
		}
		rows = append(rows, []string{n.Name, text})
	}
	program.PrintLabelledRows(w, 12, rows)

	what := "hashes"
	if r.Full {
		what = "hashes and all rows"
	}
	wrong, silent := faults(r)
	switch {
	case len(wrong) > 0:
		_ = program.PrintLine(w, "NOT IN ORDER at index %d: %s", r.Index, strings.Join(wrong, ", "))
	case len(silent) > 0:
		_ = program.PrintLine(w, "equal: %s of %d of %d nodes at index %d; no answer from %s",
			what, len(r.Nodes)-len(silent), len(r.Nodes), r.Index, strings.Join(silent, ", "))
	default:
		_ = program.PrintLine(w, "equal: %s of %d nodes at index %d", what, len(r.Nodes), r.Index)
	}
}

// The function faults returns two lists of node names: the nodes that differ or are damaged, and the nodes that did not respond.
func faults(r wire.CheckReport) (wrong, silent []string) {
	for _, n := range r.Nodes {
		switch {
		case n.Hash == "":
			silent = append(silent, n.Name)
		case n.Problem != "":
			wrong = append(wrong, n.Name)
		}
	}
	return wrong, silent
}

// checkAllEqual returns an error unless the report shows that all nodes have the same state.
func checkAllEqual(r wire.CheckReport) error {
	switch wrong, silent := faults(r); {
	case len(wrong) > 0:
		return fmt.Errorf("the check found a problem on %s: the line of each node shows the problem and its fix",
			strings.Join(wrong, " and "))
	case len(silent) > 0:
		return fmt.Errorf("%s did not answer, so it is not known whether all nodes have the same state: start it and check again",
			strings.Join(silent, " and "))
	}
	return nil
}
