package lookup

import (
	"net/http"

	"github.com/dcann/dcann/registry/wire"
)

// This file adds the result of W3C DID Resolution to a problem document. The specification has no code for an outage or a
// rate limit, so those are sent as problems. But it requires an error in the metadata of each unsuccessful resolution. Without
// one, a stock client takes the response for a document without keys.

// DIDProblem is a problem document with the members of the results that are not nil.
type DIDProblem struct {
	wire.Problem
	*wire.Resolution
	*wire.Dereferencing
}

// ResolutionProblem returns the result of resolving a DID that has failed with p.
func ResolutionProblem(p wire.Problem) *wire.Resolution {
	return &wire.Resolution{Metadata: problemMetadata(p)}
}

// DereferencingProblem returns the result of dereferencing a DID URL that has failed with p.
func DereferencingProblem(p wire.Problem) *wire.Dereferencing {
	return &wire.Dereferencing{Metadata: problemMetadata(p)}
}

// problemMetadata never says NOT_FOUND, which a client may cache as the absence of the record.
func problemMetadata(p wire.Problem) wire.ResolutionMetadata {
	code := wire.InternalError
	switch p.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType: // the body of a POST
		code = wire.InvalidOptions
	}
	return wire.ResolutionMetadata{Error: &wire.ResolutionError{
		Type: wire.ResolutionBase + string(code), Title: p.Title, Detail: p.Detail,
	}}
}
