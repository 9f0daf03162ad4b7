package resolver

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// storedStrand is wire.Strand with the JSON names of a stored answer, where the member for the URLs is named "endpoint".
type storedStrand struct {
	ID         string              `json:"id"`
	Digest     registry.Digest     `json:"digest"`
	Provider   registry.ID         `json:"provider"`
	Path       string              `json:"path"`
	Visibility registry.Visibility `json:"visibility"`
	Class      []string            `json:"class,omitempty"`
	Tags       []string            `json:"tags,omitempty"`
	Accepted   bool                `json:"accepted"`
	Endpoint   wire.Endpoints      `json:"endpoint,omitempty"`
	Withheld   registry.Withheld   `json:"withheld,omitzero"`
	Disclosure string              `json:"disclosure,omitzero"`
}

// storedJSON has the options for encoding and decoding a stored answer.
var storedJSON = json.JoinOptions(
	jsontext.PreserveRawStrings(true),
	json.WithMarshalers(json.MarshalToFunc(func(enc *jsontext.Encoder, s *wire.Strand) error {
		return json.MarshalEncode(enc, (*storedStrand)(s))
	})),
	json.WithUnmarshalers(json.UnmarshalFromFunc(func(dec *jsontext.Decoder, s *wire.Strand) error {
		return json.UnmarshalDecode(dec, (*storedStrand)(s))
	})),
)
