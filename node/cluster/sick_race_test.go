//go:build race

package cluster

// The race detector makes a history many times slower. Every seventh still has each fault and each crossing, and the
// second tier plays them all.
func init() { *sickEvery = 7 }
