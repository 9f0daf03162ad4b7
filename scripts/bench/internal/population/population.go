// Package population generates the signed operations of the benchmarks' passports. Like the passports of "dcann bench fill", each
// has two rotation keys, a grant key, and one public strand among eight digests.
package population

import (
	"bytes"
	"crypto/ed25519"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Population derives passports deterministically from their numbers and its exported fields. It is safe for concurrent use.
type Population struct {
	Country  registry.Country
	Provider registry.ID
	Created  int64 // in Unix seconds
	Seed     [32]byte
	Size     int // the passports have the numbers 0 to Size-1

	keys []key // a pool that all passports share, large enough that compression saves no space
}

type key struct {
	private ed25519.PrivateKey
	public  jws.Multikey
}

// The kinds of a passport's keys.
const (
	signingKey = iota
	spareKey
	grantKey
	nextGrantKey
	kinds

	keysOfAKind = 2048
)

// New returns a population of new passports. A registry accepts their create operations for the next ten minutes.
func New(country registry.Country, provider registry.ID, passportCount int) (*Population, error) {
	p := &Population{Country: country, Provider: provider, Created: time.Now().Unix(), Size: passportCount}
	_, _ = cryptorand.Read(p.Seed[:]) // never fails
	return p, p.deriveKeys()
}

// Load reads a population from a file that Save has written.
func Load(path string) (*Population, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	p := new(Population)
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, p.deriveKeys()
}

// Save writes the population to a file, so that another program can change its passports.
func (p *Population) Save(path string) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

func (p *Population) deriveKeys() error {
	random := rand.NewChaCha8(p.Seed)
	seed := make([]byte, ed25519.SeedSize)
	for range kinds * keysOfAKind {
		_, _ = random.Read(seed) // never fails
		private := ed25519.NewKeyFromSeed(seed)
		public, err := jws.NewPublicKey(private.Public())
		if err != nil {
			return err
		}
		p.keys = append(p.keys, key{private, public.Multikey()})
	}
	return nil
}

// Passport is one passport of a population.
type Passport struct {
	of      *Population
	keys    [kinds]*key
	strand  []byte      // the disclosure
	digests [8][43]byte // digests of the strand and of seven decoys, sorted
	noise   [jws.SignatureLen]byte
}

var base64URL = base64.RawURLEncoding

// Passport returns the passport with this number.
func (p *Population) Passport(number int) *Passport {
	seed := p.Seed
	binary.BigEndian.PutUint64(seed[:], uint64(number))
	random := rand.NewChaCha8(seed)

	passport := &Passport{of: p}
	_, _ = random.Read(passport.noise[:]) // never fails
	for kind := range passport.keys {
		passport.keys[kind] = &p.keys[kind*keysOfAKind+int(random.Uint64()%keysOfAKind)]
	}

	var salt [16]byte
	_, _ = random.Read(salt[:])
	strand := fmt.Appendf(nil, `["%s",{"id":"purchases","provider":"%s","path":"s/%x","visibility":"public",`+
		`"class":["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],"tags":["frequent-flyer"]}]`,
		base64URL.EncodeToString(salt[:]), p.Provider, random.Uint64())
	passport.strand = base64URL.AppendEncode(nil, strand)

	digest := sha256.Sum256(passport.strand)
	for i := range passport.digests {
		base64URL.Encode(passport.digests[i][:], digest[:])
		_, _ = random.Read(digest[:])
	}
	passport.sortDigests()
	return passport
}

// SignedCreateOperation returns the operation that creates the passport with this number.
func (p *Population) SignedCreateOperation(passportNumber int) []byte {
	return p.Passport(passportNumber).SignedCreateOperation()
}

func (p *Passport) sortDigests() {
	slices.SortFunc(p.digests[:], func(a, b [43]byte) int { return bytes.Compare(a[:], b[:]) })
}

// IDHash returns the hash in the passport's identifier. The state's rows are in the order of these hashes.
func (p *Passport) IDHash() [32]byte { return sha256.Sum256(p.createInput()) }

// SignedCreateOperation returns the operation that creates the passport.
func (p *Passport) SignedCreateOperation() []byte { return p.sign(p.createInput()) }

// NewUnsignedCreateOperation is like SignedCreateOperation, but faster: its signature is random bytes.
func (p *Passport) NewUnsignedCreateOperation() []byte {
	return p.operation(p.createInput(), p.noise[:])
}

// NewReplaceGrantKeyOperation returns the passport's second operation, which replaces its grant key.
func (p *Passport) NewReplaceGrantKeyOperation() []byte {
	return p.sign(p.signingInput(p.updateMembers(), "grant-2", p.keys[nextGrantKey]))
}

// NewRemoveStrandOperation returns an alternative second operation, which replaces the strand with a decoy. The strongest key
// signs this operation, so the registry erases the strand immediately.
func (p *Passport) NewRemoveStrandOperation() []byte {
	without := *p
	for i := range without.digests {
		decoy := sha256.Sum256(p.digests[i][:])
		base64URL.Encode(without.digests[i][:], decoy[:])
	}
	without.sortDigests()

	input := without.signingInput(p.updateMembers(), "grant-1", p.keys[grantKey])
	signature := ed25519.Sign(p.keys[signingKey].private, input)
	return fmt.Appendf(input, ".%s~", base64URL.EncodeToString(signature))
}

func (p *Passport) updateMembers() string {
	create := registry.OpIDOf(p.IDHash())
	id := registry.NewID(p.of.Country, create)
	return fmt.Sprintf(`"act":"update","id":"%s","prev":"%s","seq":1,"iat":%d`, id, create, time.Now().Unix())
}

func (p *Passport) createInput() []byte {
	members := fmt.Sprintf(`"act":"create","country":"%s","seq":0,"iat":%d`, p.of.Country, p.of.Created)
	return p.signingInput(members, "grant-1", p.keys[grantKey])
}

// signingInput returns the JWS header and payload of an operation. In the payload, the given JSON members precede the record.
func (p *Passport) signingInput(members, grantID string, grant *key) []byte {
	signer := p.keys[signingKey].public
	header := fmt.Appendf(nil, `{"alg":"Ed25519","kid":"%s","typ":"%s"}`, signer, registry.TypOperation)

	payload := fmt.Appendf(make([]byte, 0, 1024), `{"v":1,%s,"record":{"kind":"passport","rotation":["%s","%s"],`+
		`"keys":[{"id":"%s","key":"%s","use":["grant"]}],"strands":[`, members, signer, p.keys[spareKey].public, grantID, grant.public)
	for i := range p.digests {
		payload = fmt.Appendf(payload, `{"...":"%s"},`, p.digests[i][:])
	}
	payload = append(bytes.TrimSuffix(payload, []byte(",")), "]}}"...)

	input := base64URL.AppendEncode(make([]byte, 0, 2048), header)
	input = append(input, '.')
	return base64URL.AppendEncode(input, payload)
}

func (p *Passport) sign(input []byte) []byte {
	return p.operation(input, ed25519.Sign(p.keys[signingKey].private, input))
}

// The method operation builds an SD-JWT, by appending the signature and the strand's disclosure to a signing input.
func (p *Passport) operation(input, signature []byte) []byte {
	return fmt.Appendf(input, ".%s~%s~", base64URL.EncodeToString(signature), p.strand)
}
