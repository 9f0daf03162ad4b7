package companycmd

import (
	"context"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

func NewFetchCommand(s *cli.Session) *cobra.Command {
	return cli.Group("fetch", "use what a person has granted, as a company",
		`These commands find the person's vault by proved records, so they need a trust file or a root zone.

GRANT is a file with what dcann fetch grant has printed. If the person has renewed the grant or
changed her vault, they verify the successor, go on with it, and add it to that file.`,
		newFetchGrantCommand(s), newFetchListCommand(s), newFetchGetCommand(s), newFetchAppendCommand(s),
		newFetchReceiptsCommand(s), newFetchGiveUpCommand(s))
}

func newFetchGrantCommand(s *cli.Session) *cobra.Command {
	return atVault(s, &cobra.Command{
		Use:   "grant --key FILE LINK ANSWER",
		Short: "take a person's answer to a request; prints the verified grant",
		Long: `LINK is what dcann request has printed for this person. ANSWER is the URL at which she came
back. The grant is fetched from her vault. It is printed if a proved key of her passport has
signed it, and it says what was asked. If she said no, the exit code is 1.

The identity links that were asked for are verified too. Their claims go to standard error, and
with -o json into the member links.`,
		Example: `  dcann fetch grant --key sign.pem "$link" 'https://shop.example/back?state=…' > alice.grant`,
		Args:    cli.Exactly("LINK", "ANSWER"),
	}, func(ctx context.Context, a *asCompany, args []string) error {
		request, err := grant.ParseLink(args[0])
		if err != nil {
			return cli.Usagef("LINK: %v", err)
		}
		answer, err := answerIn(args[1])
		if err != nil {
			return err
		}
		return a.with(ctx, request.Company, nil, func(c *company.Company) error {
			access, err := c.Accept(ctx, request, answer)
			if err != nil {
				return err
			}
			return showGranted(a.session, access, request.Links)
		})
	})
}

func answerIn(link string) (url.Values, error) {
	answer, err := url.Parse(input.Link(link))
	if err != nil || answer.RawQuery == "" {
		return nil, cli.Usagef("ANSWER: expected the whole URL at which the person came back, in quotes")
	}
	return answer.Query(), nil
}

func showGranted(s *cli.Session, access *company.Access, asks []grant.LinkAsk) error {
	g := access.Grant()
	expires := time.Unix(g.Exp, 0).UTC()
	s.Say("granted by %s until %s", g.Iss, expires.Format(time.RFC3339))
	var links []grant.Attested
	for _, asked := range asks {
		l := access.Link(asked.Kind).Attested
		links = append(links, l)
		s.Say("verified: %s link of %s, assurance %s%s", l.Kind, l.Iss, l.Assurance, render.After(": ", attest.InWords(l)))
	}
	return s.Show(struct {
		Name      grant.Name       `json:"name"`
		Passport  registry.ID      `json:"passport"`
		Provider  registry.ID      `json:"provider"`
		Expires   time.Time        `json:"expires"`
		Locations []string         `json:"locations"`
		Grant     string           `json:"grant"`
		Links     []grant.Attested `json:"links,omitempty"`
	}{g.Name, g.Iss, g.Aud, expires, access.Locations(), g.Text(), links},
		func(w io.Writer) { _ = cli.PrintLine(w, "%s", g.Text()) })
}

func NewTokenCommand(s *cli.Session) *cobra.Command {
	return atVault(s, &cobra.Command{
		Use:   "token --key FILE GRANT",
		Short: "get an access token for a grant, for curl and other clients",
		Long: `Prints a bearer token that is good for a few minutes, and says at which locations. Whoever
has it can use the grant, so send it nowhere else. GRANT is as for dcann fetch.`,
		Example: `  curl -H "Authorization: Bearer $(dcann token --key sign.pem alice.grant)" https://vault.example/s/k3v…/`,
		Args:    cli.Exactly("GRANT"),
	}, func(ctx context.Context, a *asCompany, args []string) error {
		return a.withAccess(ctx, args[0], func(access *company.Access) error {
			t, err := access.TokenSource(ctx).Token()
			if err != nil {
				return err
			}
			a.session.Say("for %s", strings.Join(access.Locations(), " "))
			return a.session.Show(struct {
				Token     string    `json:"token"`
				Expires   time.Time `json:"expires"`
				Locations []string  `json:"locations"`
			}{t.AccessToken, t.Expiry.UTC().Truncate(time.Second), access.Locations()},
				func(w io.Writer) { _ = cli.PrintLine(w, "%s", t.AccessToken) })
		})
	})
}

// receiptLine is a verified receipt as a company's commands print it.
type receiptLine struct {
	grant.ReceiptContent
	Receipt string `json:"receipt"`
	Cursor  string `json:"cursor,omitzero"`
	Fault   string `json:"fault,omitzero"`
}

func newFetchReceiptsCommand(s *cli.Session) *cobra.Command {
	var after string
	c := atVault(s, &cobra.Command{
		Use:   "receipts --key FILE GRANT",
		Short: "list the receipts of all your grants at the vault of one of them",
		Long: `Lists what the vault has signed about your grants, oldest first: given, read, added to,
revoked, replaced, or restored from a backup. Each signature and each chain is checked. If a receipt
is missing or out of order, the exit code is 1. With -o json, each receipt is a line.`,
		Example: `  dcann fetch receipts --key sign.pem alice.grant`,
		Args:    cli.Exactly("GRANT"),
	}, func(ctx context.Context, a *asCompany, args []string) error {
		return a.withGrant(ctx, args[0], func(c *company.Company, g *grant.Grant) (fault error) {
			for r, err := range c.Receipts(ctx, g.Aud, after) {
				if err == nil {
					err = a.printReceipt(r)
				}
				if err != nil {
					return err
				}
				if r.Fault != nil {
					fault = r.Fault
				}
			}
			return fault
		})
	})
	c.Flags().StringVar(&after, "after", "", "only those after the receipt with this `cursor`, which -o json shows")
	return c
}

func (a *asCompany) printReceipt(r company.Receipt) error {
	line := receiptLine{ReceiptContent: r.ReceiptContent, Receipt: r.Text(), Cursor: r.Cursor}
	if r.Fault != nil {
		line.Fault = r.Fault.Error()
	}
	if a.session.Output == "json" {
		text, err := json.Marshal(line)
		if err == nil {
			_, err = a.session.Stdout.Write(append(text, '\n'))
		}
		return err
	}
	event := string(r.Event)
	if r.Event == grant.EventRestored {
		event += ": " + render.RestoredMeans
	}
	return cli.PrintLine(a.session.Stdout, "%s  %s  %s%s%s%s%s", time.Unix(r.Iat, 0).UTC().Format(time.RFC3339), r.Grant, event,
		render.After(" ", r.Path), render.After("/", r.File), render.After(" by ", string(r.Successor)), render.After("  FAULT: ", line.Fault))
}

func newFetchGiveUpCommand(s *cli.Session) *cobra.Command {
	return atVault(s, &cobra.Command{
		Use:     "give-up --key FILE GRANT",
		Short:   "end a grant that you no longer need",
		Long:    `Ends the grant, or its successor, for good. The person sees that in her receipts.`,
		Example: `  dcann fetch give-up --key sign.pem alice.grant`,
		Args:    cli.Exactly("GRANT"),
	}, func(ctx context.Context, a *asCompany, args []string) error {
		return a.withGrant(ctx, args[0], func(c *company.Company, g *grant.Grant) error {
			r, err := c.GiveUp(ctx, g)
			if err != nil {
				return err
			}
			return a.session.Did(receiptLine{ReceiptContent: r.ReceiptContent, Receipt: r.Text()}, "the grant %s has ended", r.Grant)
		})
	})
}
