package node

import (
	"github.com/dcann/dcann/registry"
)

// invalid returns an error of kind registry.Invalid.
func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
