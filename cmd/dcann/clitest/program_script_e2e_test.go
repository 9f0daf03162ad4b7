//go:build e2e

package clitest

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestScriptsWithProcesses runs the scripts in testdata/e2e, which need processes, terminals or third-party tools. Each script
// runs in a child copy of the test binary, so that package proc can kill every process that the script starts.
func TestScriptsWithProcesses(t *testing.T) {
	const childEnvVar = "TEST_SCRIPT"
	t.Parallel()
	if file := os.Getenv(childEnvVar); file != "" { // this is the child process
		params := scriptParams(file, executeProcess)
		params.Deadline = time.Now().Add(15 * waitTimeout) // fail a hung command, and show where it hangs
		testscript.Run(t, params)
		return
	}

	only := "-test.run=^" + t.Name() + "$"
	for name, file := range scriptsIn(t, "testdata/e2e") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command(os.Args[0], only)
			cmd.Env = append(os.Environ(), childEnvVar+"="+file)
			if r := proc.Run(t, cmd); r.Code != 0 {
				t.Errorf("%s: exit code %d: expected 0\n%s%s", file, r.Code, r.Stdout, r.Stderr)
			}
		})
	}
}

// executeProcess is the executor that starts real processes.
func executeProcess(ts *testscript.TestScript, args []string) (code int, show func()) {
	err := ts.Exec(args[0], args[1:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code, err = exit.ExitCode(), nil
	}
	ts.Check(err)
	return code, func() {}
}
