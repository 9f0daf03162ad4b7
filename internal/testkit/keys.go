package testkit

import (
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"slices"

	"github.com/dcann/dcann/registry/jws"
)

// Key returns a new random Ed25519 key.
func Key() jws.PrivateKey { return NewKeyWithAlgorithm(jws.Ed25519) }

// NewKeyWithAlgorithm returns a new random key. It panics if jws does not know the algorithm.
func NewKeyWithAlgorithm(alg jws.Algorithm) jws.PrivateKey { return must(jws.GenerateKey(alg)) }

// SeededKey returns the Ed25519 key of a seed (RFC 8032). It panics unless the seed has 32 bytes.
func SeededKey(seed []byte) jws.PrivateKey {
	der := must(x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed)))
	return must(jws.ParsePrivateKey(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

// KeySeed returns a deterministic 32-byte seed for keyName. Golden files depend on its value.
func KeySeed(keyName string) []byte {
	seed := sha256.Sum256([]byte("dcann test key " + keyName))
	return seed[:]
}

// EncodeWithHighSSignature returns the compact form of an ES256 message, with its signature in high-S form. Most libraries
// produce a high-S signature half of the time.
func EncodeWithHighSSignature(m jws.Message) string {
	header, payload, low := m.Parts()
	s := new(big.Int).SetBytes(low[32:])
	s.Sub(elliptic.P256().Params().N, s)

	high := slices.Concat(low[:32], s.FillBytes(make([]byte, 32)))
	return jws.FromParts(header, payload, high).Compact()
}
