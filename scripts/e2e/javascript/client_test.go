//go:build e2e

package javascript

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bip39 "github.com/blinklabs-io/go-bip39"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestJavaScriptUnitTestsPass runs the JavaScript test files that need no server. Each file's first lines say what it checks. The Go
// tests use the same vectors.
func TestJavaScriptUnitTestsPass(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	const client, wallet = "registry/client/js/test/", "apps/webwallet/test/"

	// The values are the scripts' arguments. Paths are relative to the script's directory.
	tests := map[string][]string{
		client + "acceptance.mjs":            nil,
		client + "batch.mjs":                 nil,
		client + "dead-connection.mjs":       nil,
		client + "company.mjs":               nil,
		client + "company-calls.mjs":         nil,
		client + "company-connections.mjs":   nil,
		client + "company-proxy.mjs":         nil,
		client + "company-time.mjs":          nil,
		client + "compare.mjs":               {"../../../../apps/coalition/compare/testdata/vectors.json"},
		client + "grants.mjs":                nil,
		client + "histories.mjs":             {"../../.."},
		client + "links.mjs":                 nil,
		client + "outcome.mjs":               nil,
		client + "shapes.mjs":                {"../../../shape"},
		client + "signed-records.mjs":        nil,
		client + "signin.mjs":                {"../../../grant/testdata/signin.json"},
		client + "time.mjs":                  nil,
		wallet + "company-login.mjs":         nil,
		wallet + "csv.mjs":                   nil,
		wallet + "decision.mjs":              nil,
		wallet + "handover.mjs":              nil,
		wallet + "import-signs.mjs":          nil,
		wallet + "lifecycle.mjs":             {"../../holder/lifecycle/testdata/vectors.json"},
		wallet + "move-private.mjs":          nil,
		wallet + "offers.mjs":                nil,
		wallet + "records.mjs":               nil,
		wallet + "recovery-defaults.mjs":     nil,
		wallet + "recovery.mjs":              {strings.Join(bip39.GetWordList(), " ")},
		wallet + "renewal.mjs":               nil,
		wallet + "repair.mjs":                nil,
		wallet + "screens.mjs":               nil,
		wallet + "texts.mjs":                 nil,
		"scripts/interop/merkle/vectors.mjs": {"../../../registry/merkle/testdata/vectors.json"},
	}

	for file, args := range tests {
		dir, name := filepath.Split(file)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e2e.Run(t, dir, nil, "node", append([]string{name}, args...)...)
		})
	}
}

// TestJavaScriptClientWorksWithRealRegistry uses the package in registry/client/js to submit every kind of operation and
// statement to a real node. The package follows FORMAT.md and openapi.yaml, and shares no code with the registry.
func TestJavaScriptClientWorksWithRealRegistry(t *testing.T) {
	t.Parallel()
	testkit.ToolPath(t, "node")
	url, data := e2e.StartDevNode(t)
	var made struct {
		Policy struct{ Text string }
	}

	out := e2e.Run(t, "registry/client/js/test", nil, "node", "story.mjs", url, filepath.Join(data, "accreditation.pem"))
	if err := json.Unmarshal([]byte(out), &made); err != nil {
		t.Fatalf("story.mjs printed %q: %v", out, err)
	}

	// The Go program must accept the policy that JavaScript has signed.
	file := filepath.Join(t.TempDir(), "policy.jwt")
	if err := os.WriteFile(file, []byte(made.Policy.Text), 0o600); err != nil {
		t.Fatal(err)
	}
	e2e.Run(t, "", nil, proc.DcannBinaryPath(t), "policy", "show", file)

	// Run the example in the package's README.
	readme, err := os.ReadFile("registry/client/js/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, after, _ := strings.Cut(string(readme), "```js\n")
	example, _, found := strings.Cut(after, "```")
	if !found || !strings.Contains(example, "http://127.0.0.1:7400") {
		t.Fatalf("the package's README has the example %q, want one with the address of a registry", example)
	}

	example = strings.ReplaceAll(example, "http://127.0.0.1:7400", url)
	e2e.Run(t, "registry/client/js", nil, "node", "--input-type=module", "--eval", example)
}
