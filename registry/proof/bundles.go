package proof

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/dcann/dcann/registry/jws"
)

// part is what a bundle does not have in common with the bundles of other records under the same seal.
type part struct {
	Record    *History    `json:"record"`
	Providers []History   `json:"providers,omitempty"`
	Strands   []Placement `json:"strands,omitempty"`
}

// Part returns the JSON of a record's bundle without its seal and its policy. WithPart reads it again.
func (b *Bundle) Part() []byte {
	text, err := json.Marshal(part{b.Record, b.Providers, b.Strands}, jsontext.EscapeForHTML(false))
	if err != nil {
		panic(err) // as in JSON
	}
	return text
}

// WithPart returns the bundle of a record, from its Part and the bundle of the policy, b. It has the policy if it has
// entries to judge, like one that was asked for alone. The error's kind is Unverifiable.
func (b *Bundle) WithPart(raw []byte) (*Bundle, error) {
	var p part
	if len(raw) > MaxBundle || jws.DecodeJSON(raw, &p) != nil || p.Record == nil {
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
