package api

import (
	"bytes"
	"encoding/json/jsontext"
	"slices"

	"github.com/dcann/dcann/registry/jws"
)

// normalize converts the signature in a write's body to its low-S form: see jws.Normalize. It works on the bytes rather than on
// the parsed object, because a follower forwards the bytes to the leader.
//
// The body is either a signed object, or JSON with a statement and a proof bundle. The bundle is left unchanged, since its hashes
// cover the signatures in it. A malformed body is also left unchanged, so that the parser reports the error.
func normalize(body []byte) []byte {
	if jsontext.Value(body).Kind() != '{' {
		return jws.Normalize(body)
	}

	quoted, end := findMember(body, "statement")
	statement, err := jsontext.AppendUnquote(nil, quoted)
	if err != nil {
		return body
	}
	low, err := jsontext.AppendQuote(nil, jws.Normalize(statement))
	if err != nil || bytes.Equal(low, quoted) {
		return body
	}
	return slices.Concat(body[:end-len(quoted)], low, body[end:])
}

// findMember returns the value of a JSON object's member, and the offset at which that value ends. The value is nil if the object
// lacks the member, or if a syntax error precedes the member.
func findMember(object []byte, name string) (value jsontext.Value, end int) {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(object), jsontext.AllowDuplicateNames(true)) // avoids allocations
	if _, err := decoder.ReadToken(); err != nil {
		return nil, 0
	}

	for decoder.PeekKind() == '"' {
		token, err := decoder.ReadToken()
		if err != nil {
			break
		}
		found := token.String() == name

		value, err := decoder.ReadValue()
		if err != nil {
			break
		}
		if found {
			return value, int(decoder.InputOffset())
		}
	}
	return nil, 0
}
