package api

import (
	"flag"
	"runtime"
	"strconv"
	"testing"
)

func TestMain(m *testing.M) {
	// The tests wait most of the time, so more of them run at once than there are processors, unless -parallel is given.
	_ = flag.Set("test.parallel", strconv.Itoa(5*runtime.GOMAXPROCS(0)))
	m.Run()
}
