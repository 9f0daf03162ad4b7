//go:build e2e

package compat

import (
	"os/exec"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// releaseBinary returns the path of a release's dcann.
func releaseBinary(t *testing.T, release released.Release) string {
	t.Helper()
	program, err := release.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return program
}

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// currentBinary returns the path of this tree's dcann.
func currentBinary(t *testing.T) string { return proc.Binary(t) }

// goCommand runs the go command in dir and returns its output.
func goCommand(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	return proc.Output(t, cmd)
}
