package holdercmd

import (
	"context"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/grant"
)

func NewLinkCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("link", "link your passport to your existing identities",
		`An identity link is a statement by an attestor, such as your bank or phone company, that your
passport belongs to its customer. It is valid for up to 90 days, and is stored in your vault, in the
identity-links strand. A company sees only the claims that it requests and that you approve with
dcann grant approve. To find attestors, run dcann org list --role attestor.`,
		newLinkGetCommand(s), newLinkAddCommand(s), newLinkListCommand(s), newLinkRemoveCommand(s))
}

func addLinkFolderFlags(c *cobra.Command, at *holder.IdentityLinkVaultOptions) {
	c.Flags().StringVar((*string)(&at.Provider), "provider", "", "vault provider for your first link (default: your strands' provider)")
	c.Flags().StringVar(&at.Invitation, "invitation", "", invitationHelp)
}

func showLink(s *program.Session, l *holder.IdentityLink) error {
	return s.ReportSuccess(l, "%s confirms until %s: %s", l.By, l.Expires.Format(time.DateOnly), attest.FormatClaims(l.Attested))
}

type linkGetOptions struct {
	WalletOptions
	at       holder.IdentityLinkVaultOptions
	kind     string
	wait     time.Duration
	attestor string
}

func newLinkGetCommand(s *program.Session) *cobra.Command {
	opts := new(linkGetOptions)
	c := &cobra.Command{
		Use:   "get ATTESTOR",
		Short: "get or renew an identity link by logging in at an attestor",
		Long: `Prints a URL and waits. Open it in a browser on this machine, and log in to the attestor as usual.
The link is then verified and stored in your vault. The attestor learns your passport identifier.`,
		Example:     `  dcann link get --kind mobile did:dcann:xz:b…`,
		Args:        cli.ExactArgs("ATTESTOR"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.attestor = args[0]
			return withPassport(c.Context(), opts, runLinkGet)
		},
	}

	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.kind, "kind", "", "passport, mobile, broadband or bank (default: the attestor's only kind)")
	c.Flags().DurationVar(&opts.wait, "wait", 15*time.Minute, "how long to wait for the login")
	cli.RestrictFlagValues(c, "kind", cli.IdentityLinkKinds...)
	addLinkFolderFlags(c, &opts.at)
	return c
}

func runLinkGet(ctx context.Context, opts *linkGetOptions, p *holder.Passport) error {
	id, err := program.ParseID(opts.attestor)
	if err != nil {
		return err
	}

	l, err := p.Links.ObtainFromAttestor(ctx, id, grant.LinkKind(opts.kind), opts.at, opts.wait, func(name, url string) {
		opts.session.Say("to log in at %s, open this address in a browser on this machine:", name)
		if opts.session.Output == "json" {
			opts.session.Say("%s", url)
		} else {
			_ = program.PrintLine(opts.session.Stdout, "%s", url)
		}
	})
	if err != nil {
		return err
	}
	return showLink(opts.session, l)
}

// attestationText matches an attestation within other text, such as quotes or the output of -o json.
var attestationText = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w~-]+`)

type linkAddOptions struct {
	WalletOptions
	at   holder.IdentityLinkVaultOptions
	file string
}

func newLinkAddCommand(s *program.Session) *cobra.Command {
	opts := new(linkAddOptions)
	c := &cobra.Command{
		Use:   "add FILE",
		Short: "import an identity link from an attestor's file",
		Long: `Verifies an identity link that dcann attest created for your passport, and stores it in your vault.
FILE can be - for standard input.`,
		Example:     `  dcann link add passport.sd-jwt`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.file = args[0]
			return withPassport(c.Context(), opts, runLinkAdd)
		},
	}
	opts.AddFlags(s, c)
	addLinkFolderFlags(c, &opts.at)
	return c
}

func runLinkAdd(ctx context.Context, opts *linkAddOptions, p *holder.Passport) error {
	read := program.ReadTextFile
	if opts.file == "-" {
		read = func(_ string, limit int) ([]byte, error) { return opts.session.ReadStdin(ctx, "the link", limit) }
	}
	text, err := read(opts.file, 16*grant.MaxAttestation)
	if err != nil {
		return err
	}
	attestation, err := grant.ParseAttestation(attestationText.FindString(input.CleanToken(string(text))))
	if err != nil {
		return errtag.Usagef("%s: expected the complete output of dcann attest: %v", opts.file, err)
	}

	l, err := p.Links.VerifyAndStore(ctx, attestation, opts.at)
	if err != nil {
		return err
	}
	return showLink(opts.session, l)
}

func newLinkListCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "list",
		Short: "list your identity links, and warn of those that expire within 14 days",
		Long: `Lists your identity links. The status is "live", or the reason why a company would reject the link,
such as link-expired or attestor-inactive.`,
		Example:     `  dcann link list`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runLinkList)
}

func runLinkList(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	list, err := p.Links.List(ctx)
	if err != nil {
		return err
	}

	if list == nil {
		opts.session.Say("you have no links that confirm your identity: see dcann link --help")
	}
	for _, l := range list {
		p.Links.WarnIfExpiring(l)
	}

	return render.PrintTableOrJSON(opts.session, list, "LINK\tSTATUS\tUNTIL\tBY\tASSURANCE\tCLAIMS", func(l *holder.IdentityLink) []string {
		return []string{l.Name, l.Status, l.Expires.Format(time.DateOnly), l.By, string(l.Assurance),
			attest.FormatClaims(l.Attested)}
	})
}

func newLinkRemoveCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "remove LINK",
		Short: "delete an identity link from your vault",
		Long: `Deletes an identity link. LINK is a name from dcann link list, or a kind if you have only one link
of that kind. Grants that disclose the link stay active: end them with dcann grant revoke.`,
		Example:     `  dcann link remove mobile`,
		Args:        cli.ExactArgs("LINK"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}, runLinkRemove)
}

func runLinkRemove(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	l, err := p.Links.Remove(ctx, input.TrimSpaceAndQuotes(opts.args[0]))
	if err != nil {
		return err
	}
	return opts.session.ReportSuccess(l, "deleted your %s link of %s", l.Kind, l.By)
}
