package grant

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Constant claim values in a request JWT.
const (
	WalletAudience = "urn:dcann:wallet"
	DetailType     = "urn:dcann:strand" // the type of an authorization detail (RFC 9396)
)

// Ask describes what a company requests, and where it wants the response.
type Ask struct {
	Permission
	Life        registry.Days // the grant's lifetime; the holder may shorten it
	RedirectURI string        // must be on the company's accredited domain
	State       string        // returned in the response, to bind the response to the browser's session
	Nonce       string        // returned in the grant, to bind the grant to this request

	// Links are the identity links that the holder must disclose, at most one of each kind. For a links-only
	// request, leave Actions, Class and Frequency empty.
	Links []LinkAsk

	// SignIn asks the holder to prove control of the passport. If an earlier grant covers the rest of the request, the wallet
	// reuses that grant: see CoveredBy. To request only a sign-in, leave Permission, Life and Links empty.
	SignIn bool
}

// Request is a well-formed request object (RFC 9101). It may still be forged: see Check. Do not modify it.
type Request struct {
	Ask
	Company registry.ID
	Expires time.Time
	jwt     jwt
}

type detail struct {
	Type string `json:"type"`
	Permission
	Life registry.Days `json:"life"`
}

type requestClaims struct {
	ClientID     registry.ID      `json:"client_id"`
	ResponseType string           `json:"response_type"`
	RedirectURI  string           `json:"redirect_uri"`
	State        string           `json:"state"`
	Nonce        string           `json:"nonce"`
	Details      []jsontext.Value `json:"authorization_details"`
}

// Sign signs the Ask, and returns a request that is valid for the given duration from now. The signer must use one of the
// company's signing keys. Sign returns the same errors as ParseRequest.
func (a Ask) Sign(company Signer, now time.Time, validFor time.Duration) (*Request, error) {
	details, err := a.details()
	if err != nil {
		return nil, err
	}

	m, err := company.sign(TypRequest, struct {
		Iss registry.ID `json:"iss"`
		Aud string      `json:"aud"`
		Iat int64       `json:"iat"`
		Exp int64       `json:"exp"`
		requestClaims
	}{company.ID, WalletAudience, now.Unix(), now.Add(validFor).Unix(),
		requestClaims{company.ID, "none", a.RedirectURI, a.State, a.Nonce, details}})
	if err != nil {
		return nil, err
	}
	return ParseRequest(m.Compact())
}

// ParseLink parses a link that contains a request, or a bare request JWT. It ignores the quotes,
// brackets and line breaks that mail clients and terminals add. It returns the same errors as
// ParseRequest.
func ParseLink(requestLink string) (*Request, error) {
	if len(requestLink) > 2*MaxText {
		return nil, registry.Errorf(registry.TooLarge, "the link has %d bytes: expected at most %d", len(requestLink), 2*MaxText)
	}

	text := strings.Trim(strings.Join(strings.Fields(requestLink), ""), "\ufeff\"'<>“”‘’().,")
	if _, fragment, ok := strings.Cut(text, "#"); ok {
		values, _ := url.ParseQuery(fragment)
		text = values.Get("request")
	}

	if text == "" || strings.Contains(text, "/") {
		return nil, invalid("the link has no request: copy the whole link, including the part after #request=")
	}
	if parts := strings.Split(text, "."); len(parts) < 3 || len(parts[2]) < len(jws.EncodeBase64(make([]byte, jws.SignatureLen))) {
		return nil, invalid("the link is cut off: copy all of it again")
	}
	return ParseRequest(text)
}

// ParseRequest checks the size and format of a request. The error's kind is TooLarge or Invalid.
func ParseRequest(requestJWT string) (*Request, error) {
	var c requestClaims
	t, err := parseJWT(requestJWT, &c)
	switch typ := t.header.Typ; {
	case typ != "" && typ != "jwt" && typ != TypRequest:
		return nil, invalid("the request has the wrong JWT type in header.typ %.40q: expected %s", typ, TypRequest)
	case err != nil:
		return nil, err
	case c.ClientID != t.Iss:
		return nil, invalid("the request has the wrong client_id %.80q: expected the same as iss, the request's issuer", c.ClientID)
	case t.Aud != WalletAudience:
		return nil, invalid("the request has the wrong aud %.80q: expected %s", t.Aud, WalletAudience)
	case c.ResponseType != "none":
		return nil, invalid("the request has the wrong response_type %.16q: expected the value 'none'", c.ResponseType)
	}

	r := &Request{Ask{RedirectURI: c.RedirectURI, State: c.State, Nonce: c.Nonce}, t.Iss, time.Unix(int64(t.Exp), 0), t}
	if err := r.readDetails(c.Details); err != nil {
		return nil, err
	}
	if err := r.Ask.check(); err != nil {
		return nil, err
	}
	return r, nil
}

func (a Ask) details() ([]jsontext.Value, error) {
	var all []any
	if !a.SignInAlone() {
		all = append(all, detail{a.detailType(), a.Permission, a.Life})
	}
	for _, l := range a.Links {
		all = append(all, l.detail())
	}
	if a.SignIn {
		all = append(all, signInDetail{SignInDetailType})
	}

	details := make([]jsontext.Value, len(all))
	for i, d := range all {
		var err error
		if details[i], err = json.Marshal(d); err != nil {
			return nil, invalid("%v", err)
		}
	}
	return details, nil
}

func (a Ask) detailType() string {
	if a.LinksAlone() {
		return purposeDetailType
	}
	return DetailType
}

func (a *Ask) readDetails(details []jsontext.Value) error {
	if len(details) == 0 {
		return invalid("authorization_details has no entries: expected one of type %s", DetailType)
	}
	details, err := a.takeSignIn(details)
	if err != nil || len(details) == 0 {
		return err
	}

	// The authorization detail is parsed strictly. Otherwise a misspelt field would be ignored, and one of the company's promises
	// would be lost (RFC 9396, section 5).
	var d detail
	if err := jws.DecodeJSON(details[0], &d); err != nil {
		return invalid("authorization_details[0]: %v", err)
	}
	a.Permission = d.Permission
	a.Life = d.Life

	for i, text := range details[1:] {
		l, err := readLinkDetail(text)
		if err != nil {
			return invalid("authorization_details[%d] is not a valid request for an identity link: %v", i+1, err)
		}
		a.Links = append(a.Links, l)
	}

	if d.Type != a.detailType() {
		return invalid("authorization_details[0].type %.40q: expected %s", d.Type, a.detailType())
	}
	if a.Life < 1 || a.Life > MaxLife {
		return invalid("the requested grant's life (duration) is out of range: expected P1D to %s", MaxLife)
	}
	return nil
}

// The method check validates the format of a's fields. It complements readDetails, which decodes the authorization details.
func (a Ask) check() error {
	if _, err := webURL(a.RedirectURI); err != nil {
		return invalid("redirect_uri %.80q: %v", a.RedirectURI, err)
	}
	if strings.Contains(a.RedirectURI, "#") {
		return invalid("redirect_uri %.80q: must not have a fragment", a.RedirectURI)
	}

	if err := checkNonce("state", a.State); err != nil {
		return err
	}
	if err := checkNonce("nonce", a.Nonce); err != nil {
		return err
	}
	if err := checkLinkAsks(a.Links); err != nil {
		return err
	}

	switch {
	case a.SignInAlone():
		return nil
	case a.LinksAlone():
		return a.Permission.checkLinksOnly()
	}
	return a.Permission.check(false)
}

// Text returns the request as it was signed.
func (r *Request) Text() string { return r.jwt.text }

// Link returns a link that opens the request in the wallet at this URL. The request is in the fragment,
// so no server sees it.
func (r *Request) Link(walletURL string) string {
	walletURL, _, _ = strings.Cut(walletURL, "#")
	return walletURL + "#request=" + r.Text()
}

// Check validates a request before a wallet shows it. The company argument is the verified record of r.Company. If Check fails,
// the wallet must not redirect to RedirectURI.
//
// The error is an *Error, or has one of three kinds: Invalid for a bad validity period, Forbidden for a bad redirect_uri, or
// BadSignature.
func (r *Request) Check(company Party, now time.Time) error {
	if company.Unproved != nil {
		return company.Unproved
	}
	if !company.active(registry.RoleRecipient) {
		return company.inactiveCompanyError(r.Company)
	}

	if _, err := r.jwt.verify(company.Record, registry.UseSign); err != nil {
		return err
	}
	if err := r.jwt.checkTime(now.Unix(), int64(MaxRequestLife/time.Second)); err != nil {
		return invalid("the request is not valid now, so ask the company for a new link: %v", err)
	}

	if p := r.needs(); !r.SignInAlone() && !p.within(company.Uses, seconds(r.Life)) {
		return p.notAccredited(r.Company, company.Uses, seconds(r.Life))
	}
	if domain := company.Record.Domain; !onDomain(r.RedirectURI, domain) {
		scheme := "https"
		if strings.HasPrefix(domain, "localhost:") {
			scheme = "http"
		}
		return registry.Errorf(registry.Forbidden, "redirect_uri %.80q is not on the accredited domain of %s: expected %s://%s/…",
			r.RedirectURI, r.Company, scheme, domain)
	}
	return nil
}

func onDomain(address, domain string) bool {
	u, err := webURL(address)
	switch {
	case err != nil || domain == "":
		return false
	case strings.HasPrefix(domain, "localhost:"):
		return u.Scheme == "http" && u.Host == domain
	}
	return u.Scheme == "https" && strings.HasSuffix("."+strings.ToLower(u.Hostname()), "."+domain)
}

// Approve returns the content of a grant that approves the request, for strands at one provider. If the "lifetime" argument is 0
// or exceeds the requested lifetime, the grant gets the requested lifetime.
//
// If the request asks for identity links, set Links in the result: see Attestation.Show. If the request has shapes, the holder
// may choose a later Since.
func (r *Request) Approve(provider registry.ID, strandPaths []string, companyEpoch uint64, lifetime registry.Days,
	now time.Time) Content {
	if lifetime <= 0 || lifetime > r.Life {
		lifetime = r.Life
	}
	return Content{Aud: provider, Grantee: Grantee{r.Company, companyEpoch}, Nonce: r.Nonce, Iat: now.Unix(),
		Exp: now.Unix() + seconds(lifetime), Paths: strandPaths, Permission: r.Permission}
}

// Approved returns the redirect URL for an approved request, which gives the company the grant's provider and ID. For a request
// with SignIn, use SignedIn.
func (r *Request) Approved(signedGrant *Grant) string {
	return r.redirectURL("&provider=" + url.QueryEscape(string(signedGrant.Aud)) + "&grant=" + string(signedGrant.Name))
}

// Denied returns the redirect URL for a request that the holder declined.
func (r *Request) Denied() string { return r.redirectURL("&error=access_denied") }

func (r *Request) redirectURL(answer string) string {
	separator := "?"
	if strings.Contains(r.RedirectURI, "?") {
		separator = "&"
	}
	if r.State == "" { // a request made from an offer has no state
		return r.RedirectURI + separator + answer[1:]
	}
	return r.RedirectURI + separator + "state=" + url.QueryEscape(r.State) + answer
}

// AnsweredBy checks that the grant matches the terms that the given company requested in this Ask. It does not verify the
// grant's identity links. The error's kind is Invalid.
func (a Ask) AnsweredBy(grant *Content, company registry.ID) error {
	a.Since = max(a.Since, grant.Since) // the holder may choose a later month
	switch {
	case grant.Grantee.ID != company:
		return invalid("the grant is for %s, but the request came from another company, %s", grant.Grantee.ID, company)
	case grant.Nonce != a.Nonce:
		return invalid("the grant has the nonce of another request, so it does not answer this one")
	case !grant.Permission.Equal(a.Permission):
		return invalid("the grant differs from the request in its actions, classes, purpose, terms or shapes, " +
			"or starts in an earlier month")
	case grant.Exp-grant.Iat > seconds(a.Life):
		return invalid("the grant lasts longer than the %d days that the request asks for", a.Life)
	}
	return grant.Answers(a.Links)
}
