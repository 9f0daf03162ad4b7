// Package long marks the tests that go test runs only with -long. CI runs them in its stage long.
package long

import (
	"flag"
	"testing"
)

var wanted = flag.Bool("long", false, "also run the long tests")

// Test skips t unless -long is given. Otherwise t runs in parallel.
func Test(t *testing.T) {
	t.Helper()
	if !*wanted {
		t.Skip("NOT RUN: a long test. Add -long, or run .ci/run long")
	}
	t.Parallel()
}
