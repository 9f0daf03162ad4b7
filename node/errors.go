package node

import (
	"github.com/dcann/dcann/registry"
)

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
