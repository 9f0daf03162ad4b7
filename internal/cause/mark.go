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
	return &marked{err: err, cause: c.Or(Of(err))}
}

// Errorf is like fmt.Errorf, and attaches the cause of its arguments: see Among.
func Errorf(format string, args ...any) error {
	return Among(args...).Attach(fmt.Errorf(format, args...))
}

type marked struct {
	err   error
	cause Cause
}

func (m *marked) Error() string      { return m.err.Error() }
func (m *marked) Unwrap() error      { return m.err }
func (m *marked) As(target any) bool { return As(m.cause, target) }

// As implements the method As for an error type that holds a cause in the field held, which may be nil. It lets errors.As find
// that Cause, and nothing else.
func As(held error, target any) bool {
	found, ok := target.(*Cause)
	return ok && errors.As(held, found)
}
