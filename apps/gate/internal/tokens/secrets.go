package tokens

import (
	"context"
	"crypto/hmac"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/jws"
)

const (
	// secretSigns is how long a secret is used to sign new tokens.
	secretSigns = time.Hour
	// secretVerifies is how long a secret is accepted: until the last token signed with it expires.
	secretVerifies = secretSigns + Lifetime
	// secretsCached is how long a gate accepts a secret without reading the store again.
	secretsCached = time.Second
)

// Secrets manages the HMAC keys of access tokens (DESIGN.md, "The token secret"). They are stored in the rows.StoreInfo row,
// which all gates on a store share. Backups omit that row, in every release.
//
// A secret expires with age, and the next token request generates a new one. To revoke a secret early, remove it from the row.
type Secrets struct {
	Store    rows.Store
	Guard    *rollback.Guard
	Provider *lookups.Provider
	Now      func() time.Time

	cached atomic.Pointer[cachedSecrets]
}

type cachedSecrets struct {
	row   rows.StoreInfo
	read  time.Time              // when the gate began to read the row from the store
	state *rollback.RestoreState // the rollback guard's state at that time
}

// The load method reads the rows.StoreInfo row, makes sure that the store was not rolled back, and caches the row.
func (ts *Secrets) load(ctx context.Context) (rows.StoreInfo, error) {
	var fresh cachedSecrets
	err := ts.Guard.ReadWithRollbackCheck(ctx, func() error {
		fresh = cachedSecrets{read: time.Now(), state: ts.Guard.RestoreState()}
		_, err := ts.Store.Read(ctx, rows.KeyGate, &fresh.row)
		return err
	})
	if err != nil {
		return rows.StoreInfo{}, err
	}
	if fresh.row.StoreID() != ts.Guard.StoreID() {
		return rows.StoreInfo{}, rollback.ErrStoreReplaced
	}

	ts.cached.Store(&fresh)
	return fresh.row, nil
}

// The change method edits the stored rows.StoreInfo row. Before the edit, it records any newly reported key thefts and upgrades
// the row's format. If there is a new theft, it also revokes all secrets.
func (ts *Secrets) change(ctx context.Context, edit func(*rows.StoreInfo)) error {
	return ts.Store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		var row rows.StoreInfo
		if !t.Get(rows.KeyGate, &row) || row.StoreID() != ts.Guard.StoreID() {
			return rollback.ErrStoreReplaced
		}

		if thefts := ts.newThefts(row); len(thefts) > 0 {
			row.Thefts = append(row.Thefts, thefts...)
			row.Tokens = nil
		}
		row.UpgradeFormat()

		edit(&row)
		t.Put(rows.KeyGate, row)
		return nil
	})
}

// newThefts returns the provider's signing keys that were reported as stolen after the row's secrets were generated.
func (ts *Secrets) newThefts(row rows.StoreInfo) (keys []jws.Multikey) {
	own := ts.Provider.LastProvedRecord()
	if own == nil {
		return nil
	}

	for _, key := range own.OrgKeyring {
		if key.Stolen && !slices.Contains(row.Thefts, key.Key) {
			keys = append(keys, key.Key)
		}
	}
	return keys
}

// usable returns the row's secrets that are younger than maxAge, newest first.
func (ts *Secrets) usable(row rows.StoreInfo, maxAge time.Duration) (secrets []rows.TokenSecret) {
	if len(ts.newThefts(row)) > 0 {
		return nil
	}

	now := ts.Now()
	for _, secret := range row.Tokens {
		age := now.Sub(time.Unix(secret.Made, 0))
		// If the clock was fast when the secret was created, the age is negative. Without Abs, such a secret could last for
		// years.
		if age.Abs() < maxAge {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// SigningKey returns the HMAC key for a new token. It generates a new key if the current one is too old.
func (ts *Secrets) SigningKey(ctx context.Context) (key []byte, _ error) {
	row, err := ts.load(ctx)
	if err != nil {
		return nil, err
	}
	if current := ts.usable(row, secretSigns); len(current) > 0 {
		return current[0].Key, nil
	}

	err = ts.change(ctx, func(row *rows.StoreInfo) {
		if current := ts.usable(*row, secretSigns); len(current) > 0 { // a concurrent request has already generated a secret
			key = current[0].Key
			return
		}

		// Keep the previous secret even if it has expired by this gate's clock, because another gate's clock may lag.
		key = rows.NewTokenSecret()
		last := row.Tokens[:min(1, len(row.Tokens))]
		row.Tokens = append([]rows.TokenSecret{{Key: key, Made: ts.Now().Unix()}}, last...)
	})
	return key, err
}

// verify reports whether sum is the HMAC of text under a secret that is still valid.
func (ts *Secrets) verify(ctx context.Context, text, sum []byte) (bool, error) {
	matches := func(row rows.StoreInfo) bool {
		return slices.ContainsFunc(ts.usable(row, secretVerifies), func(secret rows.TokenSecret) bool {
			return hmac.Equal(sum, mac(secret.Key, text))
		})
	}

	cached := ts.cached.Load()
	recent := cached != nil && timeutil.Since(cached.read) < secretsCached && cached.state == ts.Guard.RestoreState()
	if recent && matches(cached.row) {
		return true, nil
	}

	// Another gate may have just generated the secret, so read the store before rejecting the token.
	row, err := ts.load(ctx)
	if err != nil {
		return false, err
	}
	return matches(row), nil
}

// RevokeAfterKeyTheft records in the store any key theft that this gate has learned of. The old secrets then stay revoked
// after a restart, and other gates reject them too.
//
// It also upgrades the store's format, because a database failover can bring back an old format whose secret never expires.
func (ts *Secrets) RevokeAfterKeyTheft(ctx context.Context) error {
	row, err := ts.load(ctx)
	if err != nil {
		return err
	}

	if row.Format >= rows.FormatSecrets && len(ts.newThefts(row)) == 0 {
		return nil
	}
	return ts.change(ctx, func(*rows.StoreInfo) {})
}

// Rotate revokes all secrets. When it returns, no gate on the store accepts them.
func (ts *Secrets) Rotate(ctx context.Context) error {
	if _, err := ts.load(ctx); err != nil {
		return err
	}

	if err := ts.change(ctx, func(row *rows.StoreInfo) { row.Tokens = nil }); err != nil {
		return err
	}
	return awaitSecretCaches(ctx)
}

// awaitSecretCaches waits until every gate's cached copy of the row has expired.
func awaitSecretCaches(ctx context.Context) error {
	timeutil.Sleep(ctx, secretsCached)
	return ctx.Err()
}
