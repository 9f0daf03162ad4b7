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

// TestScriptsWithProcesses runs the scripts in testdata/e2e, which need processes, terminals or others' tools. Each script
// runs in a copy of this program, so that proc ends all that the script has started.
func TestScriptsWithProcesses(t *testing.T) {
	const mark = "TEST_SCRIPT"
	t.Parallel()
	if file := os.Getenv(mark); file != "" { // this is the child process
		params := scriptParams(file, executeProcess)
		params.Deadline = time.Now().Add(15 * waitTimeout) // a command that hangs fails, and shows where
		testscript.Run(t, params)
		return
	}

	only := "-test.run=^" + t.Name() + "$"
	for name, file := range scriptsIn(t, "testdata/e2e") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command(os.Args[0], only)
			cmd.Env = append(os.Environ(), mark+"="+file)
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
