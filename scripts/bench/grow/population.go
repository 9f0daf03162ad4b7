package main

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// population makes creates of the form that dcann bench fill sends: two rotation keys, a grant key, and one
// public strand among eight digests. The same number gives the same create. It is for one goroutine.
type population struct {
	country  registry.Country
	provider registry.ID
	iat      int64
	seed     [32]byte
	keys     []jws.Multikey // shared by the passports; too many for compression to notice

	random              rand.ChaCha8
	plain, strand, text []byte
}

func randomSeed() (seed [32]byte) {
	_, _ = cryptorand.Read(seed[:]) // never fails
	return seed
}

func newPopulation(country registry.Country, provider registry.ID, iat int64) (*population, error) {
	p := &population{country: country, provider: provider, iat: iat, seed: randomSeed()}
	for range 3 * keysOfAKind {
		seed := randomSeed()
		key, err := jws.NewPublicKey(ed25519.NewKeyFromSeed(seed[:]).Public())
		if err != nil {
			return nil, err
		}
		p.keys = append(p.keys, key.Multikey())
	}
	return p, nil
}

const keysOfAKind = 2048

var base64URL = base64.RawURLEncoding

// appendCreate appends the create of a passport, as a client sends it.
func (p *population) appendCreate(dst []byte, number uint64) []byte {
	seed := p.seed
	binary.BigEndian.PutUint64(seed[:], number)
	p.random.Seed(seed)
	var salt [16]byte
	var signature [jws.SignatureLen]byte
	_, _ = p.random.Read(salt[:]) // never fails
	_, _ = p.random.Read(signature[:])

	p.plain = fmt.Appendf(p.plain[:0], `["%s",{"id":"purchases","provider":"%s","path":"s/%x","visibility":"public",`+
		`"class":["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],"tags":["frequent-flyer"]}]`,
		base64URL.EncodeToString(salt[:]), p.provider, p.random.Uint64())
	p.strand = base64URL.AppendEncode(p.strand[:0], p.plain)

	signer := p.key(0)
	p.plain = fmt.Appendf(p.plain[:0], `{"alg":"Ed25519","kid":"%s","typ":"%s"}`, signer, registry.TypOperation)
	dst = append(base64URL.AppendEncode(dst, p.plain), '.')
	p.plain = fmt.Appendf(p.plain[:0], `{"v":1,"act":"create","country":"%s","seq":0,"iat":%d,"record":{"kind":"passport",`+
		`"rotation":["%s","%s"],"keys":[{"id":"grant-1","key":"%s","use":["grant"]}],"strands":[`,
		p.country, p.iat, signer, p.key(1), p.key(2))
	for _, digest := range p.digests() {
		p.plain = append(append(append(p.plain, `{"...":"`...), digest[:]...), `"},`...)
	}
	p.plain = append(p.plain[:len(p.plain)-1], "]}}"...)
	dst = append(base64URL.AppendEncode(dst, p.plain), '.')
	dst = append(base64URL.AppendEncode(dst, signature[:]), '~')
	return append(append(dst, p.strand...), '~')
}

func (p *population) key(kind uint64) jws.Multikey {
	return p.keys[kind*keysOfAKind+p.random.Uint64()%keysOfAKind]
}

// digests returns the digest of p.strand and seven decoys, sorted.
func (p *population) digests() (all [8][43]byte) {
	sum := sha256.Sum256(p.strand)
	for i := range all {
		base64URL.Encode(all[i][:], sum[:])
		_, _ = p.random.Read(sum[:])
	}
	slices.SortFunc(all[:], func(a, b [43]byte) int { return bytes.Compare(a[:], b[:]) })
	return all
}

// passport is a number with the beginning of the hash in its identifier.
type passport struct{ hash, number uint64 }

// inOrder returns the first n passports in the order of their rows in the state.
func (p *population) inOrder(n int) []passport {
	all := make([]passport, n)
	for i := range all {
		p.text = p.appendCreate(p.text[:0], uint64(i))
		sum := sha256.Sum256(p.text[:bytes.LastIndexByte(p.text, '.')])
		all[i] = passport{binary.BigEndian.Uint64(sum[:]), uint64(i)}
	}
	slices.SortFunc(all, func(a, b passport) int { return cmp.Compare(a.hash, b.hash) })
	return all
}
