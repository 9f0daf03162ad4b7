package wire

import "github.com/dcann/dcann/registry"

// MaxChanged is the most tokens in Changes.
const MaxChanged = 10_000

// Changes is the response of GET /v1/changes at a resolver. A token is a country's code, a colon and an opaque name of a record
// or a strand. ResolveLine.Watch has the tokens that a record depends on.
type Changes struct {
	Changed []string           `json:"changed"` // the tokens that have changed since the request's cursor
	Recheck []registry.Country `json:"recheck"` // the countries in which any token may have changed

	// AsOf has the countries whose changes are now all listed, each with the time that its registry has signed for that point.
	AsOf map[registry.Country]Time `json:"asOf"`

	Cursor string `json:"cursor"` // the next value of ParamAfter
	More   bool   `json:"more"`   // further changes are already known
}
