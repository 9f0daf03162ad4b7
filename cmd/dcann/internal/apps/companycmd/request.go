package companycmd

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

type requestOptions struct {
	companyOptions
	askFlags
	company   string
	walletURL string
	valid     time.Duration
}

func NewRequestCommand(s *program.Session) *cobra.Command {
	opts := &requestOptions{companyOptions: companyOptions{session: s}}
	c := &cobra.Command{
		Use:   "request --key FILE --purpose PURPOSE --class CLASS --life DAYS --redirect-uri URL … DID",
		Short: "create a request for a grant; prints the link for the holder",
		Long: `Signs a request from the company DID, and prints it for the holder's wallet. It first validates the
request as the wallet will: the purpose, classes and limits must fit one accredited use, and the
response must go to the accredited domain.

Create one request per holder, and save it: dcann fetch grant checks the response against it. To
check the response in your own code, use -o json, which also prints the state and the nonce.

--shape requests only records of a known schema (see dcann shape list), and --since only those from
a given month on. The holder can choose a later month. Wallets without shape support reject both.

--link requests an attested identity: a kind, then a colon and the claims that you need. A trailing
? makes a claim optional. Without --class, the request is for links only. Your accredited use must
include each claim's class.

--sign-in asks the holder to prove control of their passport. No new grant is created if a live one
covers the request. For a sign-in alone, omit all flags that describe a grant.`,
		Example: `  dcann request --key sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
      --life P90D --redirect-uri https://shop.example/back --wallet-url https://wallet.example/ did:dcann:xz:b…
  dcann request --key sign.pem --purpose ServicePersonalisation --shape purchase --since 2026-01 \
      --life P90D --redirect-uri https://shop.example/back did:dcann:xz:b…
  dcann request --key sign.pem --purpose AgeVerification --link 'passport:age_over_18,given_name?' \
      --life P1D --redirect-uri https://shop.example/back did:dcann:xz:b…
  dcann request --key sign.pem --sign-in --redirect-uri https://shop.example/back did:dcann:xz:b…`,
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	f := c.Flags()
	opts.add(f)
	f.BoolVar(&opts.SignIn, "sign-in", false, "request a sign-in, which dcann fetch grant verifies")
	f.StringVar(&opts.State, "state", "", "value to return in the response (default: random)")
	f.StringVar(&opts.walletURL, "wallet-url", "",
		"`URL` of the wallet that the link opens (default: print only the request, for pasting)")
	f.DurationVar(&opts.valid, "valid", time.Hour, "how long the request is valid, at most 720h")
	opts.addKeyFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.company = args[0]
		return runRequest(c.Context(), opts)
	}
	alone := c.RunE
	cli.RequireFlags(c, "purpose", "life")
	withGrantFlags := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if opts.signInAlone() {
			return alone(c, args)
		}
		return withGrantFlags(c, args)
	}
	cli.RequireFlags(c, "key", "redirect-uri")
	cli.RestrictFlagValues(c, "shape", cli.ShapeNames()...)
	cli.RestrictFlagValues(c, "action", string(grant.Read), string(grant.Append), string(grant.Subscribe))
	cli.RestrictFlagValues(c, "assurance", cli.AssuranceLevels...)
	cli.RestrictFlagValues(c, "onward", grant.OnwardNone, grant.OnwardProcessors)
	return c
}

func runRequest(ctx context.Context, opts *requestOptions) error {
	s := opts.session
	id, err := program.ParseID(opts.company)
	if err != nil {
		return err
	}
	ask, err := opts.ask()
	if err != nil {
		return err
	}
	if u := opts.walletURL; u != "" && !strings.HasPrefix(u, "https://") && !strings.HasPrefix(u, "http://") {
		return errtag.Usagef("--wallet-url %q: expected https://host/…", u)
	}
	warnOfCurrency(s, ask.Consideration)

	return opts.withCompany(ctx, id, nil, func(shop *company.Company) error {
		request, err := shop.Request(ctx, ask, opts.valid)
		if err != nil {
			return program.ClassifyConfigError(err)
		}
		return showRequest(s, request, opts.walletURL)
	})
}

func showRequest(s *program.Session, r *grant.Request, walletURL string) error {
	link := r.Text()
	if walletURL != "" {
		link = r.Link(walletURL)
	}
	return s.Show(struct {
		Link    string    `json:"link"`
		State   string    `json:"state"`
		Nonce   string    `json:"nonce"`
		Expires time.Time `json:"expires"`
	}{link, r.State, r.Nonce, r.Expires.UTC()}, func(w io.Writer) { _ = program.PrintLine(w, "%s", link) })
}
