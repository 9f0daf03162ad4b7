package scripts_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestJavaScriptClient uses the package in registry/client/js for every kind of operation and statement on a real
// node. The package follows FORMAT.md and openapi.yaml, and shares no code with the registry.
func TestJavaScriptClient(t *testing.T) {
	t.Parallel()
	needNode(t)
	url, data := startNode(t)
	var made struct {
		Policy struct{ Text string }
	}
	out := script(t, "../registry/client/js/test", nil, "node", "story.mjs", url, filepath.Join(data, "accreditation.pem"))
	if err := json.Unmarshal([]byte(out), &made); err != nil {
		t.Fatalf("story.mjs printed %q: %v", out, err)
	}
	file := filepath.Join(t.TempDir(), "policy.jwt")
	if err := os.WriteFile(file, []byte(made.Policy.Text), 0o600); err != nil {
		t.Fatal(err)
	}
	script(t, "", nil, proc.Binary(t), "policy", "show", file)

	readme, err := os.ReadFile("../registry/client/js/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, after, _ := strings.Cut(string(readme), "```js\n")
	example, _, found := strings.Cut(after, "```")
	if !found || !strings.Contains(example, "http://127.0.0.1:7400") {
		t.Fatalf("the package's README has the example %q: expected one with the address of a registry", example)
	}
	example = strings.ReplaceAll(example, "http://127.0.0.1:7400", url)
	script(t, "../registry/client/js", nil, "node", "--input-type=module", "--eval", example)
}

// TestJavaScriptClientReadsHistories checks the package against the examples in FORMAT.md and the histories
// in registry/testdata.
func TestJavaScriptClientReadsHistories(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "../registry/client/js/test", nil, "node", "histories.mjs", "../../..")
}

// TestJavaScriptClientCompares holds the package against the vectors of internal/protocols/compare.
func TestJavaScriptClientCompares(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "../registry/client/js/test", nil, "node", "compare.mjs", "../../../../internal/protocols/compare/testdata/vectors.json")
}

// TestJavaScriptClientWaits checks the time-outs of the JavaScript client. If the registry is silent, a call
// fails. A caller may take minutes to handle an event, and a long batch may take minutes to be answered. The
// minutes pass on a simulated clock.
func TestJavaScriptClientWaits(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "../registry/client/js/test", nil, "node", "time.mjs")
}

// TestJavaScriptClientRunsInBrowsers fails if the package uses other packages or features that only Node.js
// has.
func TestJavaScriptClientRunsInBrowsers(t *testing.T) {
	t.Parallel()
	foreign := regexp.MustCompile(`\b(Buffer|process|require|global|setImmediate)\b[.([]|(from|import\()\s*['"][^.'"]`)
	files, err := filepath.Glob("../registry/client/js/*.js")
	if err != nil || len(files) < 5 {
		t.Fatalf("the package has the files %v, %v", files, err)
	}
	importers, err := filepath.Glob("../registry/client/js/import/*.js")
	if err != nil || len(importers) == 0 {
		t.Fatalf("the import has the files %v, %v", importers, err)
	}
	for _, file := range append(files, importers...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if found := foreign.Find(text); found != nil {
			t.Errorf("%s: %q: expected only what browsers have, and no other package", file, found)
		}
	}
}

// TestJavaScriptClientAtItsOldPlace checks that each module can still be imported from scripts/interop/client.
func TestJavaScriptClientAtItsOldPlace(t *testing.T) {
	t.Parallel()
	needNode(t)
	script(t, "interop/client", nil, "node", "--input-type=module", "--eval", `
		import { deepStrictEqual } from 'node:assert'
		import '@dcann/client'
		for (const name of ['bytes', 'history', 'index', 'jws', 'keys', 'registry', 'sign', 'strands']) {
			const [old, moved] = await Promise.all(['./', '../../../registry/client/js/'].map((dir) => import(dir + name + '.js')))
			deepStrictEqual({ ...old }, { ...moved })
		}`)
}
