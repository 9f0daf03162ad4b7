package grant

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/url"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The JWT type, authorization detail type and maximum lifetime of a sign-in.
const (
	TypSignIn        = "dcann-signin+jwt"
	SignInDetailType = "urn:dcann:signin" // the authorization_details type that requests a sign-in
	MaxSignInLife    = 5 * time.Minute
)

// SignInContent is the payload of a sign-in. Times are seconds since 1970.
type SignInContent struct {
	V     int         `json:"v"`
	Iss   registry.ID `json:"iss"`   // the passport
	Aud   registry.ID `json:"aud"`   // the company
	Nonce string      `json:"nonce"` // the request's nonce
	Iat   int64       `json:"iat"`
	Exp   int64       `json:"exp"`

	// Provider and Grant identify the grant that covers the request. Both are empty if only a sign-in was requested.
	Provider registry.ID `json:"provider,omitzero"`
	Grant    Name        `json:"grant,omitzero"`
}

// SignIn is a holder's signed response to a company's request, which proves that the holder controls the passport. A SignIn is
// well-formed, but may still be forged: see Verify. Do not modify it.
type SignIn struct {
	SignInContent
	KeyID   string // the passport's signing key, according to the header
	message jws.Message
}

type signInDetail struct {
	Type string `json:"type"`
}

// takeSignIn sets a.SignIn if one of the authorization details requests a sign-in, and returns the remaining details.
func (a *Ask) takeSignIn(details []jsontext.Value) (others []jsontext.Value, _ error) {
	for i, text := range details {
		var d signInDetail
		if json.Unmarshal(text, &d) != nil || d.Type != SignInDetailType {
			others = append(others, text)
			continue
		}
		if a.SignIn || jws.DecodeJSON(text, &d) != nil {
			return nil, invalid("authorization_details[%d]: the sign-in entry is repeated or malformed: expected %s once, "+
				"with 'type' as its only field", i, SignInDetailType)
		}
		a.SignIn = true
	}
	return others, nil
}

// SignInAlone reports whether the company requests only a sign-in, with no grant and no identity link.
func (a Ask) SignInAlone() bool {
	return a.SignIn && a.Life == 0 && len(a.Links) == 0 && a.Permission.Equal(Permission{})
}

// SignedIn returns the redirect URL that signs the holder in at the company. The signer must use one of the passport's grant
// keys. optionalGrant is the grant that covers the request, or nil if only a sign-in was requested. SignedIn returns the same
// errors as ParseSignIn.
func (r *Request) SignedIn(holder Signer, optionalGrant *Grant, now time.Time) (string, error) {
	c := SignInContent{Aud: r.Company, Nonce: r.Nonce, Iat: now.Unix(), Exp: now.Add(MaxSignInLife).Unix()}
	answer := ""
	if optionalGrant != nil {
		c.Provider = optionalGrant.Aud
		c.Grant = optionalGrant.Name
		answer = "&provider=" + url.QueryEscape(string(optionalGrant.Aud)) + "&grant=" + string(optionalGrant.Name)
	}
	s, err := c.Sign(holder)
	if err != nil {
		return "", err
	}
	return r.redirectURL(answer + "&signin=" + s.Text()), nil
}

// Sign signs the content and returns the sign-in. It sets V and Iss. It returns the same errors as ParseSignIn.
func (c SignInContent) Sign(holder Signer) (*SignIn, error) {
	c.V = 1
	c.Iss = holder.ID
	m, err := holder.sign(TypSignIn, c)
	if err != nil {
		return nil, err
	}
	return ParseSignIn(m.Compact())
}

// ParseSignIn checks the size and format of a sign-in. The error's kind is TooLarge or Invalid.
func ParseSignIn(signInJWT string) (*SignIn, error) {
	s := new(SignIn)
	var err error
	if s.message, err = parseStrict(signInJWT, TypSignIn, &s.SignInContent); err != nil {
		return nil, err
	}
	if s.KeyID, err = keyIDIn(s.message.Header().Kid, s.Iss); err != nil {
		return nil, err
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	return s, nil
}

func (c *SignInContent) check() error {
	_, badAud := registry.ParseID(string(c.Aud))
	_, badProvider := registry.ParseID(string(c.Provider))
	_, badGrant := ParseName(string(c.Grant))
	goodTimes := 0 < c.Iat && c.Iat < c.Exp && c.Exp <= maxTimestamp

	switch {
	case c.V != 1:
		return invalid("the format version v is %d: expected 1", c.V)
	case badAud != nil:
		return invalid("aud: %v", badAud)
	case !goodTimes || c.Exp-c.Iat > int64(MaxSignInLife/time.Second):
		return invalid("the sign-in's issue time (iat) is %d and its expiry (exp) %d: expected seconds since 1970, "+
			"at most 5 minutes apart", c.Iat, c.Exp)
	case (c.Provider != "" || c.Grant != "") && cmp.Or(badProvider, badGrant) != nil:
		return invalid("the sign-in's field 'provider' or 'grant' is missing or invalid: " +
			"expected a provider's identifier and a grant ID, or neither")
	}

	return checkNonce("nonce", c.Nonce)
}

// Text returns the sign-in as it was signed.
func (s *SignIn) Text() string { return s.message.Compact() }

// Until returns the time from which SignInContent.Answers rejects the sign-in as expired.
func (c *SignInContent) Until() time.Time { return time.Unix(c.Exp+skew, 0) }

// Answers checks that the sign-in is for this request, and valid now. It does not check the signature or the grant. The
// error is Expired, or of kind Invalid.
func (c *SignInContent) Answers(request *Request, now time.Time) error {
	switch {
	case c.Aud != request.Company:
		return invalid("the sign-in is for %s, but the request came from another company, %s", c.Aud, request.Company)
	case c.Nonce != request.Nonce:
		return invalid("the sign-in has the nonce of another request, so it does not answer this one")
	case c.Grant == "" && !request.SignInAlone():
		return invalid("the sign-in names no grant, but the company's request asks for one")
	case c.Grant != "" && request.SignInAlone():
		return invalid("the sign-in names a grant, but the company's request asks for none")
	case !now.Before(c.Until()):
		return Errorf(Expired, "the sign-in expired at %s, and the time here is %s: sign in again", date(c.Exp), date(now.Unix()))
	case c.Iat > now.Unix()+skew:
		return invalid("the sign-in is dated %s, and the time here is %s: check both clocks", date(c.Iat), date(now.Unix()))
	}
	return nil
}

// Verify checks the signature, and returns the signing key. The passport's verified record must list that key as a grant key, and
// the key must not be retired. The error is KeyGone, or of kind BadSignature.
func (s *SignIn) Verify(passportRecord *registry.Record) (jws.Multikey, error) {
	key, public, err := lookupKey(s.Iss, passportRecord, s.KeyID, registry.UseGrant)
	switch {
	case err != nil:
		return "", err
	case key.Retired != nil:
		return "", Errorf(KeyGone, "%s has retired its key %s", s.Iss, s.KeyID)
	}
	return key.Key, s.message.Verify(public)
}

// CoveredBy checks that a grant gives at least what is requested, with the same promises (apps/FORMAT.md, "Sign-in"). It ignores
// the grant's start month (Since), lifetime and optional claims, because the holder chooses those. The caller must check the
// grant's status and company, and verify its links. The error's kind is Invalid.
func (a Ask) CoveredBy(grant *Content) error {
	promised := a.Permission
	promised.Actions = grant.Actions
	promised.Class = grant.Class
	promised.Shapes = grant.Shapes
	promised.Since = grant.Since

	lacks := func(action Action) bool { return !grant.Allows(action) }
	switch {
	case slices.ContainsFunc(a.Actions, lacks) || !subset(a.Class, grant.Class):
		return invalid("the grant lacks an action or a class of data that the request asks for")
	case !subset(a.Shapes, grant.Shapes) || len(a.Shapes) == 0 && len(grant.Shapes) > 0:
		return invalid("the grant's shapes (record types) differ from those requested")
	case !promised.Equal(grant.Permission):
		return invalid("the grant has a different purpose, frequency, retention, onward sharing, " +
			"consideration (payment or discount) or terms than the request")
	}

	_, err := a.LinksIn(grant)
	return err
}

// LinksIn returns the grant's attestation for each requested link. It does not verify them. The error's kind is
// Invalid.
func (a Ask) LinksIn(grant *Content) (links []*Attestation, _ error) {
	shown := grant.Shown()
	for _, l := range a.Links {
		i := slices.IndexFunc(shown, func(s *Attestation) bool { return s.Kind == l.Kind })
		if i < 0 {
			return nil, invalid("the grant shows no identity link of the kind %s, but the request asks for one", l.Kind)
		}
		if err := l.Fits(shown[i]); err != nil {
			return nil, err
		}
		links = append(links, shown[i])
	}
	return links, nil
}

// NearItsEnd reports whether the grant is in the last tenth of its lifetime, or in its last hour. A wallet then asks
// for a new grant at the next sign-in.
func (c *Content) NearItsEnd(now time.Time) bool {
	return c.Exp-now.Unix() <= max((c.Exp-c.Iat)/10, 3600)
}
