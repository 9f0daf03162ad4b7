package jws

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
)

// MaxDepth is the maximum nesting depth of objects and arrays that [DecodeJSON] accepts.
const MaxDepth = 16

var strictJSON = json.RejectUnknownMembers(true)

// DecodeJSON decodes data into target, which points to a zero value. data must be one JSON text with nothing after it. DecodeJSON
// rejects everything that two parsers could interpret differently (RFC 7493):
//
//   - invalid UTF-8, and escapes of half a surrogate pair;
//   - duplicate members, unknown members, and members that differ from a known one only by case;
//   - null; a missing value must be left out instead;
//   - numbers that are not written as integers (1.0, 1e3, -0), or do not fit target's type;
//   - nesting deeper than [MaxDepth].
//
// An absent member leaves its field unchanged, so the caller detects missing members by their zero value. A field needs a pointer
// type if its member is required and may be zero. Member names come from the json tags.
//
// Some Go types need care. In a value of type any, integers become float64 and may lose digits. An array [N]T must have N
// elements. A []byte field expects padded standard base64, not the base64url that the registry uses: use a string and [DecodeBase64].
// UnmarshalText and UnmarshalJSON methods are called as usual, and an *Error that they return keeps its kind.
//
// The error's kind is Invalid, and its message gives the location as a JSON pointer (RFC 6901). The caller must limit the size of
// data. Time and memory are linear in that size.
func DecodeJSON(data []byte, target any) error {
	if at, what := scanJSON(data); what != "" {
		return invalid("%s%s", pointerAt(data, at), what)
	}
	if err := json.Unmarshal(data, target, strictJSON); err != nil {
		return jsonError(err)
	}
	return nil
}

// scanJSON finds the first null, non-integer number or too deeply nested value. It returns the problem's offset and description.
// The description is "" if there is no problem. scanJSON parses only enough JSON to skip strings, because json.Unmarshal rejects
// invalid JSON afterwards.
func scanJSON(data []byte) (at int, what string) {
	depth := 0
	for i := 0; i < len(data); i++ {
		switch c := data[i]; c {
		case '"':
			i = closingQuote(data, i)
		case '{', '[':
			depth++
			if depth > MaxDepth {
				return i, fmt.Sprintf("nested deeper than %d", MaxDepth)
			}
		case '}', ']':
			depth--
		case 'n':
			if bytes.HasPrefix(data[i:], []byte("null")) {
				return i, "null, expected a value; leave the member out instead"
			}
		case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
			start := i
			for i+1 < len(data) && numberByte(data[i+1]) {
				i++
			}

			number := data[start : i+1]
			if len(number) > 1 && string(number[:2]) == "-0" || bytes.ContainsAny(number, ".eE") {
				return start, "number " + quoted(string(number)) + ", expected an integer written as an integer"
			}
		}
	}
	return 0, ""
}

// closingQuote returns the offset of a string's closing quote, given that of its opening quote. It returns len(data) if there is
// none.
func closingQuote(data []byte, open int) int {
	for i := open + 1; ; i++ {
		n := bytes.IndexByte(data[i:], '"')
		if n < 0 {
			return len(data)
		}
		i += n

		escapes := 0
		for data[i-1-escapes] == '\\' { // the opening quote is not a backslash, so the index stays in range
			escapes++
		}
		if escapes%2 == 0 {
			return i
		}
	}
}

func numberByte(c byte) bool {
	switch c {
	case '.', 'e', 'E', '+', '-':
		return true
	}
	return '0' <= c && c <= '9'
}

// pointerAt returns the JSON pointer of the value at the given byte offset, formatted as the prefix of an error message. It
// parses the data a second time. That cost is acceptable, because pointerAt runs only after an error.
func pointerAt(data []byte, at int) string {
	dec := jsontext.NewDecoder(bytes.NewReader(data))
	for dec.InputOffset() <= int64(at) {
		if _, err := dec.ReadToken(); err != nil {
			break
		}
	}
	return pointerPrefix(dec.StackPointer())
}

// pointerPrefix formats p as an error message prefix. It returns "" for the root pointer.
func pointerPrefix(p jsontext.Pointer) string {
	if p == "" {
		return ""
	}
	if len(p) > maxQuoted {
		p = p[:maxQuoted] + "…"
	}
	return printable(string(p)) + ": "
}

// The function printable returns s unchanged if s needs no escaping. Otherwise it returns s in quotes.
func printable(s string) string {
	if q := strconv.Quote(s); q != `"`+s+`"` {
		return q
	}
	return s
}

// jsonError translates an error of the JSON decoder into an *Error.
func jsonError(err error) *Error {
	var own *Error
	var semantic *json.SemanticError
	if errors.As(err, &semantic) {
		at := pointerPrefix(semantic.JSONPointer)
		wrongKind := semantic.Err == nil || errors.Is(semantic.Err, strconv.ErrSyntax)
		switch {
		case errors.As(semantic.Err, &own):
			return &Error{own.Kind, at + own.Msg}
		case errors.Is(semantic.Err, json.ErrUnknownName):
			return unknownMember(semantic.JSONPointer)
		case errors.Is(semantic.Err, strconv.ErrRange):
			return invalid("%snumber out of range, expected %s", at, expected(semantic.GoType))
		case semantic.JSONKind != 0 && semantic.GoType != nil && wrongKind:
			return invalid("%s%s, expected %s", at, found(semantic.JSONKind), expected(semantic.GoType))
		case semantic.Err != nil:
			return invalid("%s%v", at, semantic.Err)
		}
		return invalid("%sthe JSON value is not of the expected form", at)
	}

	var syntactic *jsontext.SyntacticError
	if errors.As(err, &syntactic) {
		at := pointerPrefix(syntactic.JSONPointer)
		switch {
		case errors.Is(syntactic.Err, jsontext.ErrDuplicateName):
			return invalid("%sduplicate member", at)
		case errors.Is(syntactic.Err, io.ErrUnexpectedEOF):
			return invalid("%sthe JSON text ends too early, at byte %d", at, syntactic.ByteOffset)
		}
		return invalid("%snot JSON at byte %d: %v", at, syntactic.ByteOffset, syntactic.Err)
	}

	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		return invalid("the JSON text is empty or ends too early")
	}
	return invalid("not JSON: %v", err)
}

// unknownMember returns the error for an unknown member. It adds advice for exp and nbf, which some JWT libraries add by default.
func unknownMember(p jsontext.Pointer) *Error {
	if p == "/exp" || p == "/nbf" {
		return invalid("%sunknown member: set your JWT library to add no %s (in .NET, SetDefaultTimesOnTokenCreation = false)",
			pointerPrefix(p), p.LastToken())
	}
	return invalid("%sunknown member", pointerPrefix(p))
}

func found(k jsontext.Kind) string {
	switch k {
	case '{':
		return "an object"
	case '[':
		return "an array"
	case '"':
		return "a string"
	case '0':
		return "a number"
	}
	return k.String()
}

// The function expected returns a description of the JSON value that a Go type requires, for an error message.
func expected(t reflect.Type) string {
	if t == nil {
		return "another value"
	}

	switch t.Kind() {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return fmt.Sprintf("an integer of %d bits", t.Bits())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return fmt.Sprintf("an integer of %d bits, not negative", t.Bits())
	case reflect.Slice:
		return "an array"
	case reflect.Array:
		return fmt.Sprintf("an array of %d elements", t.Len())
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.Pointer:
		return expected(t.Elem())
	}
	return "another value"
}
