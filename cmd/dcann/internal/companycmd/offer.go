package companycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/resolver/company"
)

func NewOfferCommand(s *cli.Session) *cobra.Command {
	return cli.Group("offer", "publish offers as a company, or find and accept them as a holder",
		`An offer asks anybody for data, and says what she gets. A company keeps its offers in a file,
and serves that at https://DOMAIN`+grant.PathOffers+`. The hosts of wallets collect these files.

Companies use add, list, withdraw, renew, check and take. Holders use find, show and accept.`,
		newOfferAddCommand(s), newOfferListCommand(s), newOfferWithdrawCommand(s), newOfferRenewCommand(s),
		newOfferCheckCommand(s), newOfferTakeCommand(s))
}

func offerLifeFlag(c *cobra.Command) *time.Duration {
	return c.Flags().Duration("valid", grant.MaxOfferLife, "how long the offer can be accepted, at most 30d")
}

func checkOfferLife(valid time.Duration) error {
	if valid < time.Second || valid > grant.MaxOfferLife {
		return cli.Usagef("--valid %s: expected 1s to 30d; dcann offer renew lets an offer go on", valid)
	}
	return nil
}

func newOfferAddCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "add --key FILE --id ID --title TEXT --tag TAG --purpose PURPOSE --class CLASS --life DAYS … DID",
		Short: "sign an offer, and add it to your file",
		Long: `Signs an offer of the company DID, and adds it to the file, which it makes if there is none.
The offer is first checked as a wallet will check it. One with the same --id is replaced.

Wallets match the tags and the words of the title with what people look for. So give tags in
the languages of your customers.`,
		Example: `  dcann offer add --key sign.pem --id city-bike --title "10 % off a city bicycle" --tag bicycle,fahrrad \
      --purpose ServicePersonalisation --class PurchasesAndSpendingHabit --life P90D --discount 10 \
      --redirect-uri https://shop.example/accepted did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	var r requestFlags
	var l grant.Listing
	ofRequest := pflag.NewFlagSet("", pflag.ContinueOnError)
	r.add(ofRequest)
	ofRequest.VisitAll(func(f *pflag.Flag) {
		if !slices.Contains([]string{"state", "wallet-url", "valid"}, f.Name) {
			c.Flags().AddFlag(f)
		}
	})
	c.Flags().StringVar(&l.ID, "id", "", "your name for the offer, such as city-bike; grants that accept it have it")
	c.Flags().StringVar(&l.Title, "title", "", "what people read, in at most 100 characters")
	c.Flags().StringSliceVar(&l.Tags, "tag", nil, "1 to 16 words that say what it is about: a-z, 0-9 and -")
	path, valid, as := offerFileFlag(c), offerLifeFlag(c), newAsCompany(s, c)
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		if l.Ask, err = r.ask(c.Flags()); err != nil {
			return err
		}
		if err := checkOfferLife(*valid); err != nil {
			return err
		}
		warnOfCurrency(s, l.Consideration)
		return as.with(c.Context(), id, nil, func(shop *company.Company) error {
			o, err := shop.Offer(c.Context(), tidyListing(l), *valid)
			if err != nil {
				return cli.ConfigError(err)
			}
			return changeOffers(s, *path, true, func(f *offerFile) error { return f.put(o, s.Now()) })
		})
	}
	cli.Required(c, "key", "id", "title", "tag", "purpose", "class", "life", "redirect-uri")
	cli.Choices(c, "action", string(grant.Read), string(grant.Append))
	cli.Choices(c, "onward", grant.OnwardNone, grant.OnwardProcessors)
	return c
}

// tidyListing gives what was typed the form of an offer, where its meaning is plain.
func tidyListing(l grant.Listing) grant.Listing {
	label := func(typed string) string { return strings.Join(strings.Fields(names.Fold(input.Trim(typed))), "-") }
	typed := l.Tags
	l.ID, l.Title, l.Tags = label(l.ID), names.Normal(strings.Join(strings.Fields(l.Title), " ")), nil
	for _, tag := range typed {
		if tag = strings.TrimPrefix(label(tag), "#"); tag != "" && !slices.Contains(l.Tags, tag) {
			l.Tags = append(l.Tags, tag)
		}
	}
	return l
}

func newOfferListCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Short:   "list the offers in your file",
		Long:    "Lists the offers in the file, and asks nobody. dcann offer check says what wallets make of them.",
		Example: "  dcann offer list --file /srv/www" + grant.PathOffers,
		Args:    cli.Exactly(),
	}
	path := offerFileFlag(c)
	c.RunE = func(*cobra.Command, []string) error {
		f, err := readOfferFile(*path)
		if err != nil {
			return err
		}
		return showOfferFile(s, f)
	}
	return c
}

func newOfferWithdrawCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "withdraw ID…",
		Short: "take offers out of your file",
		Long: `Takes offers out of the file. The hosts of wallets drop them when they next ask, usually within
ten minutes. Grants that were given go on, and so does what you have promised in them.`,
		Example: "  dcann offer withdraw city-bike",
		Args:    cli.AtLeast("ID"),
	}
	path := offerFileFlag(c)
	c.RunE = func(_ *cobra.Command, ids []string) error {
		return changeOffers(s, *path, false, func(f *offerFile) error {
			named, err := f.named(ids)
			f.lines = slices.DeleteFunc(f.lines, func(l offerLine) bool { return slices.Contains(named, l.offer) })
			return err
		})
	}
	return c
}

func newOfferRenewCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "renew --key FILE [ID…]",
		Short: "sign the offers in your file anew",
		Long: `Signs offers anew, so that their time begins now: those that are named, or else all that have
not expired. Run it each week from a timer, and after a change of your key. An offer that a
wallet would refuse stays as it is, and the exit code is 1.`,
		Example: "  dcann offer renew --key sign.pem --file /srv/www" + grant.PathOffers,
		Args:    cobra.ArbitraryArgs,
	}
	path, valid, as := offerFileFlag(c), offerLifeFlag(c), newAsCompany(s, c)
	c.RunE = func(c *cobra.Command, ids []string) error {
		if err := checkOfferLife(*valid); err != nil {
			return err
		}
		var refused error
		err := changeOffers(s, *path, false, func(f *offerFile) error {
			due, err := f.named(ids)
			if len(ids) == 0 {
				due = slices.DeleteFunc(f.offers(), func(o *grant.Offer) bool { return !s.Now().Before(o.Expires) })
			}
			if err != nil || len(due) == 0 {
				return err
			}
			refused, err = as.renewOffers(c.Context(), f, due, *valid)
			return err
		})
		return errors.Join(err, refused)
	}
	cli.Required(c, "key")
	return c
}

// renewOffers signs only what the company has signed before. Otherwise whoever can write to the file of the web server
// could get its signature on a line of his own.
func (a *asCompany) renewOffers(ctx context.Context, f *offerFile, due []*grant.Offer, valid time.Duration) (refused, err error) {
	self, err := provedCompany(ctx, a.session, due[0].Company)
	if err != nil {
		return nil, err
	}
	err = a.with(ctx, due[0].Company, nil, func(shop *company.Company) error {
		for _, o := range due {
			id, err := o.ID, o.VerifyAt(self.Keyring)
			if err == nil {
				o, err = shop.Offer(ctx, o.Listing, valid)
			}
			if err == nil {
				err = f.put(o, a.session.Now())
			}
			if err != nil {
				refused = errors.Join(refused, fmt.Errorf("%s is not renewed: %w", id, err))
			}
		}
		return nil
	})
	return refused, err
}

func newOfferTakeCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "take --key FILE ANSWER",
		Short: "fetch the grant by which a person has accepted an offer; prints it",
		Long: `Takes the link by which a browser has come to the redirect URI of an offer. It fetches the
grant from her vault, verifies it, and compares it with the offer in the file. Keep what it
prints, for dcann fetch.

Attach the grant to no session or account of that browser: anybody can send his link to
another person. The grant itself says whose it is.`,
		Example: `  dcann offer take --key sign.pem "$answer" > alice.grant`,
		Args:    cli.Exactly("ANSWER"),
	}
	path := offerFileFlag(c)
	return atVault(s, c, func(ctx context.Context, as *asCompany, args []string) error {
		f, err := readOfferFile(*path)
		if err != nil {
			return err
		}
		all := f.offers()
		if all == nil {
			return registry.Errorf(registry.NotFound, "%s has no offer", f.path)
		}
		answer, err := answerIn(args[0])
		if err != nil {
			return err
		}
		self, err := provedCompany(ctx, s, all[0].Company)
		if err != nil {
			return err
		}
		return as.with(ctx, all[0].Company, nil, func(shop *company.Company) error {
			access, o, err := shop.AcceptOffer(ctx, all, answer)
			if err == nil {
				err = o.VerifyAt(self.Keyring)
			}
			if err != nil {
				return err
			}
			s.Say("the offer %s is accepted", o.ID)
			return showGranted(s, access, o.Links)
		})
	})
}
