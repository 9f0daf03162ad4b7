package companycmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/resolver/company"
)

type offerAddOptions struct {
	companyOptions
	askFlags
	listing       grant.Listing
	company, file string
	valid         time.Duration
}

func newOfferAddCommand(s *program.Session) *cobra.Command {
	opts := &offerAddOptions{companyOptions: companyOptions{session: s}}
	c := &cobra.Command{
		Use:   "add --key FILE --id ID --title TEXT --tag TAG --purpose PURPOSE --class CLASS --life DAYS … DID",
		Short: "sign an offer, and add it to your file",
		Long: `Signs an offer for the company DID, and adds it to the offers file, creating the file if needed. It
first validates the offer as a wallet would. An existing offer with the same --id is replaced.

Wallets match the tags and title against holders' wishes, so use tags in your customers' languages.`,
		Example: `  dcann offer add --key sign.pem --id city-bike --title "10 % off a city bicycle" --tag bicycle,fahrrad \
      --purpose ServicePersonalisation --class PurchasesAndSpendingHabit --life P90D --discount 10 \
      --redirect-uri https://shop.example/accepted did:dcann:xz:b…`,
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	opts.add(c.Flags())
	c.Flags().StringVar(&opts.listing.ID, "id", "", "your name for the offer, such as city-bike; recorded in the resulting grants")
	c.Flags().StringVar(&opts.listing.Title, "title", "", "title shown to holders, at most 100 characters")
	c.Flags().StringSliceVar(&opts.listing.Tags, "tag", nil, "1 to 16 keywords, using a-z, 0-9 and -")
	addFileFlag(c, &opts.file)
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "file")
	addValidFlag(c, &opts.valid)
	opts.addKeyFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.company = args[0]
		return runOfferAdd(c.Context(), opts)
	}
	cli.RequireFlags(c, "key", "id", "title", "tag", "purpose", "life", "redirect-uri")
	cli.RestrictFlagValues(c, "shape", cli.ShapeNames()...)
	cli.RestrictFlagValues(c, "action", string(grant.Read), string(grant.Append), string(grant.Subscribe))
	cli.RestrictFlagValues(c, "onward", grant.OnwardNone, grant.OnwardProcessors)
	return c
}

func runOfferAdd(ctx context.Context, opts *offerAddOptions) error {
	s := opts.session
	l := opts.listing
	id, err := program.ParseID(opts.company)
	if err != nil {
		return err
	}
	if !opts.flags.Changed("class") && !opts.flags.Changed("shape") {
		return errtag.Usagef("an offer needs --class or --shape: see --help")
	}
	if l.Ask, err = opts.ask(); err != nil {
		return err
	}
	if err := checkOfferLife(opts.valid); err != nil {
		return err
	}
	warnOfCurrency(s, l.Consideration)

	return opts.withCompany(ctx, id, nil, func(shop *company.Company) error {
		o, err := shop.Offer(ctx, tidyListing(l), opts.valid)
		if err != nil {
			return program.ClassifyConfigError(err)
		}
		return editOffers(s, opts.file, func(f *offers.File) error { return f.PutOffer(o, s.Now()) })
	})
}

// tidyListing normalises the case and the spaces of the id, the title and the tags, and drops repeated tags.
func tidyListing(l grant.Listing) grant.Listing {
	label := func(typed string) string {
		return strings.Join(strings.Fields(names.FoldForSearch(input.TrimSpaceAndQuotes(typed))), "-")
	}
	l.ID = label(l.ID)
	l.Title = names.Normalize(strings.Join(strings.Fields(l.Title), " "))

	typed := l.Tags
	l.Tags = nil
	for _, tag := range typed {
		tag = strings.TrimPrefix(label(tag), "#")
		if tag != "" && !slices.Contains(l.Tags, tag) {
			l.Tags = append(l.Tags, tag)
		}
	}
	return l
}
