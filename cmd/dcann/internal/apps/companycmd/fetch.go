package companycmd

import (
	"context"
	"io"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

func NewFetchCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("fetch", "access a holder's data under a grant",
		`These commands locate the holder's vault through verified records, so they need a trust file or a
root zone.

GRANT is a file with the output of dcann fetch grant. If the holder renews the grant or changes
vaults, a successor replaces the grant. The commands verify the successor, use it, and append it to
the file.`,
		newFetchGrantCommand(s), newFetchListCommand(s), newFetchGetCommand(s), newFetchRecordsCommand(s),
		newFetchAppendCommand(s), newFetchReceiptsCommand(s), newFetchSuccessorCommand(s), newFetchGiveUpCommand(s))
}

type fetchGrantOptions struct {
	companyOptions
	link, answer string
}

func newFetchGrantCommand(s *program.Session) *cobra.Command {
	opts := &fetchGrantOptions{companyOptions: companyOptions{session: s}}
	return opts.addVaultFlags(&cobra.Command{
		Use:   "grant --key FILE LINK ANSWER",
		Short: "verify a holder's answer to a request; prints the grant",
		Long: `Fetches a grant from the holder's vault, and prints it if it matches the request and is signed by a
verified key of the holder's passport. LINK is the output of dcann request for this holder. ANSWER
is the URL that the holder was redirected to. The exit code is 1 if the holder denied the request.

Requested identity links are also verified. Their claims go to standard error, or to the "links"
member with -o json.

If LINK requests a sign-in, that is verified too, and the grant may be an existing one that covers
the request. For a sign-in alone, the command prints the holder's passport identifier. It keeps no
state, so you must accept each LINK only once, and only from the session that it was created for.`,
		Example:     `  dcann fetch grant --key sign.pem "$link" 'https://shop.example/back?state=…' > alice.grant`,
		Args:        cli.ExactArgs("LINK", "ANSWER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.link = args[0]
			opts.answer = args[1]
			return runFetchGrant(c.Context(), opts)
		},
	})
}

func runFetchGrant(ctx context.Context, opts *fetchGrantOptions) error {
	request, err := grant.ParseLink(opts.link)
	if err != nil {
		return errtag.Usagef("LINK: %v", err)
	}
	answer, err := answerIn(opts.answer)
	if err != nil {
		return err
	}

	return opts.withCompany(ctx, request.Company, nil, func(c *company.Company) error {
		if request.SignIn {
			in, err := c.SignIn(ctx, request, answer)
			if err != nil {
				return err
			}
			return showSignIn(opts.session, in, request.Links)
		}

		access, err := c.Accept(ctx, request, answer)
		if err != nil {
			return err
		}
		if since := access.Grant().Since; since > request.Since {
			opts.session.Say("the holder chose a later start month than you asked for: the grant covers records from %s on", since)
		}
		return showGranted(opts.session, access, request.Links)
	})
}

func answerIn(link string) (url.Values, error) {
	answer, err := url.Parse(input.CleanURL(link))
	if err != nil || answer.RawQuery == "" {
		return nil, errtag.Usagef("argument ANSWER: expected the whole URL that the person was redirected to, in quotes")
	}
	return answer.Query(), nil
}

func showSignIn(s *program.Session, in *company.SignIn, asks []grant.LinkAsk) error {
	s.Say("signed in: %s", in.Passport)
	if in.Access != nil {
		return showGranted(s, in.Access, asks)
	}
	return s.Show(struct {
		Passport registry.ID `json:"passport"`
	}{in.Passport}, func(w io.Writer) { _ = program.PrintLine(w, "%s", in.Passport) })
}

func showGranted(s *program.Session, access *company.Access, asks []grant.LinkAsk) error {
	g := access.Grant()
	expires := time.Unix(g.Exp, 0).UTC()
	s.Say("access granted by %s until %s", g.Iss, expires.Format(time.RFC3339))

	var links []grant.Attested
	for _, asked := range asks {
		l := access.Link(asked.Kind).Attested
		links = append(links, l)
		s.Say("verified: %s link issued by the attestor %s, assurance %s%s",
			l.Kind, l.Iss, l.Assurance, text.PrefixIfNotEmpty(": ", attest.FormatClaims(l)))
	}

	return s.Show(struct {
		Name      grant.Name       `json:"name"`
		Passport  registry.ID      `json:"passport"`
		Provider  registry.ID      `json:"provider"`
		Expires   time.Time        `json:"expires"`
		Since     string           `json:"since,omitempty"`
		Locations []string         `json:"locations"`
		Grant     string           `json:"grant"`
		Links     []grant.Attested `json:"links,omitempty"`
	}{g.Name, g.Iss, g.Aud, expires, g.Since, access.Locations(), g.Text(), links},
		func(w io.Writer) { _ = program.PrintLine(w, "%s", g.Text()) })
}
