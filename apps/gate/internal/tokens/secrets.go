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
	// secretSigns is how long one secret signs new tokens.
	secretSigns = time.Hour
	// secretVerifies is how long a secret is accepted: until the last token that it has signed expires.
	secretVerifies = secretSigns + Life
	// secretsCached is how long a gate accepts a secret without reading the store again.
	secretsCached = time.Second
)

// Secrets manages the HMAC keys of access tokens (DESIGN.md, "The token secret"). They are in the rows.Gate, which all
// gates of a store share, and which no release puts into a backup.
//
// A secret expires by its age, and the next request for a token makes a new one. To end a secret early, remove it from the row.
type Secrets struct {
	Store    rows.Store
	Guard    *rollback.Guard
	Provider *lookups.Provider
	Now      func() time.Time

	cached atomic.Pointer[cachedSecrets]
}

type cachedSecrets struct {
	row   rows.Gate
	read  time.Time              // when the read began
	state *rollback.RestoreState // the guard's at that time
}

// load reads the row from a store that is checked for a rollback, and caches it.
func (ts *Secrets) load(ctx context.Context) (rows.Gate, error) {
	var fresh cachedSecrets
	err := ts.Guard.ReadVerified(ctx, func() error {
		fresh = cachedSecrets{read: time.Now(), state: ts.Guard.CurrentState()}
		_, err := ts.Store.Read(ctx, rows.KeyGate, &fresh.row)
		return err
	})
	if err != nil {
		return rows.Gate{}, err
	}
	if fresh.row.StoreID() != ts.Guard.StoreID() {
		return rows.Gate{}, rollback.ErrStoreReplaced
	}

	ts.cached.Store(&fresh)
	return fresh.row, nil
}

// change edits the stored row. It first applies what this gate knows and the row lacks: thefts, and the newest format.
func (ts *Secrets) change(ctx context.Context, edit func(*rows.Gate)) error {
	return ts.Store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		var row rows.Gate
		if !t.Get(rows.KeyGate, &row) || row.StoreID() != ts.Guard.StoreID() {
			return rollback.ErrStoreReplaced
		}

		if thefts := ts.newThefts(row); len(thefts) > 0 {
			row.Thefts = append(row.Thefts, thefts...)
			row.Tokens = nil
		}
		row.Upgrade()

		edit(&row)
		t.Put(rows.KeyGate, row)
		return nil
	})
}

// newThefts returns the provider's sign keys that were reported as stolen after the row's secrets were made.
func (ts *Secrets) newThefts(row rows.Gate) (keys []jws.Multikey) {
	own := ts.Provider.LastRecord()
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
func (ts *Secrets) usable(row rows.Gate, maxAge time.Duration) (secrets []rows.TokenSecret) {
	if len(ts.newThefts(row)) > 0 {
		return nil
	}

	now := ts.Now()
	for _, secret := range row.Tokens {
		age := now.Sub(time.Unix(secret.Made, 0))
		if age.Abs() < maxAge { // a clock that was far ahead must not leave a secret that lasts for years
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// Signing returns the key for a new token, and makes one if it is due.
func (ts *Secrets) Signing(ctx context.Context) (key []byte, _ error) {
	row, err := ts.load(ctx)
	if err != nil {
		return nil, err
	}
	if current := ts.usable(row, secretSigns); len(current) > 0 {
		return current[0].Key, nil
	}

	err = ts.change(ctx, func(row *rows.Gate) {
		if current := ts.usable(*row, secretSigns); len(current) > 0 { // another request was quicker
			key = current[0].Key
			return
		}

		// The last secret stays even if it has expired here, because the clock of another gate may lag.
		key = rows.NewSecret()
		last := row.Tokens[:min(1, len(row.Tokens))]
		row.Tokens = append([]rows.TokenSecret{{Key: key, Made: ts.Now().Unix()}}, last...)
	})
	return key, err
}

// verify reports whether sum is the HMAC of text under a secret that is still valid.
func (ts *Secrets) verify(ctx context.Context, text, sum []byte) (bool, error) {
	matches := func(row rows.Gate) bool {
		return slices.ContainsFunc(ts.usable(row, secretVerifies), func(secret rows.TokenSecret) bool {
			return hmac.Equal(sum, mac(secret.Key, text))
		})
	}

	cached := ts.cached.Load()
	recent := cached != nil && timeutil.Since(cached.read) < secretsCached && cached.state == ts.Guard.CurrentState()
	if recent && matches(cached.row) {
		return true, nil
	}

	// Another gate may just have made the secret, so only the store can refuse a token.
	row, err := ts.load(ctx)
	if err != nil {
		return false, err
	}
	return matches(row), nil
}

// Share stores a theft that this gate knows of, so that it holds at other gates and after a restart. It also raises the format
// of a store that still has a permanent secret, or has it again after a database failover.
func (ts *Secrets) Share(ctx context.Context) error {
	row, err := ts.load(ctx)
	if err != nil {
		return err
	}

	if row.Format >= rows.FormatSecrets && len(ts.newThefts(row)) == 0 {
		return nil
	}
	return ts.change(ctx, func(*rows.Gate) {})
}

// Rotate ends all secrets. When it returns, no gate of the store accepts them.
func (ts *Secrets) Rotate(ctx context.Context) error {
	if _, err := ts.load(ctx); err != nil {
		return err
	}

	if err := ts.change(ctx, func(row *rows.Gate) { row.Tokens = nil }); err != nil {
		return err
	}
	return awaitSecretCaches(ctx)
}

// awaitSecretCaches waits until every gate's cached copy of the row has expired.
func awaitSecretCaches(ctx context.Context) error {
	timeutil.Sleep(ctx, secretsCached)
	return ctx.Err()
}
