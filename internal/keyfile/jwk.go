package keyfile

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"encoding/base64"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strings"
)

// jwk is a JSON Web Key (RFC 7517, RFC 8037) or a JWK Set.
type jwk struct {
	Type  string `json:"kty"`
	Curve string `json:"crv"`
	X     string `json:"x"`
	Y     string `json:"y"`
	D     string `json:"d"`
	Keys  []jwk  `json:"keys"`
}

var errDamagedJWK = damaged("the JWK is damaged: expected JSON whose fields 'x', 'y' and 'd' belong to the same key, " +
	"and each hold 32 bytes in base64url")

func parseJWK(text []byte) (Key, error) {
	var k jwk
	if json.Unmarshal(text, &k) != nil { // do not return the error, which may quote the key
		return Key{}, errDamagedJWK
	}
	if len(k.Keys) > 1 {
		return Key{}, errSeveral
	}
	if len(k.Keys) == 1 {
		k = k.Keys[0]
	}

	x := coordinate(k.X)
	y := coordinate(k.Y)
	d := coordinate(k.D)
	var public, private any
	var err error
	switch {
	case k.Type == "RSA":
		return Key{}, errRSA
	case k.Type == "OKP" && k.Curve == "Ed25519":
		public = ed25519.PublicKey(x)
		if d != nil {
			private = ed25519.NewKeyFromSeed(d)
		}
	case k.Type == "EC" && k.Curve == "P-256":
		public, err = ecdsa.ParseUncompressedPublicKey(elliptic.P256(), slices.Concat([]byte{4}, x, y))
		if err == nil && d != nil {
			private, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), d)
		}
	default:
		return Key{}, fmt.Errorf("the JSON file is not a supported key (JWK), as it has kty %.12q and crv %.12q: %s",
			k.Type, k.Curve, expectedKind)
	}
	badPrivate := d == nil && k.D != ""
	if err != nil || x == nil || badPrivate {
		return Key{}, errDamagedJWK
	}

	stated, err := fromPublic(public)
	if err != nil || private == nil {
		return stated, err
	}
	key, err := fromPrivate(private)
	if err != nil || key.Public.Multikey() != stated.Public.Multikey() {
		return Key{}, errDamagedJWK
	}
	return key, nil
}

// coordinate decodes a 32-byte base64url value. It returns nil if text is invalid.
func coordinate(text string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil || len(b) != 32 {
		return nil
	}
	return b
}
