package node

import (
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/registry"
)

// invalid returns an error of kind registry.Invalid.
func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

// ErrAddressInUse is the error of Open when another program uses an address of the configuration. Its kind is
// Unavailable, because that program may end.
var ErrAddressInUse = service.ErrAddressInUse
