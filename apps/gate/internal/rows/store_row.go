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

	ID     string         `cbor:",omitempty"` // the store's ID; set only after an upgrade has replaced Secret
	Tokens []TokenSecret  `cbor:",omitempty"` // the current token secret and the previous one
	Thefts []jws.Multikey `cbor:",omitempty"` // the provider's signing keys that were reported stolen before Tokens was generated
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

// UpgradeFormat upgrades the row to FormatSecrets. It replaces Secret, which older formats used as a permanent token key, and
// keeps the store's ID.
func (r *StoreInfo) UpgradeFormat() {
	if r.Format >= FormatSecrets {
		return
	}

	r.Format = FormatSecrets
	r.ID = r.StoreID()
	r.Secret = NewTokenSecret()
}

func NewTokenSecret() []byte { return []byte(rand.Text() + rand.Text()) }
