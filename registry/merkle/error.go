package merkle

import (
	"fmt"

	"github.com/dcann/dcann/internal/cause"
)

// Kind classifies an Error. It implements error, for errors.Is(err, merkle.Unproven).
type Kind string

// The error kinds that this package returns. Errors from a [Tiles] or [Rows] are passed on unchanged.
const (
	Invalid  Kind = "invalid"  // malformed or non-canonical input, or an argument out of range
	Unproven Kind = "unproven" // a well-formed proof that does not verify
	Damaged  Kind = "damaged"  // stored data does not match the root; do not use that data in a signature or proof
)

func (k Kind) Error() string { return string(k) }

// Error is the type of this package's own errors. Msg says what was wrong, where, and what was expected.
type Error struct {
	Kind Kind
	Msg  string
}

func (e *Error) Error() string { return e.Msg }

// Unwrap returns the kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// As lets errors.As find cause.FileDamaged in a Damaged error, for this module's health reports. It matches no other target.
func (e *Error) As(target any) bool {
	return e.Kind == Damaged && cause.ImplementErrorsAs(cause.FileDamaged, target)
}

func errorf(k Kind, format string, args ...any) error { return &Error{k, fmt.Sprintf(format, args...)} }
