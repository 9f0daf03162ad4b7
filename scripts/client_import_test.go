package scripts_test

import (
	"os"
	"path/filepath"
	"testing"
)

// TestJavaScriptClientImports reads made-up exports, whole and damaged at random, and runs the command dcann-import.
func TestJavaScriptClientImports(t *testing.T) {
	t.Parallel()
	needNode(t)
	for _, name := range []string{"import.mjs", "import-fuzz.mjs", "import-command.mjs"} {
		script(t, "../registry/client/js/test", nil, "node", name)
	}
}

// TestInteropImport holds the import's readers against papaparse, saxes and zip.js, and its records against ajv.
func TestInteropImport(t *testing.T) {
	if os.Getenv("CI") != "true" {
		t.Skip("SKIPPED: other people's parsers were NOT compared. CI=true go test ./scripts -run InteropImport installs and runs them")
	}
	t.Parallel()
	needNode(t)
	schemas, err := filepath.Abs("../registry/shape/schemas")
	if err != nil {
		t.Fatal(err)
	}
	script(t, installModules(t), nil, "node", "import.mjs", schemas)
}
