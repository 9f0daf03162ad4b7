package companycmd

import (
	"crypto/sha256"
	"encoding"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// requestFlags are the flags of dcann request.
type requestFlags struct {
	grant.Ask
	actions, links             []string
	assurance                  string
	life, frequency, retention string
	terms, termsFile, pay      string
	discount                   int
	walletURL                  string
	valid                      time.Duration
}

func NewRequestCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "request --key FILE --purpose PURPOSE --class CLASS --life DAYS --redirect-uri URL … DID",
		Short: "ask a person for permission, as a company; prints the link for her",
		Long: `Signs a request of the company DID, and prints it for the person's wallet. It is first checked
as her wallet will check it: purpose, classes and bounds must lie within one accredited use,
and the answer must go to the accredited domain.

Make a request for each person, and keep it: dcann fetch grant compares her answer with it.

--link asks for an identity that an attestor has confirmed: a kind, and after a colon the claims
that you need. With ? at its end, she may withhold a claim. Without --class, you ask for links
alone. Your accredited use needs the class of each claim.`,
		Example: `  dcann request --key sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
      --life P90D --redirect-uri https://shop.example/back --wallet-url https://wallet.example/ did:dcann:xz:b…
  dcann request --key sign.pem --purpose AgeVerification --link 'passport:age_over_18,given_name?' \
      --life P1D --redirect-uri https://shop.example/back did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	var r requestFlags
	r.add(c.Flags())
	as := newAsCompany(s, c)
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		ask, err := r.ask(c.Flags())
		if err != nil {
			return err
		}
		warnOfCurrency(s, ask.Consideration)
		return as.with(c.Context(), id, nil, func(shop *company.Company) error {
			request, err := shop.Request(c.Context(), ask, r.valid)
			if err != nil {
				return cli.ConfigError(err)
			}
			return showRequest(s, request, r.walletURL)
		})
	}
	cli.Required(c, "key", "purpose", "life", "redirect-uri")
	cli.Choices(c, "action", string(grant.Read), string(grant.Append))
	cli.Choices(c, "assurance", cli.AssuranceLevels...)
	cli.Choices(c, "onward", grant.OnwardNone, grant.OnwardProcessors)
	return c
}

func (r *requestFlags) add(f *pflag.FlagSet) {
	f.StringVar(&r.Purpose, "purpose", "", "what the data is wanted for, such as ServicePersonalisation")
	f.StringSliceVar(&r.Class, "class", nil, "classes of the data, such as PurchasesAndSpendingHabit")
	f.StringSliceVar(&r.actions, "action", []string{string(grant.Read)}, "read, append or both")
	f.StringArrayVar(&r.links, "link", nil, "`KIND[:CLAIM,…]`: an identity link, such as mobile:phone_number; once for each kind")
	f.StringVar(&r.assurance, "assurance", "", "the lowest level of a link that you take: low, substantial or high (default: any)")
	f.StringVar(&r.life, "life", "", "how long the grant lasts, such as P90D; at most "+grant.MaxLife.String())
	f.StringVar(&r.frequency, "frequency", "", "at most so many accesses in so many days, such as 4/P30D")
	f.StringVar(&r.retention, "retention", "", "promise to keep the data at most so long, such as P90D")
	f.StringVar(&r.Onward, "onward", "", "promise whom the data is passed to: none or processors")
	f.StringVar(&r.terms, "terms", "", "`URL` of your terms; needs --terms-file")
	f.StringVar(&r.termsFile, "terms-file", "", "`file` with the terms as they are served there; its SHA-256 is signed")
	f.StringVar(&r.pay, "pay", "", "promise money: AMOUNT/CURRENCY/PER, such as 2.50/EUR/P30D; PER may be once or access")
	f.IntVar(&r.discount, "discount", 0, "promise a discount of so many `percent`")
	f.StringVar(&r.RedirectURI, "redirect-uri", "", "`URL` that gets the answer, on your accredited domain")
	f.StringVar(&r.State, "state", "", "comes back in the answer (default: random)")
	f.StringVar(&r.walletURL, "wallet-url", "",
		"`URL` of a wallet that the link opens (default: print the request alone, to be copied)")
	f.DurationVar(&r.valid, "valid", time.Hour, "how long the request can be answered, at most 720h")
}

// ask returns what the flags ask for. Signing checks the rest.
func (r *requestFlags) ask(f *pflag.FlagSet) (grant.Ask, error) {
	ask := r.Ask
	ask.Purpose, ask.Class = cli.Expand(dpv.PurposePrefix, []string{r.Purpose})[0], cli.Expand(dpv.PersonalDataPrefix, r.Class)
	var err error
	switch ask.Links, err = readLinkAsks(r.links, r.assurance); {
	case err != nil:
		return ask, err
	case len(r.Class) > 0:
		for _, action := range r.actions {
			ask.Actions = append(ask.Actions, grant.Action(action))
		}
	case ask.Links == nil || f.Changed("action") || f.Changed("frequency"):
		return ask, cli.Usagef("this needs --class, unless you ask for links alone: see --help")
	}
	for name, value := range map[string]encoding.TextUnmarshaler{"life": &ask.Life, "frequency": &ask.Frequency,
		"retention": &ask.Retention} {
		if flag := f.Lookup(name); flag.Changed {
			if err := value.UnmarshalText([]byte(flag.Value.String())); err != nil {
				return ask, cli.Usagef("--%s %v", name, err)
			}
		}
	}
	switch pay := strings.Split(r.pay, "/"); {
	case f.Changed("pay") && f.Changed("discount"):
		return ask, cli.Usagef("expected --pay or --discount, not both")
	case f.Changed("pay") && len(pay) != 3:
		return ask, cli.Usagef("--pay %q: expected AMOUNT/CURRENCY/PER, such as 2.50/EUR/P30D", r.pay)
	case f.Changed("pay"):
		ask.Consideration = &grant.Consideration{Kind: "money", Amount: input.Amount(pay[0]),
			Currency: strings.ToUpper(input.Trim(pay[1])), Per: input.Days(strings.ToLower(pay[2]))}
	case f.Changed("discount"):
		ask.Consideration = &grant.Consideration{Kind: "discount", Percent: r.discount}
	}
	switch {
	case r.walletURL != "" && !strings.HasPrefix(r.walletURL, "https://") && !strings.HasPrefix(r.walletURL, "http://"):
		return ask, cli.Usagef("--wallet-url %q: expected https://host/…", r.walletURL)
	case f.Changed("terms") != f.Changed("terms-file"):
		return ask, cli.Usagef("expected --terms and --terms-file together")
	case f.Changed("terms"):
		text, err := cli.ReadAtMost(r.termsFile, 32<<20)
		ask.Terms = &grant.Terms{URI: r.terms, S256: registry.DigestOf(sha256.Sum256(text))}
		return ask, err
	}
	return ask, nil
}

func showRequest(s *cli.Session, r *grant.Request, walletURL string) error {
	link := r.Text()
	if walletURL != "" {
		link = r.Link(walletURL)
	}
	return s.Show(struct {
		Link    string    `json:"link"`
		State   string    `json:"state"`
		Expires time.Time `json:"expires"`
	}{link, r.State, r.Expires.UTC()}, func(w io.Writer) { _ = cli.PrintLine(w, "%s", link) })
}

// readLinkAsks reads the values of dcann request --link, such as passport:age_over_18,given_name?. Signing checks the claims.
func readLinkAsks(values []string, least string) (links []grant.LinkAsk, _ error) {
	if least != "" && len(values) == 0 {
		return nil, cli.Usagef("--assurance is that of links: expected --link too")
	}
	for _, value := range values {
		name, claims, _ := strings.Cut(strings.ToLower(strings.Join(strings.Fields(value), "")), ":") // input.Token would drop a last ?
		kind, err := grant.ParseLinkKind(name)
		if err != nil {
			return nil, cli.Usagef("--link: %v", err)
		}
		l := grant.LinkAsk{Kind: kind, Assurance: grant.Assurance(least)}
		for claim := range strings.FieldsFuncSeq(claims, func(c rune) bool { return c == ',' }) {
			if claim, optional := strings.CutSuffix(claim, "?"); optional {
				l.Optional = append(l.Optional, claim)
			} else {
				l.Claims = append(l.Claims, claim)
			}
		}
		links = append(links, l)
	}
	return links, nil
}
