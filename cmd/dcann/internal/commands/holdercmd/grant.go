package holdercmd

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// NewGrantCommand returns dcann grant.
func NewGrantCommand(s *program.Session) *cobra.Command {
	return cli.Group("grant", "approve, list and revoke permissions",
		`A grant lets one company read, or add to, some of your strands, for a purpose and a time.
Your vault keeps it and enforces it. No registry sees it.

GRANT is the name of a grant, or its beginning as dcann grant list shows it. The name or
identifier of a company stands for all grants to it that have not ended.`,
		newGrantApproveCommand(s), newGrantDenyCommand(s), newGrantListCommand(s), newGrantShowCommand(s),
		newGrantRenewCommand(s), newGrantRevokeCommand(s), newGrantConfirmCommand(s), newGrantOpenCommand(s))
}

const sinceUsage = "give records only from this month on, such as 2026-06; no earlier than the company asks for"

// lifeFlag is --days.
type lifeFlag struct {
	days int
	flag *pflag.Flag
}

func (l *lifeFlag) add(c *cobra.Command, preset int, usage string) {
	c.Flags().IntVar(&l.days, "days", preset, usage)
	l.flag = c.Flags().Lookup("days")
}

func (l *lifeFlag) life() (registry.Days, error) {
	if l.flag.Changed && (l.days < 1 || l.days > int(grant.MaxLife)) {
		return 0, program.Usagef("--days %d: expected 1 to %d", l.days, int(grant.MaxLife))
	}
	return registry.Days(l.days), nil
}

// readRequest returns the request in a link, or on standard input for "-". A link that was wrapped comes in parts.
func readRequest(ctx context.Context, s *program.Session, parts []string) (*grant.Request, error) {
	link := strings.Join(parts, "")
	if link == "-" {
		text, err := s.ReadStdin(ctx, "the link", 4*grant.MaxText)
		if err != nil {
			return nil, err
		}
		link = string(text)
	}
	r, err := grant.ParseLink(input.Link(link))
	if err != nil {
		return nil, program.Usage(err)
	}
	return r, nil
}

type grantApproveOptions struct {
	Access
	strands []string
	showing holder.Showing
	days    lifeFlag
	since   cli.MonthFlag
	link    []string
}

func newGrantApproveCommand(s *program.Session) *cobra.Command {
	opts := new(grantApproveOptions)
	c := &cobra.Command{
		Use:   "approve LINK",
		Short: "approve a company's request; prints the response link",
		Long: `Checks that the request in a link is signed by an accredited company, asks for no more than
it is accredited for, and sends the answer to its own domain. It then shows the request in
words, with the name that the registry has, and asks you. If you say yes, it signs the grant
and hands it to your vault.

If the request asks for records, such as purchases since January, you see how many you would give.
With --since you give fewer months.

If the request asks for one of your identity links, you see the values that it would show. A
claim that the company calls optional is left out, unless you agree to it or name it with --show.

If the request asks for a sign-in, the answer proves that you hold your passport. You give no new
grant if a live one covers the request.

It prints a link: open that in your browser to tell the company. If you say no, the link
says so, and the exit code is 1. LINK may be - for standard input.`,
		Example: `  dcann grant approve 'https://wallet.example/#request=eyJ…'
  dcann grant approve --strand purchases --days 30 --yes "$link"`,
		Args: cli.AtLeast("LINK"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.link = args
			return opts.withDevice(c.Context(), func(dev *holder.Device) error { return runGrantApprove(c.Context(), opts, dev) })
		},
	}
	opts.AddFlags(s, c, true)
	c.Flags().StringSliceVar(&opts.strands, "strand", nil,
		"the strands to grant, all in one vault (default: all that have only such data)")
	c.Flags().StringSliceVar(&opts.showing.Links, "link", nil,
		"the identity links to show, as dcann link list names them (default: those that last longest)")
	c.Flags().StringSliceVar(&opts.showing.Claims, "show", nil, "optional claims that you agree to show, such as given_name")
	opts.days.add(c, 0, "a shorter life than the company asks for")
	c.Flags().Var(&opts.since, "since", sinceUsage)
	return c
}

func runGrantApprove(ctx context.Context, opts *grantApproveOptions, dev *holder.Device) error {
	life, err := opts.days.life()
	if err != nil {
		return err
	}
	r, err := readRequest(ctx, opts.session, opts.link)
	if err != nil {
		return err
	}

	p, stop, err := dev.OpenFor(ctx, r)
	defer stop()
	if err != nil {
		return err
	}

	opts.showing.Ask = opts.prompt.Asks()
	answer, err := p.Consent.Approve(ctx, r, opts.strands, life, string(opts.since), opts.showing)
	if err != nil {
		return err
	}
	if err := showAnswer(opts.session, answer); err != nil || answer.Yes() {
		return err
	}
	return holder.ErrDeclined
}

func showAnswer(s *program.Session, answer holder.Answer) error {
	if g := answer.Grant; g != nil {
		s.Say("granted. To revoke it: dcann grant revoke %s", short(g))
	}
	if answer.SignedIn {
		s.Say("to sign in, open this link within 5 minutes, in the browser where you began. Give it to nobody:")
	} else {
		s.Say("to tell the company your answer, open this link:")
	}
	return s.Show(answer, func(w io.Writer) { _ = program.PrintLine(w, "%s", answer.Link) })
}

type grantDenyOptions struct {
	Access
	link []string
}

func newGrantDenyCommand(s *program.Session) *cobra.Command {
	opts := new(grantDenyOptions)
	c := &cobra.Command{
		Use:   "deny LINK",
		Short: "deny a company's request; prints the response link",
		Long: `Prints the link that tells the company that your answer is no. It says nothing about you.
You need not answer a request at all. If your vault has not answered an earlier yes to this
request, that grant is revoked.`,
		Example: `  dcann grant deny 'https://wallet.example/#request=eyJ…'`,
		Args:    cli.AtLeast("LINK"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.link = args
			return withPassportToRevoke(c.Context(), opts, runGrantDeny)
		},
	}
	opts.AddFlags(s, c, false)
	return c
}

func runGrantDeny(ctx context.Context, opts *grantDenyOptions, p *holder.Passport) error {
	r, err := readRequest(ctx, opts.session, opts.link)
	if err != nil {
		return err
	}
	answer, err := p.Consent.Deny(ctx, r)
	if err != nil {
		return err
	}
	return showAnswer(opts.session, answer)
}

type grantOpenOptions struct {
	Access
	licence string
	shapes  cli.ShapeFlags
	days    lifeFlag
	strands []string
}

func newGrantOpenCommand(s *program.Session) *cobra.Command {
	opts := new(grantOpenOptions)
	c := &cobra.Command{
		Use:   "open STRAND… --licence URI",
		Short: "let anyone read public strands under a licence; prints the grant's name",
		Long: `Lets anyone read public strands without a token. Your vault names the licence in each answer,
and writes no receipts of reads. Copies that were made stay when you revoke it.`,
		Example: `  dcann grant open recipes --licence https://creativecommons.org/licenses/by/4.0/`,
		Args:    cli.AtLeast("STRAND"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.strands = args
			return withPassport(c.Context(), opts, runGrantOpen)
		},
	}

	opts.AddFlags(s, c, true)
	c.Flags().StringVar(&opts.licence, "licence", "", "`URI` of the licence")
	opts.shapes.Add(c.Flags(), "only the records of these shapes, such as listening (default: all files)")
	opts.days.add(c, 365, "life of the grant")
	cli.Required(c, "licence")
	return c
}

func runGrantOpen(ctx context.Context, opts *grantOpenOptions, p *holder.Passport) error {
	life, err := opts.days.life()
	if err != nil {
		return err
	}
	shapes, _, since, err := opts.shapes.Read()
	if err != nil {
		return err
	}
	g, err := p.Consent.Publish(ctx, opts.strands, opts.licence, life, shapes, since)
	if err != nil {
		return err
	}
	return opts.session.ShowName(g, "grant", string(g.Name))
}
