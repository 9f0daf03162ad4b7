package companycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

type offerRenewOptions struct {
	companyOptions
	file  string
	ids   []string
	valid time.Duration
}

func newOfferRenewCommand(s *program.Session) *cobra.Command {
	opts := &offerRenewOptions{companyOptions: companyOptions{session: s}}
	c := &cobra.Command{
		Use:   "renew --key FILE [ID…]",
		Short: "renew the offers in your file",
		Long: `Re-signs offers so that their validity starts now. Without IDs, it renews all unexpired offers. Run
it weekly from a timer, and after changing your key. An offer that a wallet would reject is left
unchanged, and the exit code is 1.`,
		Example:     "  dcann offer renew --key sign.pem --file /srv/www" + grant.PathOffers,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	addFileFlag(c, &opts.file)
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "file")
	addValidFlag(c, &opts.valid)
	opts.addKeyFlags(c)
	c.RunE = func(c *cobra.Command, ids []string) error {
		opts.ids = ids
		return runOfferRenew(c.Context(), opts)
	}
	cli.RequireFlags(c, "key")
	return c
}

func runOfferRenew(ctx context.Context, opts *offerRenewOptions) error {
	s := opts.session
	if err := checkOfferLife(opts.valid); err != nil {
		return err
	}

	var refused error
	err := editExistingOffers(s, opts.file, func(f *offers.File) error {
		due, err := f.OffersByID(opts.ids)
		if len(opts.ids) == 0 {
			due = slices.DeleteFunc(f.Offers(), func(o *grant.Offer) bool { return !s.Now().Before(o.Expires) })
		}
		if err != nil || len(due) == 0 {
			return err
		}
		refused, err = renewOffers(ctx, opts, f, due)
		return err
	})
	return errors.Join(err, refused)
}

// renewOffers re-signs the offers that are due, but only those whose current signature is valid. Without that check, anyone who
// can write to the offers file on the web server could get an offer signed.
func renewOffers(ctx context.Context, opts *offerRenewOptions, f *offers.File, due []*grant.Offer) (refused, err error) {
	self, err := provedCompany(ctx, opts.session, due[0].Company)
	if err != nil {
		return nil, err
	}

	err = opts.withCompany(ctx, due[0].Company, nil, func(shop *company.Company) error {
		for _, o := range due {
			id := o.ID
			err := o.VerifyAt(self.Keyring)
			if err == nil {
				o, err = shop.Offer(ctx, o.Listing, opts.valid)
			}
			if err == nil {
				err = f.PutOffer(o, opts.session.Now())
			}
			if err != nil {
				refused = errors.Join(refused, fmt.Errorf("%s was not renewed: %w", id, err))
			}
		}
		return nil
	})
	return refused, err
}
