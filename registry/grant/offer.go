package grant

import (
	"bytes"
	"crypto/rand"
	"encoding/json/jsontext"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
)

// The JWT type, well-known path and limits of offers.
const (
	TypOffer   = "dcann-offer+jwt"
	PathOffers = "/.well-known/dcann-offers" // a company serves its offers at this path on its accredited domain

	MaxOfferLife = 30 * 24 * time.Hour
	MaxTitle     = 100       // in characters
	MaxOffers    = 20        // offers per company
	MaxOfferFile = 256 << 10 // maximum size of the file at PathOffers, in bytes
)

// Listing is a company's public offer, before it is signed. State and Nonce in its Ask must be empty.
type Listing struct {
	Ask
	ID string // a label, such as "city-bike"; renewing the offer does not change it
	// Title is the company's own text. Never render it as markup, and never show it as the company's name.
	Title string
	Tags  []string // 1 to registry.MaxTags tags, in the format of strand tags
}

// Offer is a well-formed offer. It may still be forged: see Check. Do not modify it.
type Offer struct {
	Listing
	Company         registry.ID
	Issued, Expires time.Time
	jwt             jwt
	message         jws.Message
}

type offerClaims struct {
	V           int              `json:"v"`
	Iss         registry.ID      `json:"iss"`
	ID          string           `json:"id"`
	Iat         int64            `json:"iat"`
	Exp         int64            `json:"exp"`
	Title       string           `json:"title"`
	Tags        []string         `json:"tags"`
	RedirectURI string           `json:"redirect_uri"`
	Details     []jsontext.Value `json:"authorization_details"`
}

// Sign signs the listing and returns the offer, which is valid for the given duration from now. The signer must use one of the
// company's signing keys. Sign returns the same errors as ParseOffer.
func (l Listing) Sign(signer Signer, now time.Time, validFor time.Duration) (*Offer, error) {
	if l.State != "" || l.Nonce != "" {
		return nil, invalid("an offer is for anybody, so it must not have the field 'state' or 'nonce', " +
			"which belong in a request to one person")
	}

	details, err := l.details()
	if err != nil {
		return nil, err
	}
	m, err := signer.sign(TypOffer,
		offerClaims{1, signer.ID, l.ID, now.Unix(), now.Add(validFor).Unix(), l.Title, l.Tags, l.RedirectURI, details})
	if err != nil {
		return nil, err
	}
	return ParseOffer(m.Compact())
}

// ParseOffer checks the size and format of an offer. The error's kind is TooLarge or Invalid.
func ParseOffer(offerJWT string) (*Offer, error) {
	var c offerClaims
	m, err := parseStrict(offerJWT, TypOffer, &c)
	if err != nil {
		return nil, err
	}
	if _, err := keyIDIn(m.Header().Kid, c.Iss); err != nil {
		return nil, err
	}
	if err := c.check(); err != nil {
		return nil, err
	}

	o := &Offer{Listing: Listing{Ask{RedirectURI: c.RedirectURI}, c.ID, c.Title, c.Tags}, Company: c.Iss,
		Issued: time.Unix(c.Iat, 0), Expires: time.Unix(c.Exp, 0), message: m}
	if o.jwt, err = parseJWT(offerJWT, &struct{}{}); err != nil {
		return nil, err
	}
	if err := o.readDetails(c.Details); err != nil {
		return nil, err
	}
	if o.SignIn {
		return nil, invalid("an offer is for anybody, so it cannot ask for a sign-in")
	}

	asked := o.Ask
	// The other fields follow the rules for a request, so check them with a placeholder state and nonce.
	asked.State = "-"
	asked.Nonce = "-"
	if err := asked.check(); err != nil {
		return nil, err
	}
	return o, nil
}

var tagPattern = regexp.MustCompile(`^[a-z0-9-]{1,32}$`)

func (c *offerClaims) check() error {
	switch n := utf8.RuneCountInString(c.Title); {
	case c.V != 1:
		return invalid("the format version v is %d: expected 1; a newer release of dcann may be able to read it", c.V)
	case !registry.ValidLabel(c.ID):
		return invalid("the offer's id %.40q: expected a letter, and up to 31 more of a-z, 0-9 and -", c.ID)
	case c.Iat <= 0 || c.Exp <= c.Iat || c.Exp-c.Iat > int64(MaxOfferLife/time.Second):
		return invalid("the offer's issue time (iat) is %d and its expiry (exp) %d: expected seconds since 1970, "+
			"at most 30 days apart", c.Iat, c.Exp)
	case n == 0 || n > MaxTitle:
		return invalid("the offer's title has %d characters: expected 1 to %d", n, MaxTitle)
	case len(c.Tags) == 0 || len(c.Tags) > registry.MaxTags:
		return invalid("the offer's field 'tags' has %d entries: expected 1 to %d", len(c.Tags), registry.MaxTags)
	}

	if err := names.CheckVisibleText(c.Title); err != nil {
		return invalid("title: %v", err)
	}
	for i, tag := range c.Tags {
		if !tagPattern.MatchString(tag) || slices.Contains(c.Tags[:i], tag) {
			return invalid("tags[%d] %.40q: expected 1 to 32 of a-z, 0-9 and -, and no tag twice", i, tag)
		}
	}
	return nil
}

// Text returns the offer as it was signed.
func (o *Offer) Text() string { return o.jwt.text }

// Check validates an offer. A wallet host calls Check before it forwards the offer, and a wallet calls Check before it lets the
// holder accept. The "company" argument is the verified record of o.Company. Check returns Expired, or the same errors as
// Request.Check.
func (o *Offer) Check(company Party, now time.Time) error {
	switch {
	case !now.Before(o.Expires):
		return Errorf(Expired, "the offer %s expired at %s", o.ID, date(o.Expires.Unix()))
	case o.Issued.After(now.Add(ClockSkew)):
		return invalid("the offer %s is dated %s, which is in the future: the time here is %s",
			o.ID, date(o.Issued.Unix()), date(now.Unix()))
	}
	return o.Request().Check(company, now)
}

// VerifyAt checks only that the company signed the offer, and that the key belonged to the company at the signing time.
// companyKeys is the keyring from the company's verified history. A company calls VerifyAt before trusting its own offers file.
// The error's kind is BadSignature.
func (o *Offer) VerifyAt(companyKeys registry.Keyring) error {
	for _, k := range companyKeys.At(o.Issued) {
		if public, err := jws.ParseMultikey(string(k.Key)); err == nil && k.ID == o.jwt.keyID && o.message.Verify(public) == nil {
			return nil
		}
	}
	return registry.Errorf(registry.BadSignature, "the offer %s is not signed with a key that %s had at the time of signing",
		o.ID, o.Company)
}

// Request turns the offer into a request to one holder. The request has an empty State, and a new random nonce that includes the
// offer's ID. The request's Text method returns the offer's text.
func (o *Offer) Request() *Request {
	r := &Request{Ask: o.Ask, Company: o.Company, Expires: o.Expires, jwt: o.jwt}
	r.Nonce = "offer:" + o.ID + ":" + rand.Text()
	return r
}

// OfferID returns the ID of the offer that the grant accepts, or "" if the grant's nonce includes no offer ID.
func (c *Content) OfferID() string {
	if parts := strings.Split(c.Nonce, ":"); len(parts) == 3 && parts[0] == "offer" && registry.ValidLabel(parts[1]) {
		return parts[1]
	}
	return ""
}

// AcceptedBy checks that the grant was given in response to this offer, and matches its terms. The error's kind is Invalid.
func (o *Offer) AcceptedBy(grant *Content) error {
	if grant.OfferID() != o.ID {
		return invalid("the grant was not given in response to the offer %s", o.ID)
	}
	asked := o.Ask
	asked.Nonce = grant.Nonce
	return asked.AnsweredBy(grant, o.Company)
}

// OffersURL returns the URL at which a company with this accredited domain serves its offers.
func OffersURL(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain + PathOffers
	}
	return "https://" + domain + PathOffers
}

// OfferLine is the result of checking one line of a company's offers file (see PathOffers).
type OfferLine struct {
	Number int    // starts at 1
	Offer  *Offer // nil if the line is malformed
	Err    error  // why a wallet ignores the line
}

// CheckOffers validates each line of a company's offers file. It skips a byte order mark, empty lines and lines that start with
// "#". If several valid offers have the same ID, the first wins.
//
// To bound the number of signature checks, it checks at most MaxOffers lines, valid or not. Skipped lines do not count. If the
// file exceeds this limit, the result ends with an extra entry that reports the excess.
func CheckOffers(offersFile []byte, companyID registry.ID, company Party, now time.Time) []OfferLine {
	var all []OfferLine
	number := 0
	seen := map[string]bool{}
	for text := range bytes.Lines(bytes.TrimPrefix(offersFile, []byte("\ufeff"))) {
		number++
		text = bytes.TrimSpace(text)
		if len(text) == 0 || text[0] == '#' {
			continue
		}

		l := OfferLine{Number: number}
		if len(all) == MaxOffers {
			l.Err = registry.Errorf(registry.TooLarge, "wallets read only the first %d offers of a file", MaxOffers)
			return append(all, l)
		}

		l.Offer, l.Err = ParseOffer(string(text))
		switch {
		case l.Err != nil:
		case l.Offer.Company != companyID:
			l.Err = registry.Errorf(registry.Forbidden, "the offer %s belongs to %s, not to %s", l.Offer.ID, l.Offer.Company, companyID)
		case seen[l.Offer.ID]:
			l.Err = invalid("an earlier line has an offer with the id %s", l.Offer.ID)
		default:
			l.Err = l.Offer.Check(company, now)
			seen[l.Offer.ID] = l.Err == nil
		}
		all = append(all, l)
	}
	return all
}
