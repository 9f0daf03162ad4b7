package rows

import (
	"crypto/rand"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Gate describes the store as a whole.
type Gate struct {
	Format    int
	Provider  registry.ID
	Secret    []byte // random, from the first start. Below FormatSecrets, it was the HMAC key of tokens
	Restored  int64  // the time of the last restore or rollback
	Restoring bool   // a restore has begun and not finished
	Rehearsal bool   `cbor:",omitempty"` // that restore is a rehearsal, which never finishes
	Migrated  int64  `cbor:",omitempty"` // if Migrate filled the store: the last write that it has, as in rollback.Marker.LastWrite

	ID     string         `cbor:",omitempty"` // the store's id, once an upgrade has changed Secret
	Tokens []TokenSecret  `cbor:",omitempty"` // the newest, and the one before
	Thefts []jws.Multikey `cbor:",omitempty"` // the provider's stolen sign keys, as known before Tokens were made
}

// TokenSecret is an HMAC key of access tokens.
type TokenSecret struct {
	Key  []byte
	Made int64
}

// StoreID identifies the store. A restore gives it a new one.
func (r Gate) StoreID() string {
	if r.ID != "" {
		return r.ID
	}
	return Alias(string(r.Secret))
}

// Unused reports whether neither a gate nor a restore has written to the store.
func (r Gate) Unused() bool { return r.Secret == nil && r.Restored == 0 }

// Upgrade raises the row to FormatSecrets. It changes Secret, which was the permanent key of tokens, and keeps the store's id.
func (r *Gate) Upgrade() {
	if r.Format >= FormatSecrets {
		return
	}

	r.Format = FormatSecrets
	r.ID = r.StoreID()
	r.Secret = NewSecret()
}

// NewSecret returns a random HMAC key.
func NewSecret() []byte { return []byte(rand.Text() + rand.Text()) }
