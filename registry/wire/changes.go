package wire

import "github.com/dcann/dcann/registry"

// MaxChanged is the maximum number of tokens in one Changes response.
const MaxChanged = 10_000

// Changes is the response of GET /v1/changes at a resolver. A token is a country's code, a colon and an opaque name of a record
// or a strand. ResolveLine.Watch has the tokens that a record depends on.
type Changes struct {
	Changed []string           `json:"changed"` // the tokens that have changed since the request's cursor
	Recheck []registry.Country `json:"recheck"` // the countries in which any token may have changed

	// AsOf maps each country whose changes the client has fully received to the registry-signed time up to which the changes are
	// complete.
	AsOf map[registry.Country]Time `json:"asOf"`

	Cursor string `json:"cursor"` // the next value of ParamAfter
	More   bool   `json:"more"`   // further changes are already known
}
