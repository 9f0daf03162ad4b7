//go:build chaos

package nodeconfig

import (
	"os"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/faulty"
)

// parts returns the faulty parts that the environment asks for. Only this file and package faulty distinguish
// a binary for scripts/e2e/chaos from a normal one.
func parts() node.Parts { return faulty.PartsFromEnv(os.Getenv) }
