package grant

import (
	"crypto/rand"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Assertion is a JWT with which a company or a holder authenticates to a gate (RFC 7523). Parsing does not
// check its signature: see Verify.
type Assertion struct {
	Client registry.ID
	Jti    string    // a gate accepts each jti only once per client
	Issued time.Time // the earliest possible signing time, by the client's clock: iat, or else exp minus MaxAssertionLife
	Until  time.Time // when ParseAssertion starts to reject the assertion
	jwt    jwt
}

// Assert returns an assertion for the gate with this issuer URL. It is valid for one minute.
func Assert(signer Signer, gateIssuerURL string, now time.Time) (string, error) {
	m, err := signer.sign("JWT", struct {
		Iss registry.ID `json:"iss"`
		Sub registry.ID `json:"sub"`
		Aud string      `json:"aud"`
		Jti string      `json:"jti"`
		Iat int64       `json:"iat"`
		Exp int64       `json:"exp"`
	}{signer.ID, signer.ID, gateIssuerURL, rand.Text(), now.Unix(), now.Unix() + 60})
	return m.Compact(), err
}

// ParseAssertion checks the size, format, audience and validity period of an assertion. The error's kind
// is TooLarge or Invalid. An error about the validity period includes the current time.
func ParseAssertion(assertionJWT, gateIssuerURL string, now time.Time) (*Assertion, error) {
	var claims struct {
		Sub registry.ID `json:"sub"`
		Jti string      `json:"jti"`
	}
	t, err := parseJWT(assertionJWT, &claims)
	switch typ := t.header.Typ; {
	case strings.HasPrefix(typ, "dcann") || typ == TypRequest:
		return nil, invalid("the JWT has the wrong type, header.typ %.40q: a JWT of this type is never an assertion, "+
			"so it cannot authenticate a client", typ)
	case err != nil && err != errNoKid:
		return nil, err
	case claims.Sub != t.Iss:
		return nil, invalid("the client assertion has the wrong sub %.80q: expected the same as iss", claims.Sub)
	case string(t.Aud) != gateIssuerURL:
		return nil, invalid("the client assertion has the wrong aud %.120q: expected the issuer %s, and not the token URL",
			t.Aud, gateIssuerURL)
	}

	if err := checkNonce("jti", claims.Jti); err != nil {
		return nil, err
	}
	if err := t.checkTime(now.Unix(), int64(MaxAssertionLife/time.Second)); err != nil {
		return nil, err
	}

	exp := time.Unix(int64(t.Exp), 0)
	a := &Assertion{Client: t.Iss, Jti: claims.Jti, Issued: exp.Add(-MaxAssertionLife), Until: exp.Add(ClockSkew), jwt: t}
	if t.Iat != 0 {
		a.Issued = time.Unix(int64(t.Iat), 0)
	}
	return a, nil
}

// Verify checks the signature, and returns the signing key. The client's verified record must list that key for the given use,
// and the key must not be retired. If the assertion has no "kid" header, Verify tries every key that meets these conditions. The
// error is KeyGone, or has the kind BadSignature.
func (a *Assertion) Verify(clientRecord *registry.Record, keyUse registry.Use) (jws.Multikey, error) {
	if a.jwt.keyID != "" {
		return a.jwt.verify(clientRecord, keyUse)
	}

	if clientRecord != nil {
		for _, k := range clientRecord.Keys {
			named := a.jwt
			named.keyID = k.ID
			if key, err := named.verify(clientRecord, keyUse); err == nil {
				return key, nil
			}
		}
	}

	return "", Errorf(KeyGone, "the client assertion has no kid (key id), "+
		"and its signature matches no %s key that the client %s currently uses",
		keyUse, a.Client)
}
