//go:build e2e

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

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
	compared := 0
	for _, release := range needReleases(t) {
		for _, index := range []string{"scripts/interop/client/index.js", "registry/client/js/index.js"} {
			before := filepath.Join(tree(t, release), index)
			if _, err := os.Stat(before); err != nil {
				continue
			}
			now := exports(t, filepath.Join(root, index))
			gone := slices.DeleteFunc(exports(t, before), func(name string) bool { return slices.Contains(now, name) })
			if compared++; len(gone) > 0 {
				t.Errorf("programs written against %s of %s break. Keep these, and mark them as deprecated: %s", index, release, gone)
			}
		}
	}
	if compared == 0 {
		t.Error("no release has a client in JavaScript")
	}
}

func exports(t *testing.T, file string) []string {
	t.Helper()
	file, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	out := proc.Output(t, exec.Command(testkit.Tool(t, "node"), "--input-type=module", "--eval", listExports, file))
	if out == "" {
		t.Fatalf("%s exports nothing", file)
	}
	return strings.Fields(out)
}
