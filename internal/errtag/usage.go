package errtag

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry/jws"
)

// UsageError marks a mistake in the options or the settings that a user has given.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }

// Usage wraps err in a UsageError. If err comes from an external signer, such as an ssh-agent, Usage returns it unchanged,
// because that failure is not the user's mistake.
func Usage(err error) error {
	if errors.Is(err, jws.ErrExternalSigner) {
		return err
	}
	return UsageError{Err: err}
}

// Usagef formats a message like fmt.Errorf, and passes the error to Usage.
func Usagef(format string, args ...any) error { return Usage(fmt.Errorf(format, args...)) }
