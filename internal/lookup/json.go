package lookup

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strconv"
	"strings"
	"unicode/utf8"
)

// responseJSON replaces text that is not UTF-8. Our types cannot repeat a member, so it spares the search for duplicates.
var responseJSON = json.JoinOptions(json.Deterministic(true), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))

// AppendJSON encodes a body whose type cannot fail to encode.
func AppendJSON(dst []byte, body any) []byte {
	out := bytes.NewBuffer(dst)
	if err := json.MarshalWrite(out, body, responseJSON); err != nil {
		panic(err) // a mistake in the type, which any test of its route shows
	}
	return out.Bytes()
}

// appendWithContext is AppendJSON for an object with at least one member. It adds the JSON-LD context, unless that is empty.
// The contexts are constants, and the encoder would spend a third of a document's time on parsing one again.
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

// The other functions in this file write JSON without reflection. A batch renders a record for each line, which takes 0.4 µs
// with them, and 3.5 µs with the encoder. The tests compare both outputs.

// AppendString writes s as a JSON string. Like the encoder of wire, it escapes only what must be escaped.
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
	// The error means that s is not UTF-8. No parser lets such text in, and AppendQuote replaces the invalid bytes.
	out, _ := jsontext.AppendQuote(dst, s)
	return out
}

// AppendMember writes ,"name": and the string s. name must need no escaping.
func AppendMember[T ~string](dst []byte, name string, s T) []byte {
	return AppendString(AppendName(dst, name), s)
}

// AppendName writes ,"name": before the value of a member. name must need no escaping.
func AppendName(dst []byte, name string) []byte {
	dst = append(dst, ',', '"')
	dst = append(dst, name...)
	return append(dst, '"', ':')
}

// AppendUint writes ,"name": and the number n.
func AppendUint(dst []byte, name string, n uint64) []byte {
	return strconv.AppendUint(AppendName(dst, name), n, 10)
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

// oneLine replaces the line ends in signed JSON by spaces, because they would break the lines of a batch. That changes no
// value, since a JSON string cannot contain an unescaped line end.
func oneLine(raw []byte) []byte {
	if bytes.IndexByte(raw, '\n') < 0 && bytes.IndexByte(raw, '\r') < 0 {
		return raw
	}
	return []byte(strings.NewReplacer("\n", " ", "\r", " ").Replace(string(raw)))
}
