package scripts_test

import (
	"os"
	"path/filepath"
	"testing"
)

// TestJavaScriptClientChecksShapes holds the package against the vectors and the schemas of registry/shape.
func TestJavaScriptClientChecksShapes(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "../registry/client/js/test", nil, "node", "shapes.mjs", "../../../shape")
}

// TestInteropShapes lets ajv judge the same vectors by the same schemas.
func TestInteropShapes(t *testing.T) {
	if os.Getenv("CI") != "true" {
		t.Skip("SKIPPED: ajv did NOT try the schemas of shapes. CI=true go test ./scripts -run InteropShapes installs and runs it")
	}
	t.Parallel()
	needNode(t)
	shapes, err := filepath.Abs("../registry/shape")
	if err != nil {
		t.Fatal(err)
	}
	t.Log(script(t, installModules(t), nil, "node", "shapes.mjs", shapes))
}
