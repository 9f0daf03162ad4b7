package jws

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
)

// Signer creates signatures. It is a [PrivateKey] or a hardware key. Sign receives the signing input, not its hash, and returns a
// signature of 64 bytes. A P-256 signature must be r‖s with a low s. A Signer must be safe for concurrent use.
type Signer interface {
	Public() PublicKey
	Sign(signingInput []byte) ([]byte, error)
}

// maxPEM is the maximum size of a private key file in bytes. A key of either algorithm takes about 250.
const maxPEM = 4096

const pemType = "PRIVATE KEY"

// PrivateKey is a [Signer] that holds its secret in memory, or an [ExternalKey]. It is safe for concurrent use. Printing or
// logging a PrivateKey shows only its public Multikey. The zero value holds no key.
type PrivateKey struct {
	public PublicKey
	// The secret is held in a function so that fmt cannot print it. For an unexported field, fmt ignores String methods and
	// prints the contents. With a wrong verb, such as %s, fmt even follows pointers. For a function, it prints only the address.
	secret func() secret
	// If the function "external" is set, it creates the signatures, and the field "secret" is unused.
	external func(signingInput []byte) ([]byte, error)
}

type secret struct {
	ed   ed25519.PrivateKey
	p256 *ecdsa.PrivateKey
}

// GenerateKey makes a key from the system's random source. The error's kind is Invalid if alg is neither
// Ed25519 nor ES256.
func GenerateKey(alg Algorithm) (PrivateKey, error) {
	switch alg {
	case Ed25519:
		_, key, err := ed25519.GenerateKey(rand.Reader)
		if err != nil {
			return PrivateKey{}, fmt.Errorf("cannot generate an Ed25519 key: %w", err)
		}
		return newPrivateKey(key)
	case ES256:
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return PrivateKey{}, fmt.Errorf("cannot generate a P-256 key: %w", err)
		}
		return newPrivateKey(key)
	}
	return PrivateKey{}, invalid("cannot generate a key for algorithm %s, expected Ed25519 or ES256", quoted(string(alg)))
}

// ParsePrivateKey parses a PKCS#8 key in PEM (RFC 5958, RFC 7468). The input may have at most 4 KiB. It must be exactly one block
// of type PRIVATE KEY, with no headers and no surrounding text. The error's kind is Invalid or TooLarge. The error message never
// quotes the key.
func ParsePrivateKey(pemBytes []byte) (PrivateKey, error) {
	if len(pemBytes) > maxPEM {
		return PrivateKey{}, &Error{TooLarge, tooLong("private key", len(pemBytes), maxPEM)}
	}

	text := bytes.Trim(pemBytes, "\t\r\n ")
	block, rest := pem.Decode(text)
	switch {
	case block == nil || !bytes.HasPrefix(text, []byte("-----BEGIN ")):
		return PrivateKey{}, invalid("private key: expected one PEM block BEGIN %s and no text before it", pemType)
	case block.Type != pemType:
		return PrivateKey{}, invalid("private key: PEM block %s, expected %s (PKCS#8, not encrypted)", quoted(block.Type), pemType)
	case len(block.Headers) > 0:
		return PrivateKey{}, invalid("private key: the PEM block has headers, expected none")
	case len(bytes.Trim(rest, "\t\r\n ")) > 0:
		return PrivateKey{}, invalid("private key: text after the PEM block, expected exactly one block")
	}

	// Check for trailing bytes here, because the x509 package ignores bytes after the key.
	var whole asn1.RawValue
	after, err := asn1.Unmarshal(block.Bytes, &whole)
	if err == nil && len(after) > 0 {
		return PrivateKey{}, invalid("private key: %d bytes after the key in the PEM block, expected none", len(after))
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return PrivateKey{}, invalid("private key: not PKCS#8, or of an unsupported type; expected Ed25519 or P-256")
	}
	return newPrivateKey(key)
}

func newPrivateKey(key any) (PrivateKey, error) {
	var k PrivateKey
	var err error
	switch key := key.(type) {
	case ed25519.PrivateKey:
		k.secret = func() secret { return secret{ed: key} }
		k.public, err = NewPublicKey(key.Public())
	case *ecdsa.PrivateKey:
		k.secret = func() secret { return secret{p256: key} }
		k.public, err = NewPublicKey(&key.PublicKey)
	default:
		err = invalid("the key has the type %T, expected Ed25519 or P-256", key)
	}

	if err != nil {
		return PrivateKey{}, invalid("private key: %v", err)
	}
	return k, nil
}

// PEM returns the key in the form that [ParsePrivateKey] reads. The bytes for a given key must never change, because wallets
// derive a secret from them. A wallet uses that secret to distinguish decoys from strands (registry/wallet/decoys.go). The
// error's kind is Invalid for the zero value and for an [ExternalKey].
func (k PrivateKey) PEM() ([]byte, error) {
	if k.IsExternal() {
		return nil, invalid("the key %s is kept by an agent or a hardware module, but this use needs a key in a file", k.public)
	}

	var der []byte
	var err error
	switch k.public.alg {
	case Ed25519:
		der, err = x509.MarshalPKCS8PrivateKey(k.secret().ed)
	case ES256:
		der, err = x509.MarshalPKCS8PrivateKey(k.secret().p256)
	default:
		return nil, invalid("there is no private key to write")
	}

	if err != nil {
		return nil, fmt.Errorf("cannot write the private key of %s: %w", k.public, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: der}), nil
}

// Public returns the public key, which verifies k's signatures.
func (k PrivateKey) Public() PublicKey { return k.public }

// Sign implements [Signer]. Ed25519 signatures are deterministic, P-256 signatures are not. The error's kind
// is Invalid for the zero value.
func (k PrivateKey) Sign(signingInput []byte) ([]byte, error) {
	if k.IsExternal() {
		return k.signExternally(signingInput)
	}

	switch k.public.alg {
	case Ed25519:
		return ed25519.Sign(k.secret().ed, signingInput), nil
	case ES256:
		digest := sha256.Sum256(signingInput)
		r, s, err := ecdsa.Sign(rand.Reader, k.secret().p256, digest[:])
		if err != nil {
			return nil, fmt.Errorf("sign with %s: %w", k.public, err)
		}
		return lowS(r, s), nil
	}
	return nil, invalid("cannot sign: no private key")
}

// lowS returns r‖s with the lower of s and n-s, which is the only one that verifiers accept.
func lowS(r, s *big.Int) []byte {
	sig := make([]byte, SignatureLen)
	r.FillBytes(sig[:32])
	s.FillBytes(sig[32:])
	if bytes.Compare(sig[32:], halfOrder) > 0 {
		new(big.Int).Sub(elliptic.P256().Params().N, s).FillBytes(sig[32:])
	}
	return sig
}

// String describes k by its public key, and never reveals the secret.
func (k PrivateKey) String() string { return "private key of " + string(k.public.text) }

// GoString describes k by its public key, and never reveals the secret.
func (k PrivateKey) GoString() string { return "jws.PrivateKey(" + string(k.public.text) + ")" }

// LogValue describes k by its public key, and never reveals the secret.
func (k PrivateKey) LogValue() slog.Value { return slog.StringValue(k.String()) }
