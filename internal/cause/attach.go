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
	return &withCause{err: err, cause: Among(c, err)}
}

// AttachRemote is like Attach, for the code that another server has sent: see Remote.
func AttachRemote(code string, err error) error {
	return &withCause{err: err, cause: Among(Remote(code), err)}
}

// Errorf is like fmt.Errorf, and attaches c, unless an argument has a more specific cause.
func (c Cause) Errorf(format string, args ...any) error { return c.Attach(Errorf(format, args...)) }

// Errorf is like fmt.Errorf, and attaches the cause of its arguments: see Among.
func Errorf(format string, args ...any) error {
	return &withCause{err: fmt.Errorf(format, args...), cause: Among(args...)}
}

type withCause struct{ err, cause error }

func (w *withCause) Error() string      { return w.err.Error() }
func (w *withCause) Unwrap() error      { return w.err }
func (w *withCause) As(target any) bool { return As(w.cause, target) }

// As implements the method As for an error type that holds a cause in the field held, which may be nil. It lets this package
// find that cause, and errors.As nothing else.
func As(held error, target any) bool {
	switch target.(type) {
	case *Cause, *remote:
		return errors.As(held, target)
	}
	return false
}
