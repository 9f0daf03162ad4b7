//go:build e2e

package manual

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// A shell runs commands with extra environment variables, and returns their output. If a command fails, the test fails.
type shell func(t *testing.T, env []string, commands string) string

const strictMode = "exec 2>&1\nset -euo pipefail\n"

func bash(t *testing.T, env []string, commands string) string {
	t.Helper()
	const stopServers = "trap 'kill $(jobs -p) 2>/dev/null || true; wait || true' EXIT\n"
	return e2e.Run(t, "", env, "bash", "-c", strictMode+stopServers+commands)
}

// zsh feeds the commands to an interactive zsh without start-up files. Unlike a script, an interactive zsh does not support
// comments, and applies history expansion to "!". The commands must leave no server running.
func zsh(t *testing.T, env []string, commands string) string {
	t.Helper()
	const requireNoJobs = `
for second in {1..120}; do (( $#jobstates )) || break; sleep 1; done
if (( $#jobstates )); then echo "the page leaves these running: $jobtexts"; exit 1; fi
`

	// There is no terminal, and so no line editor, job control or prompt.
	cmd := e2e.Command("", append(env, "PS1=", "PS2="), testkit.ToolPath(t, "zsh"),
		"--interactive", "--no-rcs", "--no-zle", "--no-monitor", "--no-bg-nice", "--no-prompt-cr")
	cmd.Stdin = strings.NewReader(strictMode + commands + requireNoJobs)

	ctx, cancel := context.WithTimeout(t.Context(), e2e.Timeout)
	defer cancel()
	printed, err := proc.ExecOutput(ctx, cmd)
	if err != nil {
		t.Fatal(err)
	}

	// An interactive shell continues after a line that it cannot parse or expand, so search the output for its error messages.
	for _, complaint := range regexp.MustCompile(`(?m)\bzsh: .*`).FindAllString(printed, -1) {
		t.Error(complaint)
	}
	return printed
}
