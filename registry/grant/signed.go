package grant

import (
	"encoding/json/v2"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The values of the typ header in signed objects.
const (
	TypGrant   = "dcann-grant+jwt"
	TypReceipt = "dcann-receipt+jwt"
	TypRequest = "oauth-authz-req+jwt" // RFC 9101
)

// The limits for signed objects.
const (
	MaxText  = 8 << 10 // maximum size of a request, a grant, an assertion or a receipt, in bytes
	MaxURL   = 512     // maximum size of terms.uri and redirect_uri, in bytes
	MaxNonce = 256     // maximum size of nonce, state and jti, in bytes

	MaxLife          = registry.Days(397) // a grant's lifetime
	MaxRequestLife   = 30 * 24 * time.Hour
	MaxAssertionLife = 5 * time.Minute
	ClockSkew        = time.Minute // how far the clock of a signer may be off
)

const skew = int64(ClockSkew / time.Second)

// Name is the ID of a grant or a receipt. Like the ID of any signed object, it is the hash of the signing input.
type Name string

// ParseName checks the format of a grant or receipt ID. The error's kind is Invalid.
func ParseName(grantOrReceiptID string) (Name, error) {
	if _, err := jws.ParseName(grantOrReceiptID); err != nil {
		return "", err
	}
	return Name(grantOrReceiptID), nil
}

// Signer is a private key, together with two identifiers: the ID of the record that lists the key, and the key's ID within that
// record.
type Signer struct {
	ID    registry.ID
	KeyID string
	Key   jws.Signer
}

func (s Signer) sign(typ string, content any) (jws.Message, error) {
	payload, err := json.Marshal(content)
	if err != nil {
		return jws.Message{}, invalid("%v", err)
	}
	return jws.Sign(s.Key, string(s.ID)+"#"+s.KeyID, typ, payload)
}

// parseStrict parses a JWS of type typ by the rules of registry/DESIGN.md, and decodes its payload into content. It accepts both
// the low-S and the high-S form of an ES256 signature, because no log stores a hash of these objects. The returned message has
// the low-S form.
func parseStrict(text, typ string, content any) (jws.Message, error) {
	m, err := jws.Parse(jws.Normalize([]byte(text)), MaxText)
	if err != nil {
		return m, err
	}
	if got := m.Header().Typ; got != typ {
		return m, invalid("wrong JWT type in header.typ %.40q: expected %s", got, typ)
	}
	if err := jws.DecodeJSON(m.Payload(), content); err != nil {
		return m, invalid("payload: %v", err)
	}
	return m, nil
}

// keyIDIn returns the key ID from a kid of the form <iss>#<key id>.
func keyIDIn(kid string, iss registry.ID) (string, error) {
	if _, err := registry.ParseID(string(iss)); err != nil {
		return "", invalid("iss: %v", err)
	}
	id, ok := strings.CutPrefix(kid, string(iss)+"#")
	if !ok || !registry.ValidLabel(id) {
		return "", invalid("header.kid %.110q: expected %s#<key id>", kid, iss)
	}
	return id, nil
}

// lookupKey returns the key that a record lists under id, if the key has the given use. record may be nil.
func lookupKey(iss registry.ID, record *registry.Record, id string, use registry.Use) (registry.Key, jws.PublicKey, error) {
	var key registry.Key
	if record != nil {
		key, _ = record.Key(id)
	}
	if !key.Has(use) {
		return key, jws.PublicKey{}, Errorf(KeyGone, "%s lists no %s key with the id %s", iss, use, id)
	}
	public, err := jws.ParseMultikey(string(key.Key))
	return key, public, err
}

// checkNonce checks the length and characters of an opaque value such as a nonce or a state.
func checkNonce(member, s string) error {
	if s == "" || len(s) > MaxNonce || !printable(s) {
		return invalid("%s: expected 1 to %d printable ASCII characters", member, MaxNonce)
	}
	return nil
}
