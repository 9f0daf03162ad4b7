//go:build e2e

package javascript

import (
	"testing"

	"github.com/dcann/dcann/internal/e2e"
	"github.com/dcann/dcann/internal/testkit"
)

// TestJavaScriptClientImports reads made-up exports, whole and damaged at random, and runs the command dcann-import.
func TestJavaScriptClientImports(t *testing.T) {
	t.Parallel()
	testkit.Tool(t, "node")
	for _, name := range []string{
		"import.mjs", "import-formats.mjs", "import-fuzz.mjs", "import-command.mjs", "import-banks.mjs", "import-law.mjs",
	} {
		e2e.Run(t, "registry/client/js/test", nil, "node", name)
	}
}
