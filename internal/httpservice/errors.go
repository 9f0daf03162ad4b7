package httpservice

import (
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry"
)

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

// ErrAddressInUse is the error when another program uses an address of the configuration. Its kind is
// Unavailable, because that program may end.
var ErrAddressInUse = registry.Errorf(registry.Unavailable, "in use by another program: stop that program, "+
	"or name another address (port 0 picks a free port)")

// Unopened explains why something that the configuration names could not be opened. The error's kind is
// Invalid, or Unavailable if the cause may go away by itself.
func Unopened(what string, err error) error {
	lookup, _ := errors.AsType[*net.DNSError](err)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s is %w", what, ErrAddressInUse)
	// After a boot, an address or the name server may come late. A service manager never repeats a wrong configuration.
	case errors.Is(err, pemfile.ErrMismatch), errors.Is(err, syscall.EADDRNOTAVAIL), lookup != nil && !lookup.IsNotFound:
		return registry.Errorf(registry.Unavailable, "%v", err)
	}
	return invalid("%v", err)
}
