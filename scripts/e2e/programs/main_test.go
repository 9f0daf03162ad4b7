//go:build e2e

// Package programs tests the programs in scripts/ that users run: the local cluster, the local federation and the benchmark
// tools.
package programs

import (
	"fmt"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }

// The script checks each of its own steps, so its exit code is enough.
func TestFederationScriptSucceeds(t *testing.T) {
	testkit.SkipIfShort(t)
	port := testkit.FreeBasePort(t, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12)
	e2e.Run(t, "", []string{"DCANN=" + sitetest.BinaryPath(t), fmt.Sprint("PORT=", port)}, "scripts/federation.sh", "--once")
}
