package holdercmd

import (
	"context"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry/grant"
)

func NewLinkCommand(s *cli.Session) *cobra.Command {
	return cli.Group("link", "tie your passport to identities that you have already",
		`An attestor, such as your bank or your telephone company, confirms that your passport is its
customer's. That link counts for at most 90 days. It lies in your vault, in the strand
identity-links. A company sees only the claims that it asks for and that you agree to, when you
type dcann grant approve. dcann org list --role attestor shows the attestors.`,
		newLinkGetCommand(s), newLinkAddCommand(s), newLinkListCommand(s), newLinkRemoveCommand(s))
}

func addLinkPlace(c *cobra.Command, at *holder.LinkPlace) {
	c.Flags().StringVar((*string)(&at.Provider), "provider", "", "the vault for your first link (default: that of your strands)")
	c.Flags().StringVar(&at.Invitation, "invitation", "", invitationHelp)
}

func linked(s *cli.Session, l *holder.Link) error {
	return s.Did(l, "%s confirms until %s: %s", l.By, l.Expires.Format(time.DateOnly), attest.InWords(l.Attested))
}

func newLinkGetCommand(s *cli.Session) *cobra.Command {
	var at holder.LinkPlace
	var kind string
	var wait time.Duration
	c := holding(s, &cobra.Command{
		Use:   "get ATTESTOR",
		Short: "get or renew a link, by logging in at an attestor",
		Long: `Prints an address, and waits. Open it in a browser on this machine, and log in as you always do at
that attestor. The link is verified, and kept in your vault. The attestor learns your passport.`,
		Example: `  dcann link get --kind mobile did:dcann:xz:b…`,
		Args:    cli.Exactly("ATTESTOR"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		id, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		l, err := h.GetLink(ctx, id, grant.LinkKind(kind), at, wait, func(name, url string) {
			s.Say("to log in at %s, open this address in a browser on this machine:", name)
			if s.Output == "json" {
				s.Say("%s", url)
			} else {
				_ = cli.PrintLine(s.Stdout, "%s", url)
			}
		})
		if err != nil {
			return err
		}
		return linked(s, l)
	})
	c.Flags().StringVar(&kind, "kind", "", "passport, mobile, broadband or bank (default: the attestor's only kind)")
	c.Flags().DurationVar(&wait, "wait", 15*time.Minute, "how long you may take to log in")
	cli.Choices(c, "kind", cli.LinkKinds...)
	addLinkPlace(c, &at)
	return c
}

// attestationText finds an attestation, also in quotes or in the output of -o json.
var attestationText = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w~-]+`)

func newLinkAddCommand(s *cli.Session) *cobra.Command {
	var at holder.LinkPlace
	c := holding(s, &cobra.Command{
		Use:   "add FILE",
		Short: "keep a link that an attestor has given you as a file",
		Long: "Verifies what dcann attest has printed for your passport, and keeps it in your vault. " +
			"FILE may be - for standard input.",
		Example: `  dcann link add passport.sd-jwt`,
		Args:    cli.Exactly("FILE"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		read := cli.ReadText
		if args[0] == "-" {
			read = func(_ string, limit int) ([]byte, error) { return s.ReadStdin(ctx, "the link", limit) }
		}
		text, err := read(args[0], 16*grant.MaxAttestation)
		if err != nil {
			return err
		}
		attestation, err := grant.ParseAttestation(attestationText.FindString(input.Token(string(text))))
		if err != nil {
			return cli.Usagef("%s: expected all that dcann attest has printed: %v", args[0], err)
		}
		l, err := h.AddLink(ctx, attestation, at)
		if err != nil {
			return err
		}
		return linked(s, l)
	})
	addLinkPlace(c, &at)
	return c
}

func newLinkListCommand(s *cli.Session) *cobra.Command {
	return holding(s, &cobra.Command{
		Use:   "list",
		Short: "list your links, and warn of those that end within 14 days",
		Long: `Lists your links. The status is live, or says why a company would refuse the link now, such as
link-expired or attestor-inactive.`,
		Example: `  dcann link list`,
		Args:    cli.Exactly(),
	}, false, func(ctx context.Context, h *holder.Holder, _ []string) error {
		list, err := h.Links(ctx)
		if err != nil {
			return err
		}
		if list == nil {
			s.Say("you have no link: see dcann link --help")
		}
		for _, l := range list {
			h.WarnOfEnd(l)
		}
		return render.ShowTable(s, list, "LINK\tSTATUS\tUNTIL\tBY\tASSURANCE\tCLAIMS", func(l *holder.Link) []string {
			return []string{l.Name, l.Status, l.Expires.Format(time.DateOnly), l.By, string(l.Assurance),
				attest.InWords(l.Attested)}
		})
	})
}

func newLinkRemoveCommand(s *cli.Session) *cobra.Command {
	return holding(s, &cobra.Command{
		Use:   "remove LINK",
		Short: "delete a link from your vault",
		Long: `LINK is a name from dcann link list, or a kind of which you have one link. Grants that show the
link go on: end them with dcann grant revoke.`,
		Example: `  dcann link remove mobile`,
		Args:    cli.Exactly("LINK"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		l, err := h.RemoveLink(ctx, input.Trim(args[0]))
		if err != nil {
			return err
		}
		return s.Did(l, "deleted your %s link of %s", l.Kind, l.By)
	})
}
