//go:build !chaos

package nodeconfig

import "github.com/dcann/dcann/node"

// The function parts returns no overrides. A binary built for scripts/e2e/chaos injects faulty parts instead: see parts_chaos.go.
func parts() node.Parts { return node.Parts{} }
