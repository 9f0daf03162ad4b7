package cause

import (
	"errors"
	"fmt"
)

// Attach attaches c to err, unless err has a more specific cause. The result has the text of err, and wraps it.
func (c Cause) Attach(err error) error {
	if c == "" || err == nil {
		return err
	}
	return &withCause{err: err, cause: c.Or(Of(err))}
}

// Errorf is like fmt.Errorf, and attaches the cause of its arguments: see Among.
func Errorf(format string, args ...any) error {
	return Among(args...).Attach(fmt.Errorf(format, args...))
}

type withCause struct {
	err   error
	cause Cause
}

func (w *withCause) Error() string      { return w.err.Error() }
func (w *withCause) Unwrap() error      { return w.err }
func (w *withCause) As(target any) bool { return As(w.cause, target) }

// As implements the method As for an error type that holds a cause in the field held, which may be nil. It lets errors.As find
// that Cause, and nothing else.
func As(held error, target any) bool {
	found, ok := target.(*Cause)
	return ok && errors.As(held, found)
}
