package compat

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/released"
)

const root = "../.."

var withReleases = flag.Bool("released", false, "build the released commits and compare this tree with them")

func needReleases(t *testing.T) []released.Release {
	t.Helper()
	if !*withReleases {
		t.Skip("NOT CHECKED: this test builds the releases. Run go test ./scripts/compat -released")
	}
	t.Parallel()
	return released.All()
}

func tree(t *testing.T, release released.Release) string {
	t.Helper()
	dir, err := release.Tree(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func binary(t *testing.T, release released.Release) string {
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

// current returns the path of this tree's dcann.
func current(t *testing.T) string { return proc.Binary(t) }

// goCommand runs the go command in dir and returns its output.
func goCommand(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = dir
	out, err := output(cmd)
	if err != nil {
		t.Fatalf("in %s: %v", dir, err)
	}
	return out
}

// output runs cmd and returns its standard output. The error has all that cmd printed.
func output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", strings.Join(cmd.Args, " "), err, out, &stderr)
	}
	return string(out), nil
}
