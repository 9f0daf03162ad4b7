//go:build e2e

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// listPythonNames prints the public names of the package and of its classes. Programs may pass arguments by name, so it also prints
// the parameters.
const listPythonNames = `
import inspect
import dcann

for name in dcann.__all__:
    print(name)
    value = getattr(dcann, name)
    for member in [*vars(value), *getattr(value, "__annotations__", {})]:
        if member.startswith("_") and member != "__init__":
            continue
        print(f"{name}.{member}")
        method = getattr(value, member, None)
        if inspect.isfunction(method):
            for parameter in inspect.signature(method).parameters.keys() - {"self"}:
                print(f"{name}.{member}({parameter})")
`

// TestPythonAPI fails on each public name of a released library that this tree lacks.
func TestPythonAPI(t *testing.T) {
	t.Parallel()
	namesOf := func(r released.Release) facts { return pythonNames(t, releaseTree(t, r)) }
	if updateGoldenIfAsked(t, "python", namesOf) {
		return
	}
	requireNoneRemoved(t, "python", pythonNames(t, repoRoot))
}

// pythonNames returns the names that programs may use from the library of the tree at dir.
func pythonNames(t *testing.T, dir string) facts {
	t.Helper()
	f := facts{}
	library := filepath.Join(dir, "registry", "client", "python")
	if _, err := os.Stat(library); err != nil {
		return f // an early release
	}

	python := exec.Command("/usr/bin/python3", "-B", "-c", listPythonNames)
	python.Dir = library
	for name := range strings.FieldsSeq(proc.Output(t, python)) {
		f.add("dcann."+name, "public")
	}
	return f
}
