package jws

import "fmt"

// Kind classifies an [Error]. It implements error, for errors.Is(err, jws.BadSignature). Its values are the codes that the HTTP
// API returns.
type Kind string

// The error kinds that this package returns.
const (
	Invalid      Kind = "invalid"       // not in the required form
	TooLarge     Kind = "too-large"     // the input exceeds a size limit, and nothing else was checked
	BadSignature Kind = "bad-signature" // the signature does not verify with this key
)

func (k Kind) Error() string { return string(k) }

// Error is the type of all errors caused by bad input. Msg says what was wrong, where, and what was expected. It quotes at most a
// short excerpt of the input, and never a secret.
type Error struct {
	Kind Kind
	Msg  string
}

func (e *Error) Error() string { return e.Msg }

// Unwrap returns the kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

func invalid(format string, args ...any) *Error {
	return &Error{Invalid, fmt.Sprintf(format, args...)}
}

func badSignature(format string, args ...any) *Error {
	return &Error{BadSignature, fmt.Sprintf(format, args...)}
}

// maxQuoted is how many bytes of the input an error quotes: enough for a DID with a key's id.
const maxQuoted = 120

// The function quoted escapes and truncates s, and puts it in quotes, for use in an error message.
func quoted(s string) string {
	if len(s) > maxQuoted {
		return fmt.Sprintf("%q…", s[:maxQuoted])
	}
	return fmt.Sprintf("%q", s)
}

func tooLong(what string, n, max int) string {
	return fmt.Sprintf("%s: %d bytes, expected at most %d", what, n, max)
}
