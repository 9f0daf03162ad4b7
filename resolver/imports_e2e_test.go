//go:build e2e

package resolver

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// A program that imports the resolver compiles all of the resolver's dependencies.
func TestResolverImportsNoServerDependencies(t *testing.T) {
	t.Parallel()
	all := proc.Output(t, exec.Command("go", "list", "-deps", "."))
	if !strings.Contains(all, "sumdb/note") {
		t.Fatalf("go list names no sumdb/note: %s", all)
	}

	serverOnly := regexp.MustCompile(`.*(raft|pebble|bbolt|labstack|theupdateframework|prometheus|dcann/node).*`)
	if heavy := serverOnly.FindAllString(all, -1); heavy != nil {
		t.Errorf("the resolver depends on %s, want none of them", heavy)
	}
}
