package holdercmd

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/holder/wishes"
	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

func walletHostFlag(c *cobra.Command) {
	c.Flags().String("wallet-url", "http://dcann-wallet.localhost:7440/",
		"`URL` of the wallet host that collects offers (DCANN_WALLET_URL)")
}

// listedOffers fetches all offers from the wallet host at --wallet-url. It also updates host with that server's current time.
func listedOffers(ctx context.Context, s *program.Session, host *skew.ServerClock) ([]offers.ListedOffer, error) {
	flag := s.Command.Flags().Lookup("wallet-url")
	if err := s.SetFlagFromEnv(flag); err != nil {
		return nil, err
	}
	u, err := url.Parse(input.CleanURL(flag.Value.String()))
	isWeb := err == nil && (u.Scheme == "https" || u.Scheme == "http")
	if !isWeb || u.Host == "" || u.User != nil {
		return nil, errtag.Usagef("--wallet-url: expected https://host/")
	}

	transport, err := s.Network().Transport()
	if err != nil {
		return nil, err
	}
	transport = s.Network().WithRetries(stall.LivenessTransport{Next: serverClockTransport{localhostTransport{transport}, host}, Limit: s.Timeout})
	ctx, cancel := context.WithTimeout(ctx, max(s.Timeout, 5*time.Minute)+s.Retry) // the list may be long
	defer cancel()
	body, err := offers.DownloadFile(ctx, transport, u.Scheme+"://"+u.Host+offers.Path, offers.MaxListBytes)
	if err != nil {
		return nil, err
	}
	return offers.ParseListResponse(body, skew.CompareClocks(s.Now(), host).Server)
}

// checkOffer verifies a listed offer, correcting for the skew between the local clock and the wallet host's.
func checkOffer(s *program.Session, o offers.ListedOffer, host *skew.ServerClock) error {
	clocks := skew.CompareClocks(s.Now(), host)
	return clocks.AnnotateError(o.Verify(clocks.CorrectedTime()), "wallet host")
}

// serverClockTransport is a RoundTripper that tracks the server's clock from the headers of each response.
type serverClockTransport struct {
	next  http.RoundTripper
	clock *skew.ServerClock
}

func (t serverClockTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	sent := time.Now()
	answer, err := t.next.RoundTrip(r)
	if err == nil {
		t.clock.UpdateFromResponse(sent, answer.Header)
	}
	return answer, err
}

// localhostTransport sends requests for *.localhost to localhost, as browsers do. Not every DNS server resolves those names.
type localhostTransport struct{ http.RoundTripper }

func (t localhostTransport) RoundTrip(r *http.Request) (*http.Response, error) {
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
	Wishes    []string    `json:"wishes"` // the holder's wishes that the offer matches
	Tags      []string    `json:"tags"`   // the holder's tags that the offer matches
	grant.Words
	Text string `json:"offer"`
}

func offerName(o offers.ListedOffer) string { return o.ID + "@" + o.Party.Record.Domain }

func foundOfferOf(r offers.RankedOffer) foundOffer {
	return foundOffer{offerName(r.ListedOffer), r.Party.Record.Name, r.Company, r.Title, render.DescribeOfferReward(r.Offer), r.Expires.UTC(),
		r.Wishes, r.Tags, r.Words(), r.Text()}
}

type offerFindOptions struct {
	WalletOptions
	all   bool
	limit int
}

func NewOfferFindCommand(s *program.Session) *cobra.Command {
	opts := new(offerFindOptions)
	c := &cobra.Command{
		Use:   "find",
		Short: "list the offers that match your wishes and tags, best first",
		Long: `Downloads all offers that a wallet host has collected, and matches them locally against your wishes
(dcann wish) and your strands' tags. Wishes and tags never leave this machine.

Offers that pay are listed first, by their total over the grant's duration, followed by discounts.`,
		Example:     "  dcann offer find --wallet-url https://wallet.example/",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, _ []string) error {
			return withPassport(c.Context(), opts, runOfferFind)
		},
	}
	opts.AddFlags(s, c)
	walletHostFlag(c)
	c.Flags().BoolVar(&opts.all, "all", false, "include offers that match no wish or tag")
	c.Flags().IntVar(&opts.limit, "limit", 50, "maximum number of offers; 0 lists all")
	return c
}

func runOfferFind(ctx context.Context, opts *offerFindOptions, p *holder.Passport) error {
	wanted, err := wishes.Read(opts.session.Wallet)
	if err != nil {
		return err
	}
	host := new(skew.ServerClock)
	listed, err := listedOffers(ctx, opts.session, host)
	if err != nil {
		return err
	}

	var list []foundOffer
	for _, r := range offers.Rank(listed, p.Vaults.StrandTags(), wanted, opts.session.Now()) {
		if !opts.all && !r.MatchesWishOrTag() {
			continue
		}
		if opts.limit > 0 && len(list) == opts.limit {
			opts.session.Say("there are more than %d offers: --limit 0 lists them all", opts.limit)
			break
		}
		if err := checkOffer(opts.session, r.ListedOffer, host); err != nil {
			opts.session.Say("WARNING: an offer of %s was skipped: %v", r.Company, err)
			continue
		}
		list = append(list, foundOfferOf(r))
	}

	if list == nil && !opts.all && listed != nil {
		opts.session.Say("no offer fits your wishes or tags: --all lists all %d", len(listed))
	} else if list == nil {
		opts.session.Say("the wallet host has no offers")
	}
	return render.PrintTableOrJSON(opts.session, list, "OFFER\tFROM\tYOU GET\tFITS\tTITLE", func(o foundOffer) []string {
		return []string{o.Name, o.Company, o.Gives, strings.Join(slices.Concat(o.Wishes, o.Tags), ", "), o.Title}
	})
}
