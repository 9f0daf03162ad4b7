package holdercmd

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
)

// namedOffer looks up the offer ID@DOMAIN or ID@DID at the wallet host, and verifies it.
func namedOffer(ctx context.Context, s *program.Session, typed string) (offers.ListedOffer, error) {
	name := strings.ToLower(input.CleanToken(typed))
	if !strings.Contains(name, "@") {
		return offers.ListedOffer{}, errtag.Usagef("%.80q: expected ID@DOMAIN, as dcann offer find lists it", typed)
	}

	host := new(skew.ServerClock)
	listed, err := listedOffers(ctx, s, host)
	if err != nil {
		return offers.ListedOffer{}, err
	}
	listed = slices.DeleteFunc(listed, func(o offers.ListedOffer) bool {
		return name != offerName(o) && name != o.ID+"@"+string(o.Company)
	})

	switch len(listed) {
	case 0:
		return offers.ListedOffer{}, registry.Errorf(registry.NotFound,
			"the wallet host lists no offer %.120q: dcann offer find --all shows those that it has", name)
	case 1:
		return listed[0], checkOffer(s, listed[0], host)
	}
	return offers.ListedOffer{}, errtag.Usagef(
		"%d companies have the offer %s: choose one by typing ID@DID, "+
			"where DID is the field 'companyId' in the output of dcann offer find -o json",
		len(listed), name)
}

type offerShowOptions struct {
	session *program.Session
	offer   string
}

func NewOfferShowCommand(s *program.Session) *cobra.Command {
	opts := &offerShowOptions{session: s}
	c := &cobra.Command{
		Use:   "show OFFER",
		Short: "describe an offer in plain language",
		Long: `Shows what an offer requests and promises. It downloads the whole list, so nobody learns which offer
you view.`,
		Example:     "  dcann offer show city-bike@shop.example",
		Args:        cli.ExactArgs("OFFER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.offer = args[0]
			return runOfferShow(c.Context(), opts)
		},
	}
	walletHostFlag(c)
	return c
}

func runOfferShow(ctx context.Context, opts *offerShowOptions) error {
	listed, err := namedOffer(ctx, opts.session, opts.offer)
	if err != nil {
		return err
	}

	o := foundOfferOf(offers.RankedOffer{ListedOffer: listed})
	return opts.session.Show(o, func(w io.Writer) {
		_ = program.PrintLine(w, "%s offers until %s, in its own words: %s", o.Company, o.Expires.Format(time.DateOnly), o.Title)
		_ = program.PrintLine(w, "Your vault enforces:")
		for _, sentence := range o.Enforced {
			_ = program.PrintLine(w, "  %s", sentence)
		}
		_ = program.PrintLine(w, "Promised, and beyond what a vault can enforce:")
		for _, sentence := range o.Promised {
			_ = program.PrintLine(w, "  %s", sentence)
		}
	})
}

type offerAcceptOptions struct {
	WalletOptions
	strands []string
	days    lifeFlag
	since   cli.MonthFlag
	offer   string
}

func NewOfferAcceptCommand(s *program.Session) *cobra.Command {
	opts := new(offerAcceptOptions)
	c := &cobra.Command{
		Use:   "accept OFFER",
		Short: "accept an offer; prints the link that notifies the company",
		Long: `Verifies the company and the offer, shows the offer in plain language, and prompts you. If you
accept, it signs the grant and stores it in your vault. Open the printed link to notify the company,
which learns nothing until then.

OFFER is ID@DOMAIN, from dcann offer find. If you have already accepted the offer, the command
prints the link again.`,
		Example:     "  dcann offer accept city-bike@shop.example",
		Args:        cli.ExactArgs("OFFER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.offer = args[0]
			return withPassport(c.Context(), opts, runOfferAccept)
		},
	}
	opts.AddFlags(s, c)
	walletHostFlag(c)
	c.Flags().StringSliceVar(&opts.strands, "strand", nil,
		"strands to grant, all in one vault (default: all that contain only the requested data)")
	opts.days.add(c, 0, "grant access for fewer days than requested")
	c.Flags().Var(&opts.since, "since", sinceUsage)
	return c
}

func runOfferAccept(ctx context.Context, opts *offerAcceptOptions, p *holder.Passport) error {
	life, err := opts.days.life()
	if err != nil {
		return err
	}
	listed, err := namedOffer(ctx, opts.session, opts.offer)
	if err != nil {
		return err
	}
	answer, err := p.Consent.AcceptOffer(ctx, listed.Offer, opts.strands, life, string(opts.since))
	if err != nil {
		return err
	}
	return showAnswer(opts.session, answer)
}
