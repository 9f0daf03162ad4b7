package wire

import "github.com/dcann/dcann/registry"

// Withholding is an organisation that a registry leaves out of searches and explorers, as on a court's order. It counts only
// while the organisation is suspended or revoked. The record, its history and its bundle are still served.
type Withholding struct {
	ID        registry.ID `json:"id"`
	Reference string      `json:"reference"` // of the order
}

// MayWithhold reports whether a Withholding counts for an organisation with this status.
func MayWithhold(status registry.OrgStatus) bool {
	return status == registry.OrgSuspended || status == registry.OrgRevoked
}
