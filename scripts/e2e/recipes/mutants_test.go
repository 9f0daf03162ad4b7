//go:build e2e

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// This test disables one grant check at a time, in a copy of each library. At least one test vector must then fail.
func TestEveryGrantCheckIsCoveredByTestVector(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	const python = "cd python && /usr/bin/python3 -B -m unittest --failfast tests.test_vectors.GrantVectors 2>&1"
	const node = "node --test-reporter=tap js/test/company.mjs | grep -m 1 '^not ok'"
	checkCall := regexp.MustCompile(`(?m)^ +check\(`)
	failedVector := regexp.MustCompile(`(accept|resume|successor): `)

	for _, library := range []struct{ file, disable, command string }{
		{"js/company/checks.js", "true || ", node},
		{"python/dcann/_checks.py", "True or ", python},
		{"python/dcann/_grants.py", "True or ", python},
	} {
		t.Run(filepath.Base(library.file), func(t *testing.T) {
			root := t.TempDir()
			const copyFiles = `tar -cf - --exclude node_modules --exclude __pycache__ \
				registry/client registry/shape resolver/company | tar -C "$1" -xf -`
			proc.Output(t, exec.Command("bash", "-o", "pipefail", "-c", copyFiles, "bash", root))

			failsVector := func(source string) bool {
				cmd := exec.Command("bash", "-c", library.command)
				cmd.Dir = filepath.Join(root, "registry", "client")
				check(t, os.WriteFile(filepath.Join(cmd.Dir, library.file), []byte(source), 0o600))
				return failedVector.MatchString(proc.Run(t, cmd).Stdout)
			}

			source := e2e.ReadFile(t, "registry/client/"+library.file)
			calls := checkCall.FindAllStringIndex(source, -1)
			if len(calls) == 0 || failsVector(source) {
				t.Fatalf("found %d checks: want some, and an unchanged library that passes", len(calls))
			}
			for _, call := range calls {
				before := source[:call[1]]
				if !failsVector(before + library.disable + source[call[1]:]) {
					t.Errorf("no vector fails without the check in line %d", strings.Count(before, "\n")+1)
				}
			}
			t.Logf("disabled %d checks", len(calls))
		})
	}
}
