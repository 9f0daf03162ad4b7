package repocheck

import (
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
)

// TestRunbookUsesOnlyStandardCommands: the shell blocks of the guide hold only dcann, systemctl on a named machine, and tools
// that every machine has. So they can be typed as they stand.
func TestRunbookUsesOnlyStandardCommands(t *testing.T) {
	t.Parallel()
	allowed := []string{"dcann", "systemctl", "until", "install", "rm", "mv", "sed", "printf", "curl"}
	for title, lines := range e2e.Procedures(t) {
		for _, line := range lines {
			program, _, _ := strings.Cut(line, " ")
			if !slices.Contains(allowed, program) || strings.HasSuffix(line, `\`) {
				t.Errorf("%s: got %q, want one line that begins with one of %v", title, line, allowed)
			}
			if program != "systemctl" {
				continue
			}
			command := e2e.OnMachine.ReplaceAllString(line, "")
			if !e2e.Systemctl.MatchString(command) || !e2e.OnMachine.MatchString(line) {
				t.Errorf("%s: got %q, want systemctl stop or restart dcann # on NAME, or start --no-block", title, line)
			}
		}
	}
}
