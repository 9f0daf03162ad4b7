package merkle

import (
	"fmt"

	"github.com/dcann/dcann/internal/cause"
)

// Kind says what sort of thing went wrong. It is an error itself, for errors.Is(err, merkle.Unproven).
type Kind string

// The kinds that this package returns. Errors of a [Tiles] or [Rows] are passed on as they are.
const (
	Invalid  Kind = "invalid"  // not in the one valid form, or a question that makes no sense
	Unproven Kind = "unproven" // a proof in the valid form, which does not prove this
	Damaged  Kind = "damaged"  // what was stored does not fit the root: sign and prove nothing with it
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

// As lets this module's health reports find out that a file is damaged. It finds nothing else.
func (e *Error) As(target any) bool { return e.Kind == Damaged && cause.As(cause.FileDamaged, target) }

func errorf(k Kind, format string, args ...any) error { return &Error{k, fmt.Sprintf(format, args...)} }
