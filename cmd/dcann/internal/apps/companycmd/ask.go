package companycmd

import (
	"crypto/sha256"
	"encoding"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
)

// askFlags holds the flags with which a company describes the access that it wants, in a request or an offer.
type askFlags struct {
	flags *pflag.FlagSet
	grant.Ask
	shapes                     cli.ShapeFlags
	actions, links             []string
	assurance                  string
	life, frequency, retention string
	terms, termsFile, pay      string
	discount                   int
}

func (r *askFlags) add(f *pflag.FlagSet) {
	r.flags = f
	f.StringVar(&r.Purpose, "purpose", "", "why you need the data, such as ServicePersonalisation")
	f.StringSliceVar(&r.Class, "class", nil, "data classes, such as PurchasesAndSpendingHabit")
	r.shapes.AddTo(f, "limit to records of these shapes, such as purchase; adds their classes to --class")
	f.StringSliceVar(&r.actions, "action", []string{string(grant.Read)}, "read, append or both; add subscribe to read for change notifications")
	f.StringArrayVar(&r.links, "link", nil, "`KIND[:CLAIM,…]`: request an identity link, such as mobile:phone_number; once per kind")
	f.StringVar(&r.assurance, "assurance", "", "minimum assurance level of a link: low, substantial or high (default: any)")
	f.StringVar(&r.life, "life", "", "grant duration, such as P90D; at most "+grant.MaxLife.String())
	f.StringVar(&r.frequency, "frequency", "", "maximum accesses per period, such as 4/P30D")
	f.StringVar(&r.retention, "retention", "", "maximum time that you promise to retain the data, such as P90D")
	f.StringVar(&r.Onward, "onward", "", "who you may share the data with: none or processors")
	f.StringVar(&r.terms, "terms", "", "`URL` of your terms; needs --terms-file")
	f.StringVar(&r.termsFile, "terms-file", "", "local `file` identical to the served terms; its SHA-256 is signed")
	f.StringVar(&r.pay, "pay", "", "promise money: AMOUNT/CURRENCY/PER, such as 2.50/EUR/P30D; PER may be once or access")
	f.IntVar(&r.discount, "discount", 0, "promise a discount, in `percent`")
	f.StringVar(&r.RedirectURI, "redirect-uri", "", "`URL` that receives the response, on your accredited domain")
}

// signInAlone reports whether the flags request only a sign-in, and no grant.
func (r *askFlags) signInAlone() bool {
	return r.SignIn && !slices.ContainsFunc([]string{"purpose", "class", "shape", "since", "action", "link", "assurance", "life",
		"frequency", "retention", "onward", "terms", "terms-file", "pay", "discount"}, r.flags.Changed)
}

// AddAccessRequestFlags defines the flags that describe the access which a company requests. To get their values, call the
// returned function after parsing.
func AddAccessRequestFlags(f *pflag.FlagSet) func() (grant.Ask, error) {
	r := new(askFlags)
	r.add(f)
	return r.ask
}

// The method ask converts the flags to a grant.Ask. Most validation happens later, when the Ask is signed.
func (r *askFlags) ask() (grant.Ask, error) {
	ask := r.Ask
	f := r.flags
	if r.signInAlone() {
		return ask, nil
	}

	ask.Purpose = cli.ExpandVocabularyTerms(dpv.PurposePrefix, []string{r.Purpose})[0]
	ask.Class = cli.ExpandVocabularyTerms(dpv.PersonalDataPrefix, r.Class)
	shapes, classes, since, err := r.shapes.Parse()
	if err != nil {
		return ask, err
	}
	ask.Shapes = shapes
	ask.Since = since
	ask.Class = append(ask.Class, slices.DeleteFunc(classes, func(c string) bool { return slices.Contains(ask.Class, c) })...)

	ask.Links, err = readLinkAsks(r.links, r.assurance)
	switch {
	case err != nil:
		return ask, err
	case len(ask.Class) > 0:
		for _, action := range r.actions {
			ask.Actions = append(ask.Actions, grant.Action(action))
		}
	case ask.Links == nil || f.Changed("action") || f.Changed("frequency"):
		return ask, errtag.Usagef("the request needs --class or --shape, unless you ask only for identity links: see --help")
	}

	for name, value := range map[string]encoding.TextUnmarshaler{"life": &ask.Life, "frequency": &ask.Frequency,
		"retention": &ask.Retention} {
		if flag := f.Lookup(name); flag.Changed {
			if err := value.UnmarshalText([]byte(flag.Value.String())); err != nil {
				return ask, errtag.Usagef("--%s %v", name, err)
			}
		}
	}

	switch pay := strings.Split(r.pay, "/"); {
	case f.Changed("pay") && f.Changed("discount"):
		return ask, errtag.Usagef("use either --pay or --discount, not both")
	case f.Changed("pay") && len(pay) != 3:
		return ask, errtag.Usagef("--pay %q: expected AMOUNT/CURRENCY/PER, such as 2.50/EUR/P30D", r.pay)
	case f.Changed("pay"):
		ask.Consideration = &grant.Consideration{Kind: "money", Amount: input.NormaliseDecimalComma(pay[0]),
			Currency: strings.ToUpper(input.TrimSpaceAndQuotes(pay[1])), Per: input.NormaliseDays(strings.ToLower(pay[2]))}
	case f.Changed("discount"):
		ask.Consideration = &grant.Consideration{Kind: "discount", Percent: r.discount}
	}

	switch {
	case f.Changed("terms") != f.Changed("terms-file"):
		return ask, errtag.Usagef("--terms and --terms-file must be used together")
	case f.Changed("terms"):
		text, err := program.ReadRawFile(r.termsFile, 32<<20)
		ask.Terms = &grant.Terms{URI: r.terms, S256: registry.DigestOf(sha256.Sum256(text))}
		return ask, err
	}
	return ask, nil
}

// readLinkAsks parses the values of --link, such as "passport:age_over_18,given_name?". The claims are validated at signing.
func readLinkAsks(values []string, least string) (links []grant.LinkAsk, _ error) {
	if least != "" && len(values) == 0 {
		return nil, errtag.Usagef("--assurance applies only to identity links: add --link")
	}

	for _, value := range values {
		// input.CleanToken is not used, because it would drop a trailing "?".
		name, claims, _ := strings.Cut(strings.ToLower(strings.Join(strings.Fields(value), "")), ":")
		kind, err := grant.ParseLinkKind(name)
		if err != nil {
			return nil, errtag.Usagef("--link: %v", err)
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
