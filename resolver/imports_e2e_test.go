//go:build e2e

package resolver

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// Third parties compile all that go list names, also what our dependencies import.
func TestNothingHeavyIsImported(t *testing.T) {
	t.Parallel()
	all := proc.Output(t, exec.Command("go", "list", "-deps", "."))
	if !strings.Contains(all, "sumdb/note") {
		t.Fatalf("go list names no sumdb/note: %s", all)
	}
	if heavy := regexp.MustCompile(`.*(raft|pebble|bbolt|labstack|theupdateframework|prometheus|dcann/node).*`).FindAllString(all, -1); heavy != nil {
		t.Errorf("the resolver imports %s", heavy)
	}
}
