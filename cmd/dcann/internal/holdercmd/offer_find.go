package holdercmd

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

func walletHostFlag(c *cobra.Command) {
	c.Flags().String("wallet-url", "http://dcann-wallet.localhost:7440/",
		"`URL` of the wallet whose host collects offers (DCANN_WALLET_URL)")
}

// listedOffers fetches the whole list of the host that walletHostFlag names.
func listedOffers(ctx context.Context, s *cli.Session) ([]offers.Listed, error) {
	flag := s.Command.Flags().Lookup("wallet-url")
	if err := s.FromEnv(flag); err != nil {
		return nil, err
	}
	u, err := url.Parse(input.Link(flag.Value.String()))
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return nil, cli.Usagef("--wallet-url: expected https://host/")
	}
	transport, err := s.Network().Transport()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, max(s.Timeout, 5*time.Minute)) // the list may be long
	defer cancel()
	body, err := offers.Get(ctx, belowLocalhost{transport}, u.Scheme+"://"+u.Host+offers.Path, offers.MaxListBytes)
	if err != nil {
		return nil, err
	}
	return offers.ParseList(body, s.Now())
}

// belowLocalhost reaches the names below localhost on this machine, as browsers do. Not every name server knows them.
type belowLocalhost struct{ http.RoundTripper }

func (t belowLocalhost) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "http" && r.URL.Port() != "" && strings.HasSuffix(r.URL.Hostname(), ".localhost") {
		r = r.Clone(r.Context())
		r.URL.Host = net.JoinHostPort("localhost", r.URL.Port())
	}
	return t.RoundTripper.RoundTrip(r)
}

// foundOffer is a verified offer, as the holder's commands show it.
type foundOffer struct {
	Name      string      `json:"name"` // ID@DOMAIN
	Company   string      `json:"company"`
	CompanyID registry.ID `json:"companyId"`
	Title     string      `json:"title"`
	Gives     string      `json:"gives"`
	Expires   time.Time   `json:"expires"`
	Wishes    []string    `json:"wishes"` // hers, which it matches
	Tags      []string    `json:"tags"`   // the same
	grant.Words
	Text string `json:"offer"`
}

func offerName(o offers.Listed) string { return o.ID + "@" + o.Party.Record.Domain }

func foundOfferOf(r offers.Ranked) foundOffer {
	return foundOffer{offerName(r.Listed), r.Party.Record.Name, r.Company, r.Title, render.Gives(r.Offer), r.Expires.UTC(),
		r.Wishes, r.Tags, r.Words(), r.Text()}
}

func NewOfferFindCommand(s *cli.Session) *cobra.Command {
	var all bool
	var limit int
	c := holding(s, &cobra.Command{
		Use:   "find",
		Short: "list the offers that fit your wishes and tags, the best first",
		Long: `Fetches all offers that the host of a wallet has collected, and matches them on this machine
with your wishes (dcann wish) and the tags of your strands. Neither is sent anywhere.

Money comes first, by its sum over the life of the grant; then discounts.`,
		Example: "  dcann offer find --wallet-url https://wallet.example/",
		Args:    cli.Exactly(),
	}, false, func(ctx context.Context, h *holder.Holder, _ []string) error {
		wishes, err := holder.Wishes(s.Wallet)
		if err != nil {
			return err
		}
		listed, err := listedOffers(ctx, s)
		if err != nil {
			return err
		}
		var list []foundOffer
		for _, r := range offers.Rank(listed, h.Tags(), wishes, s.Now()) {
			if !all && !r.Matches() {
				continue
			}
			if limit > 0 && len(list) == limit {
				s.Say("there are more than %d: --limit 0 lists them all", limit)
				break
			}
			if err := r.Check(s.Now()); err != nil {
				s.Say("WARNING: an offer of %s is left out: %v", r.Company, err)
				continue
			}
			list = append(list, foundOfferOf(r))
		}
		if list == nil && !all && listed != nil {
			s.Say("no offer fits your wishes or tags: --all lists all %d", len(listed))
		} else if list == nil {
			s.Say("the host has no offers")
		}
		return render.ShowTable(s, list, "OFFER\tFROM\tYOU GET\tFITS\tTITLE", func(o foundOffer) []string {
			return []string{o.Name, o.Company, o.Gives, strings.Join(slices.Concat(o.Wishes, o.Tags), ", "), o.Title}
		})
	})
	walletHostFlag(c)
	c.Flags().BoolVar(&all, "all", false, "also those that fit no wish and no tag")
	c.Flags().IntVar(&limit, "limit", 50, "list at most so many; 0: all")
	return c
}

// namedOffer returns the checked offer ID@DOMAIN or ID@DID.
func namedOffer(ctx context.Context, s *cli.Session, typed string) (offers.Listed, error) {
	name := strings.ToLower(input.Token(typed))
	if !strings.Contains(name, "@") {
		return offers.Listed{}, cli.Usagef("%.80q: expected ID@DOMAIN, as dcann offer find lists it", typed)
	}
	listed, err := listedOffers(ctx, s)
	if err != nil {
		return offers.Listed{}, err
	}
	all := listed
	listed = slices.DeleteFunc(slices.Clone(all), func(o offers.Listed) bool {
		return name != offerName(o) && name != o.ID+"@"+string(o.Company)
	})
	switch len(listed) {
	case 0:
		return offers.Listed{}, registry.Errorf(registry.NotFound, "the host lists no offer %.120q%s", name,
			cmp.Or(input.Suggest(nearOffers(name, all)), ": it may have ended"))
	case 1:
		return listed[0], listed[0].Check(s.Now())
	}
	return offers.Listed{}, cli.Usagef("%d companies have the offer %s: type ID@DID, with the companyId of dcann offer find -o json",
		len(listed), name)
}

// nearOffers returns the offers that a name may be a slip for, in its id or else in its domain.
func nearOffers(name string, all []offers.Listed) (near []string) {
	id, at, _ := strings.Cut(name, "@")
	var ids, domains []string
	for _, o := range all {
		if at == o.Party.Record.Domain || at == string(o.Company) {
			ids = append(ids, o.ID)
		} else if o.ID == id {
			domains = append(domains, o.Party.Record.Domain)
		}
	}
	for _, meant := range input.Nearest(id, ids) {
		near = append(near, meant+"@"+at)
	}
	if ids == nil {
		for _, meant := range input.Nearest(at, domains) {
			near = append(near, id+"@"+meant)
		}
	}
	return near
}

func NewOfferShowCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:     "show OFFER",
		Short:   "show an offer in words",
		Long:    "Shows what an offer asks and promises. It fetches the whole list, so nobody learns which offer you look at.",
		Example: "  dcann offer show city-bike@shop.example",
		Args:    cli.Exactly("OFFER"),
		RunE: func(c *cobra.Command, args []string) error {
			listed, err := namedOffer(c.Context(), s, args[0])
			if err != nil {
				return err
			}
			o := foundOfferOf(offers.Ranked{Listed: listed})
			return s.Show(o, func(w io.Writer) {
				_ = cli.PrintLine(w, "%s offers until %s, in its own words: %s", o.Company, o.Expires.Format(time.DateOnly), o.Title)
				_ = cli.PrintLine(w, "Your vault enforces:")
				for _, sentence := range o.Enforced {
					_ = cli.PrintLine(w, "  %s", sentence)
				}
				_ = cli.PrintLine(w, "Promised, and beyond what a vault can enforce:")
				for _, sentence := range o.Promised {
					_ = cli.PrintLine(w, "  %s", sentence)
				}
			})
		},
	}
	walletHostFlag(c)
	return c
}

func NewOfferAcceptCommand(s *cli.Session) *cobra.Command {
	var strands []string
	var days lifeFlag
	c := holding(s, &cobra.Command{
		Use:   "accept OFFER",
		Short: "accept an offer; prints the link that tells the company",
		Long: `Proves the company at its registry, checks the offer, shows it in words, and asks you. If you say
yes, it signs the grant and hands it to your vault. Open the link that it prints: until then,
the company knows nothing. If you have accepted the offer already, it prints that link again.

OFFER is ID@DOMAIN, as dcann offer find lists it.`,
		Example: "  dcann offer accept city-bike@shop.example",
		Args:    cli.Exactly("OFFER"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		life, err := days.life(s.Command)
		if err != nil {
			return err
		}
		listed, err := namedOffer(ctx, s, args[0])
		if err != nil {
			return err
		}
		answer, err := h.AcceptOffer(ctx, listed.Offer, strands, life)
		if err != nil {
			return err
		}
		return showAnswer(s, answer)
	})
	walletHostFlag(c)
	c.Flags().StringSliceVar(&strands, "strand", nil,
		"the strands to grant, all in one vault (default: all that have only such data)")
	days.add(c, 0, "a shorter life than the company asks for")
	return c
}
