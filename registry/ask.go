package registry

import (
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// TypAsk is the JWS typ of an Ask, a holder's signed request for the passport's private strands.
const TypAsk = "dcann-ask+jwt"

// askSkew is how far an Ask's iat may differ from the node's clock. Anyone who obtains a signed Ask can replay it within that
// period.
const askSkew = 60 * time.Second

// AskContent is the payload of an Ask, a holder's signed request for the passport's private strands.
type AskContent struct {
	V   int     `json:"v"`
	Iss ID      `json:"iss"` // the passport
	Aud Country `json:"aud"` // the country of the registry that receives the request
	Iat int64   `json:"iat"`
}

// Ask is a holder's signed request for all of the passport's strands that a registry stores, including the private ones. It is
// not logged and changes nothing. An Ask is immutable.
type Ask struct {
	Statement
	AskContent
	Signer jws.Multikey
}

// Sign signs c as an Ask. signer must be one of the passport's current rotation keys.
func (c AskContent) Sign(signer jws.Signer) (jws.Message, error) {
	c.V = 1
	return signStatement(signer, string(signer.Public().Multikey()), TypAsk, c)
}

// ParseAsk checks the size, form and signature of an Ask. [Ask.Check] then decides whether to serve it. The error's kind is
// TooLarge, Invalid or BadSignature.
func ParseAsk(signedRequest []byte) (*Ask, error) {
	a := new(Ask)
	var err error
	if a.Statement, err = parseStatement(signedRequest, TypAsk, &a.AskContent); err != nil {
		return nil, err
	}

	if _, err := ParseID(string(a.Iss)); err != nil {
		return nil, invalid("iss: %v", err)
	}
	if _, err := ParseCountry(string(a.Aud)); err != nil {
		return nil, invalid("aud: %v", err)
	}
	switch {
	case a.V != 1:
		return nil, invalid("v: expected 1")
	case a.Iat <= 0:
		return nil, invalid("invalid signing time iat: expected seconds since 1970")
	}

	a.Signer = jws.Multikey(a.message.Header().Kid)
	key, err := parseMultikey(a.Signer)
	if err != nil {
		return nil, invalid("header.kid: %v", err)
	}
	if err := a.message.Verify(key); err != nil {
		return nil, err
	}
	return a, nil
}

// Check returns nil if the given country's registry may serve the Ask at the given time. issuerRecord is the current record of
// a.Iss; only its Rotation field is used. The error's kind is Invalid or Forbidden.
func (a *Ask) Check(servingCountry Country, now Millis, issuerRecord *Record) error {
	skew := int64(askSkew / time.Second)
	switch {
	case a.Aud != servingCountry:
		return invalid("the request is addressed (aud) to %s, but this is the registry of %s", a.Aud, servingCountry)
	case a.Iat < now.Unix()-skew || a.Iat > now.Unix()+skew:
		return invalid("the request's signing time iat is %d: expected at most %d s from the registry's time, %d: "+
			"check your clock",
			a.Iat, skew, now.Unix())
	case !issuerRecord.Entitled(a.Signer):
		return Errorf(Forbidden, "the request is signed with the wrong key, header.kid %s: expected a current rotation key of %s",
			a.Signer, a.Iss)
	}
	return nil
}
