package lookup

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strconv"
	"strings"
	"unicode/utf8"
)

// responseJSON holds the encoder options for responses. The options replace invalid UTF-8, and skip the check for duplicate
// member names. Our types cannot produce duplicates.
var responseJSON = json.JoinOptions(json.Deterministic(true), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))

// AppendJSON appends the JSON encoding of body to dst. It panics if body cannot be encoded.
func AppendJSON(dst []byte, body any) []byte {
	out := bytes.NewBuffer(dst)
	if err := json.MarshalWrite(out, body, responseJSON); err != nil {
		panic(err) // a bug in the type, which any test of the route would catch
	}
	return out.Bytes()
}

// appendWithContext is like AppendJSON, but inserts the JSON-LD context as the first member, unless the context is empty. The
// object must have at least one member. The context is copied verbatim, because parsing it would take a third of a document's
// encoding time.
func appendWithContext(dst []byte, context string, object any) []byte {
	if context == "" {
		return AppendJSON(dst, object)
	}

	dst = append(dst, `{"@context":`...)
	dst = append(dst, context...)
	brace := len(dst)
	dst = AppendJSON(dst, object)
	dst[brace] = ','
	return dst
}

// The remaining functions write JSON without reflection. Speed matters here, because a batch renders a record for each line. A
// record takes 0.4 µs with these functions, and 3.5 µs with the JSON encoder. The tests compare both outputs.

// AppendString appends s as a JSON string. Like package wire's encoder, it escapes only what must be escaped.
func AppendString[T ~string](dst []byte, s T) []byte {
	for i := 0; i < len(s); i++ {
		c := s[i]
		printableASCII := c >= 0x20 && c < utf8.RuneSelf
		if !printableASCII || c == '"' || c == '\\' {
			return appendEscaped(dst, string(s))
		}
	}
	dst = append(dst, '"')
	dst = append(dst, s...)
	return append(dst, '"')
}

func appendEscaped(dst []byte, s string) []byte {
	// AppendQuote fails only if s is not UTF-8. The error is ignored: our parsers reject such text, and AppendQuote replaces the
	// invalid bytes anyway.
	out, _ := jsontext.AppendQuote(dst, s)
	return out
}

// AppendStringMember writes `,"name":` and the string value. The name must not need escaping.
func AppendStringMember[T ~string](dst []byte, name string, value T) []byte {
	return AppendString(AppendMemberName(dst, name), value)
}

// AppendMemberName writes `,"name":` before the value of a member. The name must not need escaping.
func AppendMemberName(dst []byte, name string) []byte {
	dst = append(dst, ',', '"')
	dst = append(dst, name...)
	return append(dst, '"', ':')
}

// AppendUintMember writes `,"name":` and the number n.
func AppendUintMember(dst []byte, name string, n uint64) []byte {
	return strconv.AppendUint(AppendMemberName(dst, name), n, 10)
}

// appendStrings writes an array of strings.
func appendStrings[T ~string](dst []byte, list []T) []byte {
	dst = append(dst, '[')
	for i, s := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendString(dst, s)
	}
	return append(dst, ']')
}

// oneLine replaces line breaks in signed JSON with spaces, so that the JSON fits on one line of a batch. This changes no JSON
// value, since a JSON string cannot contain an unescaped line break.
func oneLine(raw []byte) []byte {
	if bytes.IndexByte(raw, '\n') < 0 && bytes.IndexByte(raw, '\r') < 0 {
		return raw
	}
	return []byte(strings.NewReplacer("\n", " ", "\r", " ").Replace(string(raw)))
}
