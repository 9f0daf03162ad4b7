package proof

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/jws"
)

// testKey is an Ed25519 key derived deterministically from a name.
type testKey struct {
	ed25519.PrivateKey
	public jws.PublicKey
}

func key(name string) testKey {
	k := testKey{PrivateKey: ed25519.NewKeyFromSeed(testkit.KeySeed(name))}
	k.public, _ = jws.NewPublicKey(k.PrivateKey.Public())
	return k
}

func (k testKey) Public() jws.PublicKey             { return k.public }
func (k testKey) Multikey() jws.Multikey            { return k.public.Multikey() }
func (k testKey) Sign(input []byte) ([]byte, error) { return ed25519.Sign(k.PrivateKey, input), nil }

// The key type bytes of C2SP signed-note.
const (
	logKeyType      = 1
	cosignerKeyType = 4
)

// verifierKey returns the text of a note verifier key.
func verifierKey(name string, typ byte, k testKey) string {
	public := append([]byte{typ}, k.PrivateKey.Public().(ed25519.PublicKey)...)
	return fmt.Sprintf("%s+%08x+%s", name, keyHash(name, public), base64.StdEncoding.EncodeToString(public))
}

// signerKey returns the text of a log's note signer key.
func signerKey(name string, k testKey) string {
	public := append([]byte{logKeyType}, k.PrivateKey.Public().(ed25519.PublicKey)...)
	secret := append([]byte{logKeyType}, k.Seed()...)
	return fmt.Sprintf("PRIVATE+KEY+%s+%08x+%s", name, keyHash(name, public), base64.StdEncoding.EncodeToString(secret))
}

// keyHash returns the key ID that signed notes use.
func keyHash(name string, public []byte) uint32 {
	sum := sha256.Sum256([]byte(name + "\n" + string(public)))
	return binary.BigEndian.Uint32(sum[:])
}

// cosigner makes C2SP tlog-cosignature signatures with a timestamp that the test chooses.
type cosigner struct {
	name string
	key  string // the test key's name; defaults to the field "name"
	at   time.Time
}

func (c cosigner) testKey() testKey {
	if c.key != "" {
		return key(c.key)
	}
	return key(c.name)
}

func (c cosigner) Name() string { return c.name }

func (c cosigner) KeyHash() uint32 {
	return keyHash(c.name, append([]byte{cosignerKeyType}, c.testKey().PrivateKey.Public().(ed25519.PublicKey)...))
}

func (c cosigner) Sign(text []byte) ([]byte, error) {
	message := fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", c.at.Unix(), text)
	timestamp := binary.BigEndian.AppendUint64(nil, uint64(c.at.Unix()))
	return append(timestamp, ed25519.Sign(c.testKey().PrivateKey, message)...), nil
}

func check(tb fataler, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
