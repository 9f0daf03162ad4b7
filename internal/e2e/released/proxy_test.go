//go:build e2e

package released_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// An older gate does not mark its responses with a header. The current commands must still tell them from those of nginx.
// This runs a test of cmd/dcann/internal/root against the last such release.
func TestClientDistinguishesReleasedGateFromNginx(t *testing.T) {
	t.Parallel()
	program, err := unmarked.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	const test = "TestNoFalseSuccessBehindNginx"
	out, err := proc.Check(t.Context(), exec.Command("go", "test", "-tags", "e2e", "../../../cmd/dcann/internal/root", "-v", "-timeout", "50m",
		"-run", "^"+test+"$", "-gate-program", program))
	if err != nil || !strings.Contains(out, "--- PASS: "+test) {
		t.Fatalf("the test against the released gate did not pass: %v\n%s", err, out)
	}
}
