package cause

import (
	"errors"
	"fmt"
)

// Attach attaches c to err, unless err has a more specific cause. The returned error wraps err, and has the same text.
func (c Cause) Attach(err error) error {
	if c == "" || err == nil {
		return err
	}
	return &withCause{err: err, cause: FromFormatArgs(c, err)}
}

// AttachRemoteCode is like Attach, but takes a cause code received from another server. See FromRemoteCode.
func AttachRemoteCode(code string, err error) error {
	return &withCause{err: err, cause: FromFormatArgs(FromRemoteCode(code), err)}
}

// Errorf is like fmt.Errorf, and attaches c, unless an argument has a more specific cause.
func (c Cause) Errorf(format string, args ...any) error { return c.Attach(Errorf(format, args...)) }

// Errorf is like fmt.Errorf, and attaches the most specific cause among its arguments. See FromFormatArgs.
func Errorf(format string, args ...any) error {
	return &withCause{err: fmt.Errorf(format, args...), cause: FromFormatArgs(args...)}
}

type withCause struct{ err, cause error }

func (w *withCause) Error() string      { return w.err.Error() }
func (w *withCause) Unwrap() error      { return w.err }
func (w *withCause) As(target any) bool { return ImplementErrorsAs(w.cause, target) }

// ImplementErrorsAs implements the As method for an error type that stores a cause in a field. Pass that field as storedCause,
// even if it is nil. The stored cause is then visible to this package's functions, such as Of. It stays hidden from any errors.As
// call that looks for another type.
func ImplementErrorsAs(storedCause error, target any) bool {
	switch target.(type) {
	case *Cause, *remoteCauseError:
		return errors.As(storedCause, target)
	}
	return false
}
