//go:build !e2e

package cluster

import (
	"flag"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(300) // each start of a node leaves megabytes
	// A fleet stands still while one of its nodes waits for the disk, so more run at once than there are processors.
	_ = flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0)))
	m.Run()
}
