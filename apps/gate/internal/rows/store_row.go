package rows

import (
	"crypto/rand"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// StoreInfo describes the store as a whole.
type StoreInfo struct {
	Format   int
	Provider registry.ID
	// Secret is a random value that is set at the first start. Before FormatSecrets, it was the HMAC key for access tokens.
	Secret    []byte
	Restored  int64 // the time of the last restore or rollback
	Restoring bool  // a restore has begun and not finished
	Rehearsal bool  `cbor:",omitempty"` // the unfinished restore is a test restore, which never finishes
	// Migrated is the time of the last write that a migration copied. It is in Unix microseconds, like
	// rollback.LastRunMarker.LastWrite.
	Migrated int64 `cbor:",omitempty"`

	ID     string         `cbor:",omitempty"` // the store's ID, saved by UpgradeFormat; if empty, the ID is a hash of Secret
	Tokens []TokenSecret  `cbor:",omitempty"` // the current token secret and the previous one
	Thefts []jws.Multikey `cbor:",omitempty"` // the provider's signing keys whose reported theft has already revoked Tokens
}

// TokenSecret is an HMAC key of access tokens.
type TokenSecret struct {
	Key  []byte
	Made int64
}

// StoreID returns the store's ID, which changes with each restore.
func (r StoreInfo) StoreID() string {
	if r.ID != "" {
		return r.ID
	}
	return HashedAlias(string(r.Secret))
}

// IsStoreUnused reports whether neither a gate nor a restore has written to the store.
func (r StoreInfo) IsStoreUnused() bool { return r.Secret == nil && r.Restored == 0 }

// UpgradeFormat upgrades the row to FormatSecrets. It replaces Secret, which older formats used as a permanent token key. The
// store's ID was derived from the old Secret, so the method first saves it in the ID field.
func (r *StoreInfo) UpgradeFormat() {
	if r.Format >= FormatSecrets {
		return
	}

	r.Format = FormatSecrets
	r.ID = r.StoreID()
	r.Secret = NewTokenSecret()
}

func NewTokenSecret() []byte { return []byte(rand.Text() + rand.Text()) }
