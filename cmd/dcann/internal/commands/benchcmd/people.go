package benchcmd

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/mr-tron/base58"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// population generates the passports of a benchmark. All keys are derived from the seed and the passport's number, so none has to
// be stored. It is safe for concurrent use.
//
// Each passport resembles one that a wallet has just created. It has two rotation keys, a grant key, and eight digests. One
// digest is disclosed: it is a public strand at the provider.
type population struct {
	seed     string
	country  registry.Country
	provider registry.ID
}

// key returns the n-th key of a kind: 'r' and 's' are rotation keys, 'g' is a grant key, 'o' and 'p' belong
// to the provider.
func (p *population) key(kind byte, n uint64) ed25519.PrivateKey {
	seed := p.derive(kind, n)
	return ed25519.NewKeyFromSeed(seed[:])
}

func (p *population) derive(kind byte, n uint64) [32]byte {
	var buf [64]byte
	b := append(buf[:0], "dcann-bench\n"...)
	b = append(append(b, p.seed...), 0, kind)
	return sha256.Sum256(binary.BigEndian.AppendUint64(b, n))
}

var base64URL = base64.RawURLEncoding

func appendMultikey(dst []byte, key ed25519.PrivateKey) []byte {
	raw := append([]byte{0xed, 0x01}, key[32:]...)
	return append(append(dst, 'z'), base58.Encode(raw)...)
}

// appendCreate appends the signed create operation of passport n to dst, in wire format. iat is the operation's time in Unix
// seconds. appendCreate also returns the passport's identifier, which depends on iat.
//
// appendCreate writes the JSON by hand. Using registry.Content.Sign would more than double the cost, because that method also
// verifies the signature. A test checks that the registry accepts the result.
func (p *population) appendCreate(dst []byte, n uint64, iat int64) ([]byte, registry.ID) {
	rotation := p.key('r', n)
	grant := p.key('g', n)
	disclosure, digest := p.strand(n)

	var payload [1536]byte
	b := append(payload[:0], `{"v":1,"act":"create","country":"`...)
	b = append(append(b, p.country...), `","seq":0,"iat":`...)
	b = strconv.AppendInt(b, iat, 10)
	b = append(b, `,"record":{"kind":"passport","rotation":["`...)
	b = appendMultikey(b, rotation)
	b = appendMultikey(append(b, `","`...), p.key('s', n))
	b = append(b, `"],"keys":[{"id":"grant-1","key":"`...)
	b = appendMultikey(b, grant)
	b = append(b, `","use":["grant"]}],"strands":[`...)
	for i, d := range p.digests(n, digest) {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(append(b, `{"...":"`...), d[:]...), `"}`...)
	}
	b = append(b, `]}}`...)

	start := len(dst)
	var header [128]byte
	h := appendMultikey(append(header[:0], `{"alg":"Ed25519","kid":"`...), rotation)
	h = append(h, `","typ":"dcann-op+sd-jwt"}`...)
	dst = append(base64URL.AppendEncode(dst, h), '.')
	dst = base64URL.AppendEncode(dst, b)
	id := registry.NewID(p.country, registry.OpIDOf(sha256.Sum256(dst[start:])))
	sig := ed25519.Sign(rotation, dst[start:])
	dst = base64URL.AppendEncode(append(dst, '.'), sig)
	return append(append(append(dst, '~'), disclosure...), '~'), id
}

// strand returns the one disclosed strand of passport n.
func (p *population) strand(n uint64) (disclosure []byte, digest [43]byte) {
	salt := p.derive('d', n)
	b := append(make([]byte, 0, 320), `["`...)
	b = base64URL.AppendEncode(b, salt[:16])
	b = append(append(b, `",{"id":"purchases","provider":"`...), p.provider...)
	b = append(b, `","path":"s/`...)
	b = strconv.AppendUint(b, binary.BigEndian.Uint64(salt[16:]), 16)
	b = append(b, `","visibility":"public","class":["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],"tags":["frequent-flyer"]}]`...)
	disclosure = base64URL.AppendEncode(nil, b)
	return disclosure, encodeDigest(sha256.Sum256(disclosure))
}

// The method digests adds seven decoys to the disclosed digest, and sorts all eight as a record requires (registry/FORMAT.md,
// "Strands").
func (p *population) digests(n uint64, disclosed [43]byte) [8][43]byte {
	all := [8][43]byte{disclosed}
	for i := range all[1:] {
		all[i+1] = encodeDigest(p.derive(byte(i), n))
	}
	slices.SortFunc(all[:], func(a, b [43]byte) int { return slices.Compare(a[:], b[:]) })
	return all
}

func encodeDigest(sum [32]byte) (text [43]byte) {
	base64URL.Encode(text[:], sum[:])
	return text
}

// digestOf returns the digest of passport n's disclosed strand, for use in the provider's acceptance.
func (p *population) digestOf(n uint64) registry.Digest {
	_, digest := p.strand(n)
	return registry.Digest(digest[:])
}

// signingKey adapts an Ed25519 key to jws.Signer, for the few objects that are signed with package registry rather than by hand.
type signingKey struct {
	public jws.PublicKey
	key    ed25519.PrivateKey
}

func newSigningKey(key ed25519.PrivateKey) (signingKey, error) {
	public, err := jws.NewPublicKey(key.Public())
	return signingKey{public, key}, err
}

func (s signingKey) Public() jws.PublicKey             { return s.public }
func (s signingKey) Sign(input []byte) ([]byte, error) { return ed25519.Sign(s.key, input), nil }
