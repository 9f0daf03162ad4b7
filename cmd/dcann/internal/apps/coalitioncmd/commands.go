package coalitioncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/coalition"
	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// Paths on the admin socket.
const (
	pathStatus  = "/status"
	pathPoll    = "/poll"
	pathPublish = "/publish"
)

func NewCommand(session *program.Session) *cobra.Command {
	c := serving.ConfigureServerCommand(Kind, session, &cobra.Command{
		Use:   "coalition --coalition DID --sign-key FILE --questions FILE --class CLASS --data DIR",
		Short: "run a server that publishes statistics for peer comparison",
		Long: `Runs a coalition, which serves an offer and its questions on its accredited domain. Holders who
accept store their answers in their own vaults. After each period, the coalition reads the answers
and publishes a table of counts with added noise. It stores no answers.

Like a gate, it needs --trust, or --zone and --zone-root.`,
		Example: `  dcann coalition --coalition did:dcann:fr:b… --sign-key sign.pem --questions savings.json \
    --class AgeRange,FinancialStatus --data ./coalition --trust trust.txt
  dcann coalition --config /etc/dcann/coalition.yaml`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})
	c.AddCommand(newStatusCommand(session), newPublishCommand(session))
	return c
}

func newStatusCommand(a *program.Session) *cobra.Command {
	return serving.ConfigureAdminCommand(Kind, a, &cobra.Command{
		Use:   "status",
		Short: "show the members at each vault, and when the next table is due",
		Long: `Shows the results of the running coalition's last poll of the vaults. Keep these numbers private:
they have no added noise, so they reveal when a single person joins.`,
		Example:     "  dcann coalition status --config coalition.yaml",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, func(ctx context.Context, o *settings.AdminClient, _ []string) error {
		var s coalition.Status
		if err := o.Call(ctx, http.MethodPost, pathStatus, nil, &s); err != nil {
			return err
		}
		return a.Show(s, func(w io.Writer) { program.PrintTable(w, statusRows(s)) })
	})
}

func statusRows(s coalition.Status) [][]string {
	rows := [][]string{{"benchmark", s.Benchmark}, {"state", cmp.Or(s.Problem, s.Failure, "ready")},
		{"published", cmp.Or(s.Published, "nothing yet")}, {"next", s.Next + ", due " + s.Due.Format(time.DateOnly)}}
	if s.Count != nil {
		rows = append(rows, []string{"last count", inWords(s.Count)})
	}
	if s.Polled.IsZero() {
		return append(rows, []string{"last poll", "none since the start"}, []string{"members", "not known yet"})
	}

	rows = append(rows, []string{"last poll", s.Polled.UTC().Format(time.RFC3339)})
	if len(s.Gates) != 1 {
		rows = append(rows, []string{"members", fmt.Sprintf("%d in all", membersIn(s))})
	}
	for _, provider := range slices.Sorted(maps.Keys(s.Gates)) {
		gate := s.Gates[provider]
		rows = append(rows, []string{"members", fmt.Sprintf("%d at %s: %s", gate.Members, provider, cmp.Or(gate.Problem, "ok"))})
	}
	return rows
}

func membersIn(s coalition.Status) (all int) {
	for _, gate := range s.Gates {
		all += gate.Members
	}
	return all
}

// warnIfFew warns if n, the number of members, is below compare.MinGroupSize. It reports whether it warned.
func warnIfFew(a *program.Session, n int) bool {
	if n < compare.MinGroupSize {
		a.Say("WARNING: a group needs %d members to be compared, and the table has only %d in all. Once this table is published, "+
			"no larger one can replace it in the same period.",
			compare.MinGroupSize, n)
	}
	return n < compare.MinGroupSize
}

// askIfFew polls the vaults to count the members in the comparison, and asks for confirmation if there are too few to compare.
// Once the table of results is published, a larger one cannot replace it in the same period.
func askIfFew(ctx context.Context, a *program.Session, o *settings.AdminClient) (asked bool, _ error) {
	var s coalition.Status
	if err := o.Call(ctx, http.MethodPost, pathPoll, nil, &s); err != nil || !warnIfFew(a, membersIn(s)) {
		return false, err
	}
	yes, err := a.AskYesNo(ctx, "Publish it all the same?")
	if err == nil && !yes {
		err = errors.New("you said no, so nothing was published")
	}
	return true, err
}

func newPublishCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "publish",
		Short: "read all answers now, and publish the table of this period",
		Long: `Publishes the current period's table now, before the period ends. Each period has only one table, so
later answers count towards the next. With fewer than 200 members, no group can be compared, so the
command warns, and prompts in a terminal.

If a vault is unreachable, nothing is published and the exit code is 3.`,
		Example:     "  dcann coalition publish --config coalition.yaml",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
	}
	partial := c.Flags().Bool("partial", false, "publish without unreadable answers, and without vaults that exceed max-members")
	return serving.ConfigureAdminCommand(Kind, a, c, func(ctx context.Context, o *settings.AdminClient, _ []string) (err error) {
		var asked bool
		if (&cli.Prompt{Session: a}).IsInteractive() {
			if asked, err = askIfFew(ctx, a, o); err != nil {
				return err
			}
		}
		var count coalition.TallyResult
		if err := o.Call(ctx, http.MethodPost, fmt.Sprintf("%s?partial=%t", pathPublish, *partial), nil, &count); err != nil {
			return err
		}
		if !asked {
			warnIfFew(a, count.Outcomes[coalition.Counted])
		}
		return a.Show(count, func(w io.Writer) { _ = program.PrintLine(w, "published %s", inWords(&count)) })
	})
}

func inWords(c *coalition.TallyResult) string {
	var parts []string
	for _, o := range coalition.GrantOutcomes {
		if n := c.Outcomes[o]; n > 0 || o == coalition.Counted {
			parts = append(parts, fmt.Sprintf("%d %s", n, o))
		}
	}
	return c.Period + ": " + strings.Join(parts, ", ")
}
