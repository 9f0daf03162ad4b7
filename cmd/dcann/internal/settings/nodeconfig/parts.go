//go:build !chaos

package nodeconfig

import "github.com/dcann/dcann/node"

// parts replaces no part of a node. A binary for scripts/e2e/chaos can have faulty parts (parts_chaos.go).
func parts() node.Parts { return node.Parts{} }
