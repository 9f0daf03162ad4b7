//go:build chaos

package nodeconfig

import (
	"os"

	"github.com/dcann/dcann/internal/server/faulty"
	"github.com/dcann/dcann/node"
)

// parts returns the faulty parts that the environment asks for. Only this file and package faulty distinguish
// a binary for internal/e2e/chaos from a normal one.
func parts() node.Parts { return faulty.Parts(os.Getenv) }
