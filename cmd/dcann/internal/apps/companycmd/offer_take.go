package companycmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/company"
)

type offerTakeOptions struct {
	companyOptions
	file, answer string
}

func newOfferTakeCommand(s *program.Session) *cobra.Command {
	opts := &offerTakeOptions{companyOptions: companyOptions{session: s}}
	c := &cobra.Command{
		Use:   "take --key FILE ANSWER",
		Short: "fetch and print the grant of a holder who has accepted an offer",
		Long: `Fetches the grant from the holder's vault, verifies it against the offer in your file, and prints
it. Save the output for dcann fetch. ANSWER is the URL with which the holder's browser reached the
offer's redirect URI.

Do not attach the grant to that browser's session or account, because holders can forward their
links. Use the passport named in the grant.`,
		Example:     `  dcann offer take --key sign.pem "$answer" > alice.grant`,
		Args:        cli.ExactArgs("ANSWER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	addFileFlag(c, &opts.file)
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.answer = args[0]
		return runOfferTake(c.Context(), opts)
	}
	return opts.addVaultFlags(c)
}

func runOfferTake(ctx context.Context, opts *offerTakeOptions) error {
	s := opts.session
	f, err := offers.ReadFile(opts.file)
	if err != nil {
		return errtag.Usage(err)
	}
	all := f.Offers()
	if all == nil {
		return registry.Errorf(registry.NotFound, "the file %s has no offer", f.Path)
	}

	answer, err := answerIn(opts.answer)
	if err != nil {
		return err
	}
	self, err := provedCompany(ctx, s, all[0].Company)
	if err != nil {
		return err
	}

	return opts.withCompany(ctx, all[0].Company, nil, func(shop *company.Company) error {
		access, o, err := shop.AcceptOffer(ctx, all, answer)
		if err == nil {
			err = o.VerifyAt(self.Keyring)
		}
		if err != nil {
			return err
		}

		s.Say("the offer %s is accepted by the holder", o.ID)
		return showGranted(s, access, o.Links)
	})
}
