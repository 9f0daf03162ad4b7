package proof

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/dcann/dcann/registry/jws"
)

// The type part holds the record-specific fields of a bundle. All bundles under one seal share the other fields.
type part struct {
	Record    *History    `json:"record"`
	Providers []History   `json:"providers,omitempty"`
	Strands   []Placement `json:"strands,omitempty"`
}

// Part encodes a record's bundle as JSON without its seal and policy. WithPart reassembles the bundle.
func (b *Bundle) Part() []byte {
	text, err := json.Marshal(part{b.Record, b.Providers, b.Strands}, jsontext.EscapeForHTML(false))
	if err != nil {
		panic(err) // unreachable: see Bundle.JSON
	}
	return text
}

// WithPart reassembles a record's bundle from recordPartJSON, which must be the output of Part. The receiver must be the policy's
// bundle, which supplies the seal. The result includes the policy only if the record has entries to validate, as a bundle for a
// single record does. The error's kind is Unverifiable.
func (b *Bundle) WithPart(recordPartJSON []byte) (*Bundle, error) {
	var p part
	if len(recordPartJSON) > MaxBundle || jws.DecodeJSON(recordPartJSON, &p) != nil || p.Record == nil {
		return nil, wrong("expected the part of a record's bundle, in at most %d bytes", MaxBundle)
	}
	whole := &Bundle{V: b.V, Log: b.Log, Seal: b.Seal, Record: p.Record, Providers: p.Providers, Strands: p.Strands}
	if len(p.Record.Entries) > 0 {
		whole.Policy = b.Policy
	}
	if err := whole.checkLimits(); err != nil {
		return nil, err
	}
	return whole, nil
}
