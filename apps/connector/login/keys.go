package login

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
	oidccrypto "github.com/zitadel/oidc/v3/pkg/crypto"
	"golang.org/x/crypto/chacha20poly1305"
	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/timeutil"
)

const (
	// keyPeriod is how long one key is used for signing. A key is published one period early, so that applications can cache the
	// key before it is used. The key stays published for one period after its use ends. Periods are numbered from the Unix epoch,
	// so connectors agree on the key without a leader.
	keyPeriod = 30 * 24 * time.Hour

	// rereadKeys is how long the keys are cached. They must be reread, because another connector may replace them.
	rereadKeys = time.Second
)

type storedKey struct {
	RSA           []byte `json:"rsa"`  // PKCS #1
	EncryptionKey []byte `json:"seal"` // for XChaCha20-Poly1305
}

// key holds the signing and encryption keys of one period.
type key struct {
	jwk           jose.JSONWebKey // the private signing key
	encryptionKey []byte
}

// keySet holds the keys of the current, next and previous period, in that order. The previous key may be absent.
type keySet struct {
	keys []key
	read time.Time
}

// keyring generates, stores and caches the login keys.
type keyring struct {
	rows    storage.Rows
	now     func() time.Time
	loading singleflight.Group
	cached  atomic.Pointer[keySet]
}

func periodOf(t time.Time) int64 { return t.Unix() / int64(keyPeriod/time.Second) }

func periodKey(period int64) string { return fmt.Sprintf("%06d", period) }

func (k *keyring) current(ctx context.Context) (*keySet, error) {
	now := k.now().Round(0) // use wall time: the monotonic clock stops during a suspend
	if s := k.cached.Load(); s != nil && now.Sub(s.read).Abs() < rereadKeys && periodOf(s.read) == periodOf(now) {
		return s, nil
	}

	s, err, _ := k.loading.Do("", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute) // other requests wait for this load too
		defer cancel()

		s := &keySet{read: now}
		period := periodOf(now)
		for _, n := range []int64{period, period + 1, period - 1} {
			found, err := k.read(ctx, n)
			if errors.Is(err, storage.ErrNotFound) {
				if n < period {
					continue
				}
				found, err = k.create(ctx, n, period-1)
			}
			if err != nil {
				return nil, fmt.Errorf("cannot load the login keys: %w", err)
			}
			s.keys = append(s.keys, found)
		}

		k.cached.Store(s)
		return s, nil
	})
	if err != nil {
		return nil, err
	}
	return s.(*keySet), nil
}

func (k *keyring) read(ctx context.Context, period int64) (found key, _ error) {
	row := rowKeys + periodKey(period)
	err := k.rows.View(ctx, func(r storage.Reader) error {
		value, err := r.Get(row)
		if err == nil {
			found, err = parseKey(row, value)
		}
		return err
	})
	return found, err
}

// RowHoldsLoginKeys reports whether the named store row holds login keys. A Provider generates new keys if there are no such rows.
func RowHoldsLoginKeys(rowKey string) bool { return strings.HasPrefix(rowKey, rowKeys) }

func parseKey(row string, value []byte) (key, error) {
	var stored storedKey
	damaged := fmt.Errorf("the row %s is damaged: run dcann connector rotate-keys", row)
	if json.Unmarshal(value, &stored) != nil {
		return key{}, damaged
	}

	private, err := x509.ParsePKCS1PrivateKey(stored.RSA)
	if err != nil || len(stored.EncryptionKey) != chacha20poly1305.KeySize {
		return key{}, damaged
	}
	jwk := jose.JSONWebKey{Key: private, Algorithm: string(jose.RS256), Use: "sig"}
	thumbprint, err := jwk.Thumbprint(crypto.SHA256)
	jwk.KeyID = base64.RawURLEncoding.EncodeToString(thumbprint)
	return key{jwk, stored.EncryptionKey}, err
}

// create stores a key for a period, unless another connector has already done so. It deletes the keys of all periods before the
// given oldest one.
func (k *keyring) create(ctx context.Context, period, oldest int64) (key, error) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return key{}, err
	}
	value, err := json.Marshal(storedKey{x509.MarshalPKCS1PrivateKey(private), random(chacha20poly1305.KeySize)})
	if err != nil {
		return key{}, err
	}

	err = k.rows.Update(ctx, func(tx storage.Tx) error {
		if err := tx.Lock(rowKeys); err != nil {
			return err
		}
		if _, err := tx.Get(rowKeys + periodKey(period)); !errors.Is(err, storage.ErrNotFound) {
			return err
		}
		if _, err := customers.DeleteRowsBefore(tx, rowKeys, periodKey(oldest)); err != nil {
			return err
		}
		return tx.Put(rowKeys+periodKey(period), value)
	})
	if err != nil {
		return key{}, err
	}

	return k.read(ctx, period)
}

// RotateKeys replaces all keys, including those of the previous and the next period. When it returns, no connector on the
// store publishes or accepts an old key, so all earlier logins, codes and access tokens are invalid.
func (p *Provider) RotateKeys(ctx context.Context) error { return p.keys.rotate(ctx) }

func (k *keyring) rotate(ctx context.Context) error {
	err := k.rows.Update(ctx, func(tx storage.Tx) error {
		if err := tx.Lock(rowKeys); err != nil {
			return err
		}
		const afterAllPeriods = "~"
		_, err := customers.DeleteRowsBefore(tx, rowKeys, afterAllPeriods)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot remove the old login keys: %w", err)
	}
	k.cached.Store(nil)

	// Wait until the other connectors' caches have expired.
	if !timeutil.Sleep(ctx, rereadKeys) {
		return ctx.Err()
	}
	_, err = k.current(ctx)
	return err
}

func random(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}

func (s *keySet) public() (set jose.JSONWebKeySet) {
	for _, k := range s.keys {
		set.Keys = append(set.Keys, k.jwk.Public())
	}
	return set
}

// sign signs the claims with the current key, and returns a JWT with the given "typ" header.
func (s *keySet) sign(typ jose.ContentType, claims any) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: s.keys[0].jwk}, new(jose.SignerOptions).WithType(typ))
	if err != nil {
		return "", err
	}
	return oidccrypto.Sign(claims, signer)
}

// verify returns the payload of a JWT that keySet.sign created with the same "typ" header. It returns nil for any other token.
func (s *keySet) verify(typ, token string) []byte {
	signed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.RS256})
	if err != nil || signed.Signatures[0].Protected.ExtraHeaders[jose.HeaderType] != typ {
		return nil
	}
	payload, _ := signed.Verify(s.public())
	return payload
}

// The type "use" is the purpose of an encrypted value. A value that was encrypted for one purpose is not accepted for another.
type use string

const asCookie, asState, asCode use = "cookie", "state", "code"

// encrypt encodes v as JSON, and encrypts and authenticates it.
func (s *keySet) encrypt(as use, v any) (string, error) {
	plain, err := json.Marshal(v)
	if err != nil {
		return "", err
	}
	aead, err := chacha20poly1305.NewX(s.keys[0].encryptionKey)
	if err != nil {
		return "", err
	}
	nonce := random(aead.NonceSize())
	return base64.RawURLEncoding.EncodeToString(aead.Seal(nonce, nonce, plain, []byte(as))), nil
}

// The method decrypt decodes text into v. It returns false unless keySet.encrypt created the text for the same purpose.
func (s *keySet) decrypt(as use, text string, v any) bool {
	const n = chacha20poly1305.NonceSizeX
	encrypted, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(encrypted) < n {
		return false
	}
	for _, k := range s.keys {
		aead, _ := chacha20poly1305.NewX(k.encryptionKey) // keyring.read has checked the size
		if plain, err := aead.Open(nil, encrypted[:n], encrypted[n:], []byte(as)); err == nil {
			return json.Unmarshal(plain, v) == nil
		}
	}
	return false
}
