package clitest

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// If exactly one operation can be undone, "dcann passport recover" picks it automatically. If there are several, the command
// lists them.
func TestRecoveryChoosesTheOnlyUndoableOperation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		safe := keyFileOf(t, testkit.Key())
		daily := keyFileOf(t, testkit.Key())
		thief := keyFileOf(t, testkit.Key())
		do := func(args ...string) string {
			t.Helper()
			return strings.TrimSpace(runAt(t, address, args...).expect(program.ExitOK).stdout)
		}

		id := do("passport", "create", "--rotation", safe+","+daily)
		undo := func() commandResult {
			return runAt(t, address, "passport", "recover", "--keep-keys", "--yes", "--key", safe, id)
		}

		undo().expect(program.ExitRefused, "there is nothing in the last")
		do("passport", "rotate", "--yes", "--key", daily, "--rotation", thief, id)
		undo().expect(program.ExitOK)

		first := do("passport", "rotate", "--yes", "--key", daily, "--rotation", safe+","+thief, id)
		second := do("passport", "rotate", "--yes", "--key", thief, "--rotation", safe+","+daily, id)
		undo().expect(program.ExitUsage, "several operations can be undone", first, second)
	})
}
