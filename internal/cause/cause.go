// Package cause classifies why an operation failed. Each cause has a stable code for programs, and a fixed text that names no
// path, host or person. Both are safe to publish, for example in a problem document or a public /readyz. codes.go lists the
// causes.
//
// A cause never depends on the wording of a message. It has one of three sources:
//
//   - The code that creates an error attaches a constant, with Cause.Attach or Cause.Errorf.
//   - An error of the operating system, DNS or TLS is recognised by its type (system.go).
//   - Another server sends its code, which FromRemoteCode parses.
//
// A constructor that flattens errors into its message, such as registry.Errorf, preserves their cause with FromFormatArgs. An
// error without a cause gets a vaguer message.
package cause

import (
	"errors"
	"strconv"
	"strings"
)

// Cause is a stable code, such as "no-leader", that says why an operation failed. It is an error itself, and wraps nothing. The
// zero value is an unknown cause.
type Cause string

// HeaderName is the HTTP header that carries the cause code in a plain-text error response.
const HeaderName = "Dcann-Cause"

const statusPrefix = "status-"

// FromHTTPStatus returns the cause for an HTTP status code. It returns the zero Cause unless the status is a redirect or an error.
func FromHTTPStatus(status int) Cause {
	if status < 300 || status > 599 {
		return ""
	}
	return Cause(statusPrefix + strconv.Itoa(status))
}

// IsHTTPStatus reports whether c is a result of FromHTTPStatus.
func (c Cause) IsHTTPStatus() bool { return strings.HasPrefix(string(c), statusPrefix) }

// All returns every cause except the HTTP statuses, most specific first.
func All() (all []Cause) {
	for _, row := range table {
		all = append(all, row.cause)
	}
	return all
}

// Error returns the public text of c, or "" if this release does not know c.
func (c Cause) Error() string {
	if i := c.rank(); i < len(table) {
		return table[i].text
	}

	status, _ := strconv.Atoi(strings.TrimPrefix(string(c), statusPrefix))
	if c == "" || c != FromHTTPStatus(status) {
		return ""
	}
	return "status " + strconv.Itoa(status)
}

// ErrorOrNil returns c, or nil for an unknown cause.
func (c Cause) ErrorOrNil() error {
	if c == "" {
		return nil
	}
	return c
}

// PickMoreSpecific returns the more specific one of two causes.
func (c Cause) PickMoreSpecific(other Cause) Cause {
	if c == "" || other.rank() < c.rank() {
		return other
	}
	return c
}

func (c Cause) rank() int {
	for i, row := range table {
		if row.cause == c {
			return i
		}
	}
	return len(table)
}

// Of returns the cause of err, or the zero Cause if err is nil or has no known cause.
func Of(err error) Cause {
	if err == nil {
		return ""
	}

	attached, _ := errors.AsType[Cause](err)
	return attached.PickMoreSpecific(ofSystem(err))
}

// FromRemoteCode converts a cause code received from another server into an error. It returns nil for a code that this release
// does not know. [Of] treats a remote cause like a local one. IsLocalOSError returns false for a remote cause, because the other
// server's disk error says nothing about this machine's disk.
func FromRemoteCode(code string) error {
	if Cause(code).Error() == "" {
		return nil
	}
	return remoteCauseError{Cause(code)}
}

type remoteCauseError struct{ cause Cause }

func (r remoteCauseError) Error() string { return r.cause.Error() }
func (r remoteCauseError) Unwrap() error { return r.cause }

// FromFormatArgs returns the most specific cause among those arguments that are errors, or nil if there is none. The result does
// not wrap those errors. It records only the cause, and whether that cause came from FromRemoteCode.
func FromFormatArgs(args ...any) error {
	var found Cause
	var source error
	for _, arg := range args {
		err, _ := arg.(error)
		if better := found.PickMoreSpecific(Of(err)); better != found {
			found = better
			source = err
		}
	}

	if sent, ok := errors.AsType[remoteCauseError](source); ok && sent.cause == found && ofSystem(source) != found {
		return sent
	}
	return found.ErrorOrNil()
}
