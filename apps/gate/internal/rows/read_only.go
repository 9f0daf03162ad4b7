package rows

import (
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// ReadOnlyMode is true if the gate rejects writes (gate.Config.ReadOnly).
type ReadOnlyMode bool

// CheckWritable returns the error for a write if the gate is read-only, and nil otherwise.
func (r ReadOnlyMode) CheckWritable() error {
	if !r {
		return nil
	}
	return &grant.Error{Reason: vault.Unavailable, RetryAfter: time.Minute,
		Detail: "the vault is read-only during maintenance: holders can only read and revoke. Try again later"}
}
