package holdercmd

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
)

func NewCompareCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("compare", "compare your answers with those of your peers",
		`A coalition asks a few questions with fixed answer ranges. Your answer stays in your vault, where
the coalition can read it until you withdraw it. After each period, the coalition publishes counts
with added noise. DID is the coalition's identifier.`,
		newCompareQuestionsCommand(s), newCompareAnswerCommand(s), newCompareShowCommand(s), newCompareWithdrawCommand(s))
}

func fetchCoalition(ctx context.Context, p *holder.Passport, typed string) (*compare.CoalitionClient, error) {
	id, err := program.ParseID(typed)
	if err != nil {
		return nil, err
	}
	return p.Coalitions.FetchOfferAndQuestions(ctx, id)
}

func newCompareQuestionsCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:         "questions DID",
		Short:       "show a coalition's questions",
		Long:        "Shows each question's name and text, and the lower bounds of its ranges.",
		Example:     "  dcann compare questions did:dcann:xz:b…",
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runCompareQuestions)
}

func runCompareQuestions(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	c, err := fetchCoalition(ctx, p, opts.args[0])
	if err != nil {
		return err
	}
	q := c.Questions
	return opts.session.Show(q, func(w io.Writer) {
		_ = program.PrintLine(w, "%s asks, for a table each %s: %s", c.Party.Record.Name, q.Every, q.Texts["en"]["title"])
		rows := [][]string{{"NAME", "QUESTION", "RANGES FROM"}}
		for _, name := range q.Names() {
			rows = append(rows, []string{name, q.Texts["en"][name], strings.Trim(fmt.Sprint(q.RangeBoundsOf(name)), "[]")})
		}
		program.PrintTable(w, rows)
	})
}

// decimals matches a number that ends in one or two decimal places. Three digits after the separator would be a thousands group.
var decimals = regexp.MustCompile(`^(.*\d)([.,])(\d\d?)$`)

// roundedDown parses a decimal number and rounds it down. Answer ranges begin at whole numbers, so the rounded number is always
// in the same range as the original.
func roundedDown(typed string) (int64, error) {
	m := decimals.FindStringSubmatch(input.TrimSpaceAndQuotes(typed))
	if m == nil || strings.Contains(m[1], m[2]) {
		return strconv.ParseInt(input.NormaliseInt(typed), 10, 64)
	}
	n, err := strconv.ParseInt(input.NormaliseInt(m[1]), 10, 63)
	if m[1][0] == '-' && strings.Trim(m[3], "0") != "" {
		n--
	}
	return n, err
}

// typedRanges parses arguments of the form NAME=NUMBER or NAME=FROM..TO. For each name, it returns the indexes of the first and
// last matching answer range.
func typedRanges(q *compare.Questions, names, args []string) (compare.GroupFilter, error) {
	all := compare.GroupFilter{}
	for _, arg := range args {
		name, typed, ok := strings.Cut(arg, "=")
		name = strings.ToLower(input.TrimSpaceAndQuotes(name))
		if _, twice := all[name]; !ok || twice || !slices.Contains(names, name) {
			return nil, errtag.Usagef("%.40q: expected NAME=NUMBER, with each name only once. The names are %s", arg,
				strings.Join(names, ", "))
		}

		from, to, isSpan := strings.Cut(typed, "..")
		if !isSpan {
			to = from
		}
		var span [2]int
		for i, text := range []string{from, to} {
			n, err := roundedDown(text)
			span[i] = q.RangeBoundsOf(name).RangeIndex(n)
			switch {
			case err != nil:
				return nil, errtag.Usagef("%.40q: expected a number without a unit, such as 850 or 850.50", arg)
			case span[i] < 0:
				return nil, errtag.Usagef("%.40q is too low: the lowest answer that this question allows is %d",
					arg, q.RangeBoundsOf(name)[0])
			case span[i] < span[0]:
				return nil, errtag.Usagef("%.40q: expected the lower number first", arg)
			}
		}
		all[name] = span
	}
	return all, nil
}

type compareAnswerOptions struct {
	WalletOptions
	provider   string
	invitation string
	coalition  string
	numbers    []string
}

func newCompareAnswerCommand(s *program.Session) *cobra.Command {
	opts := new(compareAnswerOptions)
	c := &cobra.Command{
		Use:   "answer DID NAME=NUMBER…",
		Short: "answer a coalition's questions, or change your answer",
		Long: `Stores the range that each number falls in, not the number itself, in a separate strand. It then
shows the coalition's request, and prompts you to grant it. The coalition sees your ranges and your
passport. Everyone else sees only counts with added noise.`,
		Example:     "  dcann compare answer did:dcann:xz:b… age=34 income=31000 value=12000",
		Args:        cli.MinimumArgs("DID", "NAME=NUMBER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.coalition = args[0]
			opts.numbers = args[1:]
			return withPassport(c.Context(), opts, runCompareAnswer)
		},
	}

	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.provider, "provider", "",
		"identifier of the provider that stores the answer (default: your strands' provider)")
	c.Flags().StringVar(&opts.invitation, "invitation", "", invitationHelp)
	return c
}

func runCompareAnswer(ctx context.Context, opts *compareAnswerOptions, p *holder.Passport) error {
	c, err := fetchCoalition(ctx, p, opts.coalition)
	if err != nil {
		return err
	}

	q := c.Questions
	answer := compare.Answer{}
	typed, err := typedRanges(q, q.Names(), opts.numbers)
	if err != nil {
		return err
	}
	for _, name := range q.Names() {
		span, ok := typed[name]
		answer[name] = span[0]
		if !ok || span[0] != span[1] {
			return errtag.Usagef("an answer is missing or is a range: expected %s=NUMBER (%s), with one number",
				name, q.Texts["en"][name])
		}
	}

	for _, name := range q.Names() {
		opts.session.Say("%s: %s", q.Texts["en"][name], q.RangeBoundsOf(name).FormatRanges(answer[name], answer[name]))
	}
	g, err := p.Coalitions.SubmitAnswer(ctx, c, answer, registry.ID(program.NormaliseID(opts.provider)), opts.invitation)
	if err != nil {
		return err
	}

	if len(c.Offer.Links) > 0 {
		opts.session.Say("your answer counts only in comparison tables that are made before your identity link expires: " +
			"after that, get a new link, and answer again")
	}
	return opts.session.ReportSuccess(map[string]any{"answer": answer, "grant": g.Name}, "your answer counts from the next table on")
}

func newCompareWithdrawCommand(s *program.Session) *cobra.Command {
	opts := &argsOptions{revoking: true}
	return opts.bind(s, &cobra.Command{
		Use:         "withdraw DID",
		Short:       "revoke your answer, and delete it",
		Long:        "Revokes the coalition's grant, and deletes the strand with your answer. Published tables do not change.",
		Example:     "  dcann compare withdraw did:dcann:xz:b…",
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, runCompareWithdraw)
}

func runCompareWithdraw(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	id, err := program.ParseID(opts.args[0])
	if err != nil {
		return err
	}
	if err := p.Coalitions.WithdrawAnswers(ctx, id); err != nil {
		return err
	}
	return opts.session.ReportSuccess(map[string]any{"withdrawn": id}, "your answer is deleted, and is in no later table")
}
