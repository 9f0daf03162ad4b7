//go:build e2e

package compat

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// listPythonNames is a script that prints the public names of the package and of its classes. It also prints parameter names,
// because programs may pass arguments by name.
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
                print(f"{name}.{member}.{parameter}")
`

// pythonNames returns the names that programs may use from the Python library.
func pythonNames(t *testing.T, v version) surface {
	t.Helper()
	python := exec.Command("/usr/bin/python3", "-B", "-c", listPythonNames)
	python.Dir = filepath.Join(v.tree, "registry", "client", "python")
	return namesIn("dcann", proc.Output(t, python), "Python name")
}
