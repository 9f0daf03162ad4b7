//go:build e2e

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// listExports prints the exports of a module, and the methods of its classes with those that they inherit.
const listExports = `
for (const [name, value] of Object.entries(await import(process.argv[1]))) {
  console.log(name);
  if (typeof value !== 'function') continue;
  for (let level = value; level?.prototype; level = Object.getPrototypeOf(level)) {
    for (const member of Object.getOwnPropertyNames(level)) console.log(name + '.' + member);
    for (const member of Object.getOwnPropertyNames(level.prototype)) console.log(name + '.prototype.' + member);
  }
}`

// TestJavaScriptAPI fails on each export of a released client that this tree lacks at the same place.
func TestJavaScriptAPI(t *testing.T) {
	t.Parallel()
	exportsOf := func(r released.Release) facts { return javaScriptExports(t, releaseTree(t, r)) }
	if updateGoldenIfAsked(t, "javascript", exportsOf) {
		return
	}
	requireNoneRemoved(t, "javascript", javaScriptExports(t, repoRoot))
}

// javaScriptExports returns the exports of the modules that programs may import from the tree at dir.
func javaScriptExports(t *testing.T, dir string) facts {
	t.Helper()
	f := facts{}
	for _, module := range []string{
		"scripts/interop/client/index.js",
		"registry/client/js/index.js", "registry/client/js/signed-records.js", "registry/client/js/import/index.js",
		"registry/client/js/company/index.js", "registry/client/js/resolver.js",
	} {
		file, err := filepath.Abs(filepath.Join(dir, module))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(file); err != nil {
			continue // an early release
		}
		node := exec.Command(testkit.Tool(t, "node"), "--input-type=module", "--eval", listExports, file)
		for name := range strings.FieldsSeq(proc.Output(t, node)) {
			f.add(module+" "+name, "export")
		}
	}
	return f
}
