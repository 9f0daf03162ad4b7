//go:build e2e

package javascript

import (
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestImporterReadsIntactAndDamagedExports imports synthetic exports, both intact and randomly damaged, and runs the dcann-import
// command.
func TestImporterReadsIntactAndDamagedExports(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	for _, name := range []string{
		"import.mjs", "import-formats.mjs", "import-fuzz.mjs", "import-command.mjs", "import-banks.mjs", "import-accounting.mjs",
		"import-warnings.mjs", "import-repeats.mjs",
	} {
		e2e.Run(t, "apps/importer/test", nil, "node", name)
	}
}

// TestImporterReadsRandomExportsCorrectly checks that no import is silently wrong, and that records get the same IDs as in an
// earlier release.
func TestImporterReadsRandomExportsCorrectly(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	earlier := t.TempDir()
	archive := filepath.Join(earlier, "client.tar")
	e2e.Run(t, ".", nil, "git", "archive", "--output", archive, "a74ec590:registry/client/js")
	e2e.Run(t, ".", nil, "tar", "-xf", archive, "-C", earlier)

	e2e.Run(t, "apps/importer/test", []string{"EARLIER_CLIENT=" + earlier}, "node", "import-law.mjs")
}
