// Package cause says why something has failed: as a stable code for programs, and in fixed words that name no path, host or
// person. Anybody may see both, for example in a problem document or a public /readyz. codes.go lists the causes.
//
// A cause never depends on the wording of a message. It has one of three sources:
//
//   - The code that creates an error attaches a constant, with Cause.Attach or Cause.Errorf.
//   - An error of the operating system, DNS or TLS is recognised by its type (system.go).
//   - Another server sends its code, which Remote reads.
//
// A constructor that flattens errors into its message, such as registry.Errorf, keeps their cause with Among. An error
// without a cause gets a vaguer message.
package cause

import (
	"errors"
	"strconv"
	"strings"
)

// Cause is the code of a cause, such as "no-leader". It is an error itself, and wraps nothing.
// The zero value is an unknown cause.
type Cause string

// Header is the HTTP header that carries the code beside a refusal in plain text.
const Header = "Dcann-Cause"

const statusPrefix = "status-"

// Status returns the cause for a response with this HTTP status. It is unknown unless the status is a redirect or an error.
func Status(code int) Cause {
	if code < 300 || code > 599 {
		return ""
	}
	return Cause(statusPrefix + strconv.Itoa(code))
}

// IsStatus reports whether c is a result of Status.
func (c Cause) IsStatus() bool { return strings.HasPrefix(string(c), statusPrefix) }

// All returns every cause except the statuses, in order of rank.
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
	if c == "" || c != Status(status) {
		return ""
	}
	return "status " + strconv.Itoa(status)
}

// Err returns c, or nil for an unknown cause.
func (c Cause) Err() error {
	if c == "" {
		return nil
	}
	return c
}

// Or returns the more specific one of two causes.
func (c Cause) Or(other Cause) Cause {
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

// Of returns the cause of err, which may be nil.
func Of(err error) Cause {
	if err == nil {
		return ""
	}

	attached, _ := errors.AsType[Cause](err)
	return attached.Or(ofSystem(err))
}

// Remote returns the cause whose code another server has sent, or nil if this release does not know the code. Of finds it like
// any other cause, but MayPass is false: that server's disk says nothing about this machine's.
func Remote(code string) error {
	if Cause(code).Error() == "" {
		return nil
	}
	return remote{Cause(code)}
}

type remote struct{ cause Cause }

func (r remote) Error() string { return r.cause.Error() }
func (r remote) Unwrap() error { return r.cause }

// Among returns the most specific cause of the errors among the arguments of a format, or nil. The result holds nothing else of
// those errors, except whether the cause is Remote.
func Among(args ...any) error {
	var found Cause
	var source error
	for _, arg := range args {
		err, _ := arg.(error)
		if better := found.Or(Of(err)); better != found {
			found = better
			source = err
		}
	}

	if sent, ok := errors.AsType[remote](source); ok && sent.cause == found && ofSystem(source) != found {
		return sent
	}
	return found.Err()
}
