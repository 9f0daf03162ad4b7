package lookup

import (
	"net/http"

	"github.com/dcann/dcann/registry/wire"
)

// This file adds a W3C DID Resolution result to a problem document. The specification has no error code for an outage or a rate
// limit, so the server reports those as problem documents. But the specification also requires an error in the metadata of every
// failed resolution. Without that error, a standard client would mistake the response for a DID document without keys.

// DIDProblem is a problem document that also has the members of either a resolution result or a dereferencing result.
type DIDProblem struct {
	wire.Problem
	*wire.Resolution
	*wire.Dereferencing
}

// NewFailedDIDResolution returns a failed DID Resolution result that describes the problem p.
func NewFailedDIDResolution(p wire.Problem) *wire.Resolution {
	return &wire.Resolution{Metadata: problemMetadata(p)}
}

// NewFailedDIDDereferencing returns a failed DID URL dereferencing result that describes the problem p.
func NewFailedDIDDereferencing(p wire.Problem) *wire.Dereferencing {
	return &wire.Dereferencing{Metadata: problemMetadata(p)}
}

// problemMetadata converts a problem to resolution metadata. It never uses the code NOT_FOUND, because a client could then cache
// the record as nonexistent.
func problemMetadata(p wire.Problem) wire.ResolutionMetadata {
	code := wire.InternalError
	switch p.Status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType: // a bad POST body
		code = wire.InvalidOptions
	}
	return wire.ResolutionMetadata{Error: &wire.ResolutionError{
		Type: wire.ResolutionBase + string(code), Title: p.Title, Detail: p.Detail,
	}}
}
