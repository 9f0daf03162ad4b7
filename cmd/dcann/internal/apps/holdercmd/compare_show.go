package holdercmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// comparisonView is the result of "dcann compare show".
type comparisonView struct {
	Period string              `json:"period"`
	Edges  compare.RangeBounds `json:"edges"`
	Group  compare.GroupFilter `json:"group"`
	compare.Distribution
	Answer compare.Answer          `json:"answer,omitzero"`
	Rank   *compare.PercentileRank `json:"rank,omitzero"`
}

func newCompareShowCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "show DID [NAME=FROM..TO…]",
		Short: "show a group's results, and your rank",
		Long: `Downloads and verifies the whole table, and totals your group locally, so nobody learns which group
you chose. By default the group is all members. NAME=FROM..TO narrows it to the ranges from FROM to
TO, and NAME=NUMBER to one range.

Groups of fewer than 200 get no chart or rank, because the noise would dominate.`,
		Example:     "  dcann compare show did:dcann:xz:b… age=30..49",
		Args:        cli.MinimumArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runCompareShow)
}

func runCompareShow(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	c, err := fetchCoalition(ctx, p, opts.args[0])
	if err != nil {
		return err
	}
	q := c.Questions
	group, err := typedRanges(q, q.Names()[:len(q.By)], opts.args[1:])
	if err != nil {
		return err
	}

	table, err := c.FetchTable(ctx)
	if err != nil {
		return err
	}
	s := comparisonView{Period: table.Period, Edges: q.Edges, Group: group, Distribution: table.DistributionForGroup(group)}

	answer, counts, err := p.Coalitions.ReadAnswer(ctx, c)
	if err != nil {
		return err
	}
	s.Answer = answer
	if answer != nil {
		s.Rank = s.Distribution.PercentileRank(answer[compare.RankedQuestionName])
		if !counts {
			opts.session.Say("your answer cannot be counted now: give the coalition access to it with dcann compare answer")
		}
	}

	return opts.session.Show(s, func(w io.Writer) { s.print(w, c) })
}

func (s comparisonView) print(w io.Writer, c *compare.CoalitionClient) {
	q := c.Questions
	texts := c.Questions.Texts["en"]

	who := []string{}
	for _, name := range q.Names() {
		if span, ok := s.Group[name]; ok {
			who = append(who, texts[name]+": "+q.By[name].FormatRanges(span[0], span[1]))
		}
	}
	if len(who) == 0 {
		who = []string{"All members"}
	}

	_ = program.PrintLine(w, "%s, %s, by %s", texts["title"], s.Period, c.Party.Record.Name)
	if s.Size < compare.MinGroupSize {
		_ = program.PrintLine(w, "%s. That is fewer than %d people: too few to compare.", strings.Join(who, "; "), compare.MinGroupSize)
		return
	}
	_ = program.PrintLine(w, "%s. That is %d people, ±%d.", strings.Join(who, "; "), s.Size, s.SizeError)

	const width = 30 // length of the longest bar
	rows := [][]string{{texts[compare.RankedQuestionName], fmt.Sprintf("People, ±%d", s.CountError), ""}}
	for i, n := range s.Counts {
		bar := strings.Repeat("█", int(max(n, 0)*width/slices.Max(s.Counts)))
		if s.Answer != nil && s.Answer[compare.RankedQuestionName] == i {
			bar += " ← you"
		}
		rows = append(rows, []string{q.Edges.FormatRanges(i, i), fmt.Sprint(max(n, 0)), bar})
	}
	program.PrintTable(w, rows)

	if r := s.Rank; r != nil {
		_ = program.PrintLine(w, "About %d%% have less than you: between %d%% and %d%%.", r.Percent, r.Low, r.High)
	} else {
		_ = program.PrintLine(w, "To see your rank: dcann compare answer")
	}
}
