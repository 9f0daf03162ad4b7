//go:build e2e

package scripts_test

import (
	"path/filepath"
	"testing"
)

// TestJavaScriptClientImports reads made-up exports, whole and damaged at random, and runs the command dcann-import.
func TestJavaScriptClientImports(t *testing.T) {
	t.Parallel()
	needNode(t)
	for _, name := range []string{"import.mjs", "import-fuzz.mjs", "import-command.mjs", "import-banks.mjs", "import-law.mjs"} {
		script(t, "../registry/client/js/test", nil, "node", name)
	}
}

// TestInteropImport holds the import's readers against papaparse, saxes and zip.js, and its records against ajv.
func TestInteropImport(t *testing.T) {
	t.Parallel()
	needNode(t)
	schemas, err := filepath.Abs("../registry/shape/schemas")
	if err != nil {
		t.Fatal(err)
	}
	script(t, installModules(t), nil, "node", "import.mjs", schemas)
}
