package jws

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/sha256"
	"math/big"
	"slices"

	"filippo.io/edwards25519"
	"github.com/mr-tron/base58"
)

// Algorithm is a signature algorithm, as in the header's alg.
type Algorithm string

// The only supported signature algorithms. There is no default.
const (
	Ed25519 Algorithm = "Ed25519" // RFC 9864; the older name EdDSA is rejected
	ES256   Algorithm = "ES256"   // ECDSA on P-256 with SHA-256, RFC 7518
)

// Multikey is a public key as text (W3C Controlled Identifiers). The text is "z", followed by the base58btc encoding of a
// multicodec prefix and the key's bytes. An Ed25519 key has 48 characters and begins with z6Mk. A P-256 key has 49 and begins
// with zDn. A value of this type need not be valid: [ParseMultikey] checks it.
type Multikey string

// MaxMultikeyLen is the length in bytes of the longest Multikey.
const MaxMultikeyLen = 49

// SignatureLen is the length in bytes of a signature of either algorithm.
const SignatureLen = 64

// The multicodec prefixes, as unsigned varints: 0xed (ed25519-pub) and 0x1200 (p256-pub).
const (
	codecEd25519 = "\xed\x01"
	codecP256    = "\x80\x24"
)

// halfOrder is (n-1)/2 in big-endian bytes, where n is the order of P-256. It is the largest s that counts as
// low.
var halfOrder = new(big.Int).Rsh(elliptic.P256().Params().N, 1).FillBytes(make([]byte, 32))

// PublicKey is a public key that [ParseMultikey] or [NewPublicKey] has validated. The zero value holds no key, and fails every
// verification. Compare keys by [PublicKey.Multikey].
type PublicKey struct {
	text Multikey
	alg  Algorithm
	ed   ed25519.PublicKey
	p256 *ecdsa.PublicKey
}

// Ed25519 returns a copy of the key as an ed25519.PublicKey, or nil if the key uses another algorithm.
func (k PublicKey) Ed25519() ed25519.PublicKey { return slices.Clone(k.ed) }

// ParseMultikey parses a key and accepts only its canonical form. An Ed25519 key must be the canonical encoding (y < p) of a
// point in the prime-order subgroup, so points of small or mixed order are rejected. A P-256 key must be the compressed encoding
// of a point on the curve. The error's kind is Invalid.
//
// Cache the result if you need the same key again. Parsing an Ed25519 key costs about a third as much as verifying a signature.
// Parsing a P-256 key costs less (BenchmarkParseMultikey).
func ParseMultikey(s string) (PublicKey, error) {
	if len(s) == 0 || len(s) > MaxMultikeyLen || s[0] != 'z' {
		return PublicKey{}, invalid("key %s: expected a Multikey, z6Mk… or zDn…, of at most %d bytes", quoted(s), MaxMultikeyLen)
	}
	raw, err := base58.Decode(s[1:])
	if err != nil {
		return PublicKey{}, invalid("key %s: expected base58btc after the z", quoted(s))
	}
	if len(raw) < 2 {
		return PublicKey{}, invalid("key %s: no multicodec prefix for the key type, expected ed25519-pub or p256-pub", quoted(s))
	}

	var k PublicKey
	switch codec, body := string(raw[:2]), raw[2:]; codec {
	case codecEd25519:
		k, err = newEd25519(body)
	case codecP256:
		k, err = newP256(body)
	default:
		return PublicKey{}, invalid("key %s: multicodec bytes %x, expected ed25519-pub (ed01) or p256-pub (8024)", quoted(s), codec)
	}
	if err != nil {
		return PublicKey{}, invalid("key %s: %v", quoted(s), err)
	}

	// The text s is always canonical here, so no check is needed. Two base58 encodings of a number can differ only in leading "1"
	// characters. Those decode to zero bytes, and no codec begins with a zero byte.
	k.text = Multikey(s)
	return k, nil
}

// NewPublicKey converts an ed25519.PublicKey, or an *ecdsa.PublicKey on P-256. It validates the key as [ParseMultikey] does. The
// error's kind is Invalid.
func NewPublicKey(key crypto.PublicKey) (PublicKey, error) {
	var k PublicKey
	var err error
	switch key := key.(type) {
	case ed25519.PublicKey:
		k, err = newEd25519(key)
		k.text = multikey(codecEd25519, key)
	case *ecdsa.PublicKey:
		if key == nil || key.Curve != elliptic.P256() || !hasCoordinates(key) { // key.Bytes panics without coordinates
			return PublicKey{}, invalid("ECDSA key: expected one on P-256")
		}
		// key.Bytes returns an error for a point that is not on the curve.
		point, perr := key.Bytes()
		if perr != nil {
			return PublicKey{}, invalid("ECDSA key: %v", perr)
		}
		compressed := append([]byte{2 | point[64]&1}, point[1:33]...)
		k, err = newP256(compressed)
		k.text = multikey(codecP256, compressed)
	default:
		return PublicKey{}, invalid("key of type %T: expected Ed25519 or ECDSA on P-256", key)
	}

	if err != nil {
		return PublicKey{}, invalid("key: %v", err)
	}
	return k, nil
}

func hasCoordinates(key *ecdsa.PublicKey) bool {
	//lint:ignore SA1019 they are only compared with nil
	return key.X != nil && key.Y != nil
}

func newEd25519(b []byte) (PublicKey, error) {
	if len(b) != ed25519.PublicKeySize {
		return PublicKey{}, invalid("the public key has %d bytes, expected %d for Ed25519", len(b), ed25519.PublicKeySize)
	}
	p, err := new(edwards25519.Point).SetBytes(b)
	if err != nil {
		return PublicKey{}, invalid("the public key is not a point of the Ed25519 curve")
	}

	// Like the standard library's signature verification, SetBytes accepts y ≥ p. That case must therefore be rejected here.
	// SetBytes also accepts x = 0 with the sign bit set, but such points have order 1 or 2, and the subgroup check refuses them.
	if !belowFieldPrime(b) {
		return PublicKey{}, invalid("the public key is not the canonical encoding of its Ed25519 point: y is not below 2^255-19")
	}
	if !inPrimeOrderSubgroup(p) {
		return PublicKey{}, invalid("the public key is an Ed25519 point of small or mixed order, " +
			"expected one of the prime-order subgroup")
	}
	return PublicKey{alg: Ed25519, ed: bytes.Clone(b)}, nil
}

// belowFieldPrime reports whether y is below 2^255-19. The argument b is y in little-endian bytes, with the sign of x in the top
// bit. Re-encoding the point would also detect a y that is too large, but costs a field inversion.
func belowFieldPrime(b []byte) bool {
	if b[31]&0x7f != 0x7f || b[0] < 0xed {
		return true
	}
	for _, c := range b[1:31] {
		if c != 0xff {
			return true
		}
	}
	return false
}

func newP256(b []byte) (PublicKey, error) {
	if len(b) != 33 || b[0] != 2 && b[0] != 3 {
		return PublicKey{}, invalid("the public key has %d bytes, expected 33 for a compressed P-256 point", len(b))
	}
	x, y := elliptic.UnmarshalCompressed(elliptic.P256(), b)
	if x == nil {
		return PublicKey{}, invalid("the public key is invalid: it is not a point of P-256, the curve that it claims to use")
	}

	point := make([]byte, 65)
	point[0] = 4
	x.FillBytes(point[1:33])
	y.FillBytes(point[33:])
	key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), point)
	if err != nil {
		return PublicKey{}, invalid("the public key is invalid: it is not a point of P-256, the curve that it claims to use")
	}
	return PublicKey{alg: ES256, p256: key}, nil
}

func multikey(codec string, key []byte) Multikey {
	var buf [2 + 33]byte
	raw := append(buf[:0], codec...)
	raw = append(raw, key...)
	return Multikey("z" + base58.Encode(raw))
}

// Multikey returns the key as text, or "" for the zero value.
func (k PublicKey) Multikey() Multikey { return k.text }

// Algorithm returns the only algorithm that the key may be used with, or "" for the zero value.
func (k PublicKey) Algorithm() Algorithm { return k.alg }

// IsZero reports whether k is the zero value.
func (k PublicKey) IsZero() bool { return k.alg == "" }

// String returns the Multikey.
func (k PublicKey) String() string { return string(k.text) }

// Verify checks the signature over signingInput. The error's kind is BadSignature.
func (k PublicKey) Verify(signingInput, signature []byte) error {
	if err := k.checkForm(signature); err != nil {
		return err
	}

	var ok bool
	switch k.alg {
	case Ed25519:
		ok = ed25519.Verify(k.ed, signingInput, signature)
	case ES256:
		digest := sha256.Sum256(signingInput)
		r := new(big.Int).SetBytes(signature[:32])
		s := new(big.Int).SetBytes(signature[32:])
		ok = ecdsa.Verify(k.p256, digest[:], r, s)
	}

	if !ok {
		return badSignature("the signature does not match the key %s and this content", k.text)
	}
	return nil
}

// checkForm runs the signature checks that do not need the signed content.
func (k PublicKey) checkForm(sig []byte) error {
	if k.IsZero() {
		return badSignature("there is no key to verify the signature with")
	}
	if len(sig) != SignatureLen {
		return badSignature("the signature has %d bytes, expected %d", len(sig), SignatureLen)
	}
	// If s verifies, then n-s does too. Accepting both would make signatures malleable.
	if k.alg == ES256 && bytes.Compare(sig[32:], halfOrder) > 0 {
		return badSignature("the P-256 signature is not canonical: it has a high s value, " +
			"which the signing software must replace with n-s (n is the curve's order)")
	}
	return nil
}
