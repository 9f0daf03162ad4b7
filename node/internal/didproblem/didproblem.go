// Package didproblem adds the result of W3C DID Resolution to a problem document. The specification has no code for an outage or a
// rate limit, so those are sent as problems. But it requires an error in the metadata of each unsuccessful resolution. Without
// one, a stock client takes the response for a document without keys.
package didproblem

import (
	"net/http"

	"github.com/dcann/dcann/registry/wire"
)

// Body is a problem document with the members of the results that are not nil.
type Body struct {
	wire.Problem
	*wire.Resolution
	*wire.Dereferencing
}

// Resolution returns the result of resolving a DID that has failed with p.
func Resolution(p wire.Problem) *wire.Resolution { return &wire.Resolution{Metadata: metadata(p)} }

// Dereferencing returns the result of dereferencing a DID URL that has failed with p.
func Dereferencing(p wire.Problem) *wire.Dereferencing {
	return &wire.Dereferencing{Metadata: metadata(p)}
}

// metadata never says NOT_FOUND, which a client may cache as the absence of the record.
func metadata(p wire.Problem) wire.ResolutionMetadata {
	code := wire.InternalError
	switch p.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType: // the body of a POST
		code = wire.InvalidOptions
	}
	return wire.ResolutionMetadata{Error: &wire.ResolutionError{Type: wire.ResolutionBase + string(code), Title: p.Title, Detail: p.Detail}}
}
