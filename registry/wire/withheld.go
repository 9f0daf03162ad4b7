package wire

import "github.com/dcann/dcann/registry"

// Withholding names an organisation that a registry omits from searches and explorers, for example under a court order. The
// organisation is omitted only while it is suspended or revoked. Its record, history and bundle are still served.
type Withholding struct {
	ID        registry.ID `json:"id"`
	Reference string      `json:"reference"` // identifies the order to withhold, such as a court order
}

// MayWithhold reports whether a Withholding applies to an organisation with this status.
func MayWithhold(status registry.OrgStatus) bool {
	return status == registry.OrgSuspended || status == registry.OrgRevoked
}
