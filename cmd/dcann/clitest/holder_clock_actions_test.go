package clitest

import (
	"slices"
	"strings"
	"testing"
)

// Every holder command needs an action (a set-up, a command line and a check of its effect), so that
// TestEveryHolderCommandHandlesWrongClock can run it.
func TestEveryHolderCommandHasClockSkewTest(t *testing.T) {
	t.Parallel()
	commands := holderCommands()
	for _, command := range commands {
		if len(actionsOf(command)) == 0 && federatedActions[command] == nil {
			t.Errorf("no test runs dcann %s with a wrong clock: give it an action in fixture_clock_actions_test.go", command)
		}
	}
	for name := range clockActions {
		if command, _, _ := strings.Cut(name, ","); !slices.Contains(commands, command) {
			t.Errorf("dcann %s is not found as a holder's command", command)
		}
	}
}
