package wire

import "github.com/dcann/dcann/registry"

// MaxChanged is the maximum number of tokens in one Changes response.
const MaxChanged = 10_000

// Changes is a resolver's response to GET /v1/changes. It identifies each changed record or strand by a token: a country code, a
// colon and an opaque name. ResolveLine.Watch lists the tokens that a record depends on.
type Changes struct {
	Changed []string           `json:"changed"` // the tokens that have changed since the request's cursor
	Recheck []registry.Country `json:"recheck"` // the countries in which any token may have changed

	// AsOf maps each country to a time that its registry has signed. The client has received all of the country's changes up to
	// that time. A country is omitted while some of its changes are still undelivered.
	AsOf map[registry.Country]Time `json:"asOf"`

	Cursor string `json:"cursor"` // the next value of ParamAfter
	More   bool   `json:"more"`   // further changes are already known
}
