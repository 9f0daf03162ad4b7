package grant

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// jwt is a request or an assertion. Third-party libraries produce these JWTs, so the parser is more lenient than the rules in
// registry/DESIGN.md. That is safe because these JWTs are not stored, and are never identified by their hash.
type jwt struct {
	header struct {
		Alg  string         `json:"alg"`
		Kid  string         `json:"kid"`
		Typ  string         `json:"typ"`
		Crit jsontext.Value `json:"crit"`
	}
	registered
	text      string
	keyID     string
	signature []byte
}

// The type registered holds the registered claims of RFC 7519. Times may be fractional.
type registered struct {
	Iss registry.ID `json:"iss"`
	Aud audience    `json:"aud"`
	Iat float64     `json:"iat"`
	Nbf float64     `json:"nbf"`
	Exp float64     `json:"exp"`
}

// audience is the aud claim: a string, or an array of one string. A JWT with several audiences is rejected, because each audience
// could replay the JWT to the others.
type audience string

func (a *audience) UnmarshalJSON(data []byte) error {
	var one [1]string
	if json.Unmarshal(data, &one) != nil && json.Unmarshal(data, &one[0]) != nil {
		return invalid("the JWT's audience (aud) must be a string, or an array of one string")
	}
	*a = audience(one[0])
	return nil
}

// maxTimestamp is the upper bound for a timestamp in seconds. A larger value is probably in milliseconds.
const maxTimestamp = 1 << 36

// parseJWT decodes a JWT, and also decodes its payload into claims. It ignores unknown fields.
func parseJWT(text string, claims any) (t jwt, _ error) {
	if len(text) > MaxText {
		return t, registry.Errorf(registry.TooLarge, "the JWT has %d bytes: expected at most %d", len(text), MaxText)
	}
	parts := strings.Split(string(jws.Normalize([]byte(text))), ".")
	if len(parts) != 3 {
		return t, invalid("the JWT has %d parts: expected a JWS, header.payload.signature", len(parts))
	}

	var decoded [3][]byte
	for i, part := range []string{"header", "payload", "signature"} {
		var err error
		if decoded[i], err = jws.DecodeBase64(parts[i]); err != nil {
			return t, invalid("%s: %v", part, err)
		}
	}

	if err := json.Unmarshal(decoded[0], &t.header); err != nil {
		return t, invalid("header: %v", err)
	}
	for _, into := range []any{&t.registered, claims} {
		if err := json.Unmarshal(decoded[1], into); err != nil {
			return t, invalid("payload: %.200q", err.Error())
		}
	}

	t.text = text
	t.signature = decoded[2]
	return t, t.check()
}

// errNoKid means that the JWT is well-formed but has no kid, which is allowed for an assertion.
var errNoKid = invalid("header.kid is missing: expected the id of the signing key")

func (t *jwt) check() (err error) {
	h := &t.header
	h.Typ = strings.TrimPrefix(strings.ToLower(h.Typ), "application/")
	if h.Alg == "EdDSA" {
		h.Alg = string(jws.Ed25519)
	}

	switch {
	case h.Alg != string(jws.Ed25519) && h.Alg != string(jws.ES256):
		return invalid("header.alg %.16q: expected Ed25519, EdDSA or ES256", h.Alg)
	case h.Crit != nil:
		return invalid("header.crit: must be absent, since no extensions are supported")
	case len(t.signature) != jws.SignatureLen:
		return invalid("the signature has %d bytes: expected %d", len(t.signature), jws.SignatureLen)
	case t.Exp <= 0 || min(t.Iat, t.Nbf) < 0 || max(t.Exp, t.Iat, t.Nbf) > maxTimestamp:
		return invalid("one of the JWT's times exp, iat and nbf is invalid: expected seconds since 1970; exp is required")
	}

	kid := h.Kid
	if _, err := registry.ParseID(string(t.Iss)); kid == "" && err == nil {
		return errNoKid
	}
	if !strings.Contains(kid, "#") {
		kid = string(t.Iss) + "#" + kid
	}
	t.keyID, err = keyIDIn(kid, t.Iss)
	return err
}

// checkTime checks that the JWT is valid now. The "life" argument is the longest allowed lifetime, in seconds.
func (t *jwt) checkTime(now, life int64) error {
	iat := int64(t.Iat)
	nbf := int64(t.Nbf)
	exp := int64(t.Exp)
	switch {
	case now >= exp+skew:
		return invalid("the JWT expired at %s, and the time here is %s", date(exp), date(now))
	case max(iat, nbf) > now+skew:
		return invalid("the JWT is not valid before %s, and the time here is %s", date(max(iat, nbf)), date(now))
	case iat != 0 && exp-iat > life, exp > now+skew+life:
		return invalid("the JWT is valid for too long (until %s, and the time here is %s): expected a lifetime of at most %d s",
			date(exp), date(now), life)
	}
	return nil
}

// verify checks the signature. The record must list the signing key for this use, and the key must not be retired.
func (t *jwt) verify(record *registry.Record, use registry.Use) (jws.Multikey, error) {
	key, public, err := lookupKey(t.Iss, record, t.keyID, use)
	switch {
	case err != nil:
		return "", err
	case key.Retired != nil:
		return "", Errorf(KeyGone, "%s has retired its key %s", t.Iss, t.keyID)
	case t.header.Alg != string(public.Algorithm()):
		return "", registry.Errorf(registry.BadSignature, "header.alg is %s, but the key %s is for %s", t.header.Alg, t.keyID,
			public.Algorithm())
	}

	return key.Key, public.Verify([]byte(t.text[:strings.LastIndexByte(t.text, '.')]), t.signature)
}
