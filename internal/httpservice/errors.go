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

// ErrAddressInUse means that another program is using a configured address. Its kind is Unavailable, because that program may
// exit.
var ErrAddressInUse = registry.Errorf(registry.Unavailable, "in use by another program: stop that program, "+
	"or name another address (port 0 picks a free port)")

// ClassifyOpenError classifies a failure to open a configured file or address. The error's kind is Invalid, or Unavailable if the
// cause may be temporary.
func ClassifyOpenError(nameInErrors string, err error) error {
	lookup, _ := errors.AsType[*net.DNSError](err)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s is %w", nameInErrors, ErrAddressInUse)
	// Just after boot, the IP address or DNS may not be up yet. Report Unavailable, so that the service manager restarts the
	// server. The service manager does not restart a server after an Invalid error.
	case errors.Is(err, pemfile.ErrKeyMismatch), errors.Is(err, syscall.EADDRNOTAVAIL), lookup != nil && !lookup.IsNotFound:
		return registry.Errorf(registry.Unavailable, "%v", err)
	}
	return invalid("%v", err)
}
