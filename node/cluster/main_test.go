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
	debug.SetGCPercent(300) // each node start leaves megabytes of garbage
	// A fleet's virtual time stops while any of its nodes waits for the disk, so run more tests in parallel than there are cores.
	_ = flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0)))
	m.Run()
}
