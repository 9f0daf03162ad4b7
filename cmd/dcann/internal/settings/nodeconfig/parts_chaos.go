//go:build chaos

package nodeconfig

import (
	"os"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/faulty"
)

// The function parts returns the faulty parts that the environment asks for. A binary for scripts/e2e/chaos differs from a normal
// one only in this file and in the "faulty" package.
func parts() node.Parts { return faulty.PartsFromEnv(os.Getenv) }
