package api

import (
	"encoding/json"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"pgregory.net/rapid"

	"github.com/dcann/dcann/registry/wire"
)

// This file generates random parameters and bodies from JSON schemas, for TestAPIMatchesOpenAPIForRandomRequests.

// wrongTexts are values to try for any parameter. Most are invalid, but a few are valid for some types.
var wrongTexts = []string{
	"", "null", "x", "0", "-1", "+1", "01", "1.0", "1e3", " 1", "9223372036854775808", strings.Repeat("9", 3000),
	"true", "TRUE", "start", "[]", "{}", "é", "\x00", "%", "..", "a&b=c", "did:web:example.com", "did:dcann:de:x",
}

// text returns a random value for a parameter with the schema s, as a string.
func (g *generator) text(rng *rand.Rand, s *jsonschema.Schema) string {
	if oneIn(rng, 8) {
		return pick(rng, wrongTexts)
	}
	v := g.value(rng, s)
	if text, ok := v.(string); ok {
		return text
	}
	return string(encode(v))
}

func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

// body returns a random body of a media type.
func (g *generator) body(rng *rand.Rand, mediaType string, s *jsonschema.Schema) []byte {
	switch mediaType {
	case wire.TypeOperation, wire.TypeStatement:
		return []byte(g.signed(rng, s))
	case wire.TypeNDJSON:
		var body []byte
		for range rng.IntN(4) {
			body = append(append(body, encode(g.signed(rng, s))...), '\n')
		}
		return body
	}

	v := g.value(rng, s)
	if oneIn(rng, 3) {
		v = g.mutate(rng, v)
	}
	return encode(v)
}

// mutate returns v with one random change.
func (g *generator) mutate(rng *rand.Rand, v any) any {
	switch v := v.(type) {
	case map[string]any:
		if names := sortedKeys(v); len(names) > 0 {
			name := pick(rng, names)
			switch rng.IntN(4) {
			case 0:
				delete(v, name)
			case 1:
				v[strings.ToUpper(name)] = v[name]
			case 2:
				v[name] = nil
			case 3:
				v[name] = g.mutate(rng, v[name])
			}
			return v
		}
		return map[string]any{"x": 1}
	case []any:
		if len(v) > 0 {
			i := rng.IntN(len(v))
			v[i] = g.mutate(rng, v[i])
			return v
		}
		return []any{nil}
	}
	return pick(rng, []any{nil, true, 0, -1, 1.5, "", "x", "\u202e", []any{}, map[string]any{}})
}

// value returns a random value that matches the schema s. If g.known has values for s, it usually picks one of them.
func (g *generator) value(rng *rand.Rand, s *jsonschema.Schema) any {
	// Follow the chain of $ref links. If g.known has values for a schema in that chain, usually return one of them.
	for {
		location := strings.TrimSuffix(s.Location, "/schema")
		name := location[strings.LastIndexByte(location, '/')+1:]
		if known := g.known[name]; len(known) > 0 && !oneIn(rng, 8) {
			return pick(rng, known)
		}
		if s.Ref == nil {
			break
		}
		s = s.Ref
	}

	switch {
	case s.Const != nil:
		return *s.Const
	case s.Enum != nil:
		return pick(rng, s.Enum.Values)
	case len(s.OneOf) > 0:
		return g.value(rng, pick(rng, s.OneOf))
	case len(s.AnyOf) > 0:
		return g.value(rng, pick(rng, s.AnyOf))
	}

	switch s.Types.ToStrings()[0] {
	case "object":
		return g.object(rng, s)
	case "array":
		list := []any{}
		for _, item := range s.PrefixItems {
			list = append(list, g.value(rng, item))
		}
		for n := max(valueOr(s.MinItems, 0), rng.IntN(4)); s.Items2020 != nil && len(list) < n; {
			list = append(list, g.value(rng, s.Items2020))
		}
		return list
	case "integer":
		least := bound(s.Minimum, 0)
		most := bound(s.Maximum, least+100)
		if !oneIn(rng, 4) {
			most = min(most, least+100)
		}
		return least + int64(rng.Uint64N(uint64(most-least)+1))
	case "boolean":
		return oneIn(rng, 2)
	}
	if s.Pattern != nil {
		return rapid.StringMatching(s.Pattern.String()).Example(rng.Int())
	}
	return rapid.StringN(valueOr(s.MinLength, 0), 20, -1).Example(rng.Int())
}

// object returns an object with all required members of the schema, and some of the optional ones.
func (g *generator) object(rng *rand.Rand, s *jsonschema.Schema) any {
	v := make(map[string]any)
	for _, name := range sortedKeys(s.Properties) {
		if slices.Contains(s.Required, name) || oneIn(rng, 4) {
			v[name] = g.value(rng, s.Properties[name])
		}
	}
	return v
}

func valueOr(n *int, other int) int {
	if n == nil {
		return other
	}
	return *n
}

// bound converts n, a schema's minimum or maximum, to an int64. If the schema has no such bound, it returns the second argument.
func bound(n *big.Rat, other int64) int64 {
	if n == nil {
		return other
	}
	return n.Num().Int64()
}
