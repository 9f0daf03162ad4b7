package orgcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

type accreditOptions struct {
	statusOptions
	prompt  signing.Prompt
	private bool
}

func newAccreditCommand(s *cli.Session) *cobra.Command {
	opts := &accreditOptions{
		statusOptions: statusOptions{session: s, status: string(registry.OrgActive)},
		prompt:        signing.Prompt{Session: s},
	}
	c := &cobra.Command{
		Use:   "accredit --accreditation-key FILE DID",
		Short: "examine an organisation and accredit it, as the registry's operator",
		Long: `Checks that https://DOMAIN` + WellKnownOrganisation + ` lists the identifier. Then it shows
what the organisation asks for and what has changed since its last accreditation, asks you, and
signs. You must check yourself that the name and the LEI belong to the organisation.

The domain must have a public address, unless you add --allow-private. No redirect is followed.
The certificate is checked against the system's authorities and those of --ca. If you have
confirmed the domain in another way, dcann org status --status active skips this check.`,
		Example: `  dcann org list --status pending
  dcann org accredit --accreditation-key D/accreditation.pem did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.organisation = args[0]
			return runAccredit(c.Context(), opts)
		},
	}
	opts.add(c.Flags())
	c.Flags().BoolVar(&opts.private, "allow-private", false, "reach a domain at a private or loopback address")
	c.Flags().BoolVarP(&opts.prompt.Yes, "yes", "y", false, "do not ask: needed without a terminal")
	cli.Required(c, "accreditation-key")
	return c
}

func runAccredit(ctx context.Context, o *accreditOptions) error {
	s := o.session
	id, key, err := o.read()
	if err != nil {
		return err
	}
	asked, err := fetchApplication(ctx, s, id)
	if err != nil {
		return err
	}
	for _, line := range asked.describe(o.epoch) {
		s.Say("%s", line)
	}
	if err := checkAccreditable(asked.record); err != nil {
		return err
	}
	if err := checkDomain(ctx, o, id, asked.record.Domain); err != nil {
		return fmt.Errorf("%w. Nothing is signed. If you have confirmed the domain in another way, "+
			"use dcann org status --status active", err)
	}
	switch yes, err := o.prompt.Confirm(ctx, nil, fmt.Sprintf("Accredit %q?", asked.record.Name)); {
	case err != nil:
		return err
	case !yes:
		return fmt.Errorf("%s is not accredited: nothing was signed", id)
	}
	if o.epoch == 0 {
		o.epoch = max(1, asked.standing.Epoch)
	}
	// The status names the operation that was shown. A change during the prompt is not confirmed.
	return o.send(ctx, key, id, func(_ context.Context, at signing.Context) (wallet.Letter, error) {
		return o.sign(at, id, asked.head)
	})
}
